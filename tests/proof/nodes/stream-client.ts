/** A client that controls every byte. Like Python's, it reads nothing until it has sent everything. */
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { until } from '../../../tools/cluster/node.ts';

export type Framing = 'length' | 'chunked' | 'expect' | 'HTTP/1.0';

export type StreamRequest = {
  readonly port: number;
  /** Undefined for a listener without TLS. */
  readonly caFile: string | undefined;
  readonly framing: Framing;
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly token: string;
  readonly length?: number;
  readonly headers?: readonly string[];
};

export type Reply = { readonly status: number; readonly body: string; readonly isWhole: boolean };

const CONTINUE = 'HTTP/1.1 100 Continue\r\n\r\n';
/** Less than the server's own limits, so that none of them hides a request that hangs. */
export const WAIT_MS_MAX = 50_000;

export class StreamClient implements Disposable {
  readonly #tcp: Socket;
  readonly #socket: Socket;
  readonly #framing: Framing;
  /** Latin-1. */
  #received = '';

  private constructor({ port, caFile, framing }: StreamRequest) {
    const host = '127.0.0.1';
    this.#framing = framing;
    this.#tcp = connect({ host, port, allowHalfOpen: true }).on('error', () => undefined);
    this.#socket = caFile ? connectTls({ socket: this.#tcp, host, ca: readFileSync(caFile) }) : this.#tcp;
    this.#socket.pause().on('error', () => undefined);
    this.#socket.on('data', (chunk: Buffer) => {
      this.#received += chunk.toString('latin1');
    });
  }

  /** Sends the head. */
  static async open(request: StreamRequest): Promise<StreamClient> {
    const { method, path, framing, token, length, headers = [] } = request;
    const client = new StreamClient(request);
    const version = framing === 'HTTP/1.0' ? framing : 'HTTP/1.1';
    const lines = [
      `${method} /v1/${path} ${version}`,
      'Host: localhost',
      `X-Vault-Token: ${token}`,
      ...headers,
    ];
    const expects = length !== undefined && framing === 'expect';
    if (length !== undefined)
      lines.push(framing === 'chunked' ? 'Transfer-Encoding: chunked' : `Content-Length: ${length}`);
    if (expects) lines.push('Expect: 100-continue');
    await client.write(`${lines.join('\r\n')}\r\n\r\n`);
    if (expects) await client.readUntil((text) => text.includes('\r\n\r\n'));
    return client;
  }

  /** Rejects when the server has reset the connection. */
  write(bytes: Buffer | string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#socket.write(bytes, (error) => (error ? reject(error) : resolve()));
    });
  }

  /** A part of the body. */
  async send(part: Buffer): Promise<void> {
    if (part.length === 0) return;
    if (this.#framing !== 'chunked') return this.write(part);
    await this.write(
      Buffer.concat([Buffer.from(`${part.length.toString(16)}\r\n`), part, Buffer.from('\r\n')]),
    );
  }

  /** Sends the last part, and reads the response. */
  async finish(part: Buffer): Promise<Reply> {
    await this.send(part);
    if (this.#framing === 'chunked') await this.write('0\r\n\r\n');
    return this.reply();
  }

  /** Reads up to the declared length, or to the end of the connection. */
  async reply(): Promise<Reply> {
    return replyOf(await this.readUntil((text) => replyOf(text).isWhole));
  }

  /** Reads the head, and stalls. */
  async status(): Promise<number> {
    return replyOf(await this.readUntil((text) => replyOf(text).status > 0)).status;
  }

  /** It also stops at the end of the connection. */
  async readUntil(isEnough: (received: string) => boolean): Promise<string> {
    const socket = this.#socket;
    const pauseIfEnough = () => isEnough(this.#received) && socket.pause();
    socket.on('data', pauseIfEnough).resume();
    pauseIfEnough();
    await until(
      () => `more than ${JSON.stringify(this.#received.slice(0, 500))}`,
      async () => socket.isPaused() || socket.readableEnded || socket.destroyed,
      WAIT_MS_MAX,
    );
    socket.off('data', pauseIfEnough);
    return this.#received;
  }

  halfClose(): void {
    this.#socket.end();
  }

  reset(): void {
    this.#tcp.resetAndDestroy();
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}

function replyOf(received: string): Reply {
  const text = received.startsWith(CONTINUE) ? received.slice(CONTINUE.length) : received;
  const end = text.indexOf('\r\n\r\n');
  if (end < 0) return { status: 0, body: '', isWhole: false };
  const [status, body] = [Number(text.slice(9, 12)), text.slice(end + 4)];
  const length = Number(/^content-length: (\d+)/im.exec(text.slice(0, end))?.[1]);
  return { status, body, isWhole: status === 204 || body.length >= length };
}
