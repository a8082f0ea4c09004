/** A log collector for tests, on a loopback port or a Unix socket. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

export class Collector {
  readonly lines: string[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((socket) => this.#accept(socket));
  readonly #path: string | undefined;
  #port = 0;
  #isPaused = false;

  private constructor(path: string | undefined) {
    this.#path = path;
  }

  static async start(t: { after(end: () => Promise<void>): void }, path?: string): Promise<Collector> {
    const collector = new Collector(path);
    t.after(() => collector.stop());
    await collector.listen();
    return collector;
  }

  get address(): string {
    return this.#path ?? `127.0.0.1:${this.#port}`;
  }

  /** After `stop`, at the same address. */
  async listen(): Promise<void> {
    this.#server.listen(
      this.#path === undefined ? { host: '127.0.0.1', port: this.#port } : { path: this.#path },
    );
    await once(this.#server, 'listening');
    if (this.#path === undefined) this.#port = (this.#server.address() as AddressInfo).port;
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  /** Later connections are not read until `resume`. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    for (const socket of this.#sockets) socket.resume();
  }

  #accept(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    createInterface({ input: socket })
      .on('line', (line) => this.lines.push(line))
      .on('error', () => undefined);
    if (this.#isPaused) socket.pause();
  }
}
