/** A proxy that cuts the connection between a client and a server at a chosen moment. */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { freePort } from '../../../../tools/cluster/ports.ts';

/** Whether the request ('question') or the response ('answer') is discarded before the connection is cut. */
export type Cut = 'question' | 'answer';

export class CuttingProxy implements AsyncDisposable {
  readonly port: number;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #armed: { readonly cut: Cut; readonly word: string } | undefined;
  #silencing: { readonly word: string; done(): void } | undefined;
  /** How many connections it has cut. */
  cuts = 0;

  private constructor(port: number, server: Server) {
    this.port = port;
    this.#server = server;
  }

  static async start(target: number): Promise<CuttingProxy> {
    const port = await freePort();
    const server = createServer((client) => proxy.#join(client, connect(target, '127.0.0.1')));
    const proxy = new CuttingProxy(port, server);
    await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
    return proxy;
  }

  /** Drops the next request that contains `word`, or delivers it and drops its response. Either way the connection ends. */
  cutNext(cut: Cut, word: string): void {
    this.#armed = { cut, word };
  }

  /**
   * From the next request that contains `word`, its connection stays open but forwards nothing to the server. Resolves at that
   * moment.
   */
  silenceNext(word: string): Promise<void> {
    return new Promise((done) => {
      this.#silencing = { word, done };
    });
  }

  #join(client: Socket, server: Socket): void {
    let losesAnswer = false;
    const end = () => {
      client.destroy();
      server.destroy();
    };
    for (const socket of [client, server]) {
      this.#sockets.add(socket);
      socket.on('error', end).on('close', () => {
        this.#sockets.delete(socket);
        end();
      });
    }
    client.on('data', (bytes) => {
      if (this.#silencing !== undefined && bytes.includes(this.#silencing.word)) {
        this.#silencing.done();
        this.#silencing = undefined;
        return void client.removeAllListeners('data');
      }
      const armed = this.#armed;
      if (armed !== undefined && bytes.includes(armed.word)) {
        this.#armed = undefined;
        this.cuts += 1;
        if (armed.cut === 'question') return end();
        losesAnswer = true;
      }
      server.write(bytes);
    });
    server.on('data', (bytes) => {
      if (losesAnswer) end();
      else client.write(bytes);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
