/**
 * The requests that wait for a response on one connection. A response is matched by its kind and its ID, or by order if it has no
 * ID. Every request ends with its response, with the failure to send it, or with the connection. None is sent twice.
 */
import { MalformedFrame } from './frames/wire.ts';

/** `more`: further parts of this response follow. */
type AnyResponse = { readonly kind: string; readonly id?: number; readonly more?: boolean };

type Waiting = {
  readonly onPart: ((part: never) => Promise<void>) | undefined;
  readonly resolve: (response: never) => void;
  readonly reject: (error: unknown) => void;
};

export class Requests<Response extends AnyResponse> {
  readonly #waiting = new Map<string, Waiting[]>();
  #closedBy: Error | undefined;

  /**
   * Sends a request and resolves with the response, or with its last part if there are several. `onPart` receives every part, and
   * the reader waits for it.
   */
  request<K extends Response['kind']>(
    expected: { readonly kind: K; readonly id?: number },
    send: () => Promise<void>,
    onPart?: (part: Extract<Response, { readonly kind: K }>) => Promise<void>,
  ): Promise<Extract<Response, { readonly kind: K }>> {
    if (this.#closedBy !== undefined) return Promise.reject(this.#closedBy);
    return new Promise((resolve, reject) => {
      const key = keyOf(expected);
      this.#waiting.getOrInsert(key, []).push({ onPart, resolve, reject });
      send().catch(reject);
    });
  }

  /** Throws MalformedFrame for a response that matches no request. */
  async deliver(response: Response): Promise<void> {
    const key = keyOf(response);
    const first = this.#waiting.get(key)?.[0];
    if (first === undefined) throw new MalformedFrame(`unsolicited ${response.kind}`);
    // The casts hold because the kind is part of the key.
    if (first.onPart !== undefined) {
      await first.onPart(response as never).catch((error: unknown) => {
        first.reject(error);
        throw error;
      });
    } else if (response.more) throw new MalformedFrame('unexpected multi-part response');
    if (response.more) return;
    const later = this.#waiting.get(key)?.slice(1) ?? [];
    if (later.length > 0) this.#waiting.set(key, later);
    else this.#waiting.delete(key);
    first.resolve(response as never);
  }

  /** Fails every waiting and every later request. */
  close(reason: Error): void {
    this.#closedBy = reason;
    for (const { reject } of [...this.#waiting.values()].flat()) reject(reason);
    this.#waiting.clear();
  }
}

function keyOf({ kind, id }: AnyResponse): string {
  return `${kind} ${id}`;
}
