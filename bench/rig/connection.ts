/** One HTTP/1.1 connection with one request at a time, without TLS resumption. `node:https` would cost as much as a server. */
import { connect, type SecureContext, type TLSSocket } from 'node:tls';
import type { AnyJson } from '../../tools/cluster/api.ts';
import type { Call } from './load.ts';

export type Endpoint = {
  readonly host: string;
  readonly port: number;
  readonly secureContext: SecureContext;
};

/** The body has one character for each byte. */
type Response = { readonly status: number; readonly body: string; readonly isLast: boolean };

export class Connection {
  readonly #endpoint: Endpoint;
  #socket: TLSSocket | undefined;
  #waiting: PromiseWithResolvers<Response> | undefined;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  /** Connects if necessary. Rejects unless the response is a success. */
  async send({ path, body = '', token }: Call, ...headers: string[]): Promise<string> {
    const { host, port } = this.#endpoint;
    if (token !== undefined) headers.push(`X-Vault-Token: ${token}`);
    headers.push(`Host: ${host}:${port}`, `Content-Length: ${Buffer.byteLength(body)}`);
    const request = `${body === '' ? 'GET' : 'POST'} /v1/${path}`;
    this.#waiting = Promise.withResolvers();
    this.#socket ??= this.#connect();
    this.#socket.write(`${request} HTTP/1.1\r\n${headers.join('\r\n')}\r\n\r\n${body}`);
    const response = await this.#waiting.promise;
    if (response.isLast) this.close();
    if (response.status < 300) return response.body;
    throw new Error(`${request}: ${response.status} ${response.body.slice(0, 300)}`);
  }

  async json(call: Call, ...headers: string[]): Promise<AnyJson> {
    return JSON.parse(await this.send(call, ...headers));
  }

  close(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
  }

  #connect(): TLSSocket {
    const socket = connect(this.#endpoint).setNoDelay();
    const fail = (error: Error): void => {
      if (this.#socket !== socket) return;
      this.close();
      this.#waiting?.reject(error);
    };
    let received = '';
    socket.on('data', (bytes: Buffer) => {
      received += bytes.toString('latin1');
      const response = responseIn(received);
      if (response === undefined) return;
      received = '';
      this.#waiting?.resolve(response);
    });
    return socket.on('error', fail).on('end', () => fail(new Error('the server closed the connection')));
  }
}

/** Undefined until the response is complete. */
export function responseIn(text: string): Response | undefined {
  const headEnd = text.indexOf('\r\n\r\n');
  if (headEnd === -1) return undefined;
  const [head, rest] = [text.slice(0, headEnd), text.slice(headEnd + 4)];
  const body = /^transfer-encoding: chunked/im.test(head) ? unchunked(rest) : rest;
  if (body === undefined || body.length < Number(/^content-length: (\d+)/im.exec(head)?.[1] ?? 0))
    return undefined;
  return { status: Number(head.slice(9, 12)), body, isLast: /^connection: close/im.test(head) };
}

function unchunked(text: string): string | undefined {
  for (let at = 0, body = ''; ;) {
    const lineEnd = text.indexOf('\r\n', at);
    if (lineEnd === -1) return undefined;
    const length = Number.parseInt(text.slice(at, lineEnd), 16);
    if (Number.isNaN(length)) throw new Error('a chunk of the response has no length');
    at = lineEnd + length + 4;
    if (at > text.length) return undefined;
    if (length === 0) return body;
    body += text.slice(lineEnd + 2, at - 2);
  }
}
