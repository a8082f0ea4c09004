/** The systemd notification socket, for tests that stand in for systemd. */
import koffi from 'koffi';

const BYTES_MAX = 4096;

export class NotifySocket implements Disposable {
  readonly path: string;
  readonly #file: number;
  readonly #close: (file: number) => number;
  readonly #receive: ReturnType<ReturnType<typeof koffi.load>['func']>;

  constructor(path: string) {
    this.path = path;
    const library = koffi.load(null);
    const family = Buffer.from(new Uint16Array([1]).buffer);
    const address = Buffer.concat([family, Buffer.from(`${path}\0`)]);
    this.#file = library.func('int socket(int, int, int)')(1, 2, 0);
    this.#close = library.func('int close(int)') as (file: number) => number;
    this.#receive = library.func('intptr_t recv(int, _Out_ uint8_t *bytes, size_t, int)');
    const bound = library.func('int bind(int, const void *, uint32_t)')(this.#file, address, address.length);
    if (bound !== 0) throw new Error(`cannot bind ${path}`);
  }

  /** The next message. */
  next(): Promise<string> {
    const bytes = Buffer.alloc(BYTES_MAX);
    return new Promise((resolve, reject) => {
      this.#receive.async(this.#file, bytes, bytes.length, 0, (error: unknown, length: number) => {
        if (error) reject(error);
        else resolve(bytes.toString('utf8', 0, Number(length)));
      });
    });
  }

  /** The next message with `start` in it. */
  async nextWith(start: string): Promise<string> {
    for (;;) {
      const message = await this.next();
      if (message.includes(start)) return message;
    }
  }

  [Symbol.dispose](): void {
    this.#close(this.#file);
  }
}
