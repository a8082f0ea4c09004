/**
 * Runs at most one call for each key. On a file system that hangs, every further call would take a thread of the pool, which the
 * storage needs too.
 */
export class SingleFlight<T> {
  readonly #last = new Map<string, { readonly done: Promise<T>; readonly result: Promise<T> }>();

  /** Joins the call that is running, or starts one. `wait` may give up on it for all callers; the key stays taken until the call ends. */
  share(key: string, call: () => Promise<T>, wait?: (done: Promise<T>) => Promise<T>): Promise<T> {
    return this.#last.get(key)?.result ?? this.#track(key, call(), wait);
  }

  /** Starts `call` once the earlier ones have ended. For a result that has one owner, such as an open file. */
  queue<U extends T>(key: string, call: () => Promise<U>): Promise<U> {
    return this.#track(key, this.#last.get(key)?.done.then(call, call) ?? call());
  }

  #track<U extends T>(key: string, work: Promise<U>, wait?: (done: Promise<U>) => Promise<U>): Promise<U> {
    const done: Promise<U> = work.finally(() => {
      if (this.#last.get(key)?.done === done) this.#last.delete(key);
    });
    const result = wait?.(done) ?? done;
    this.#last.set(key, { done, result });
    return result;
  }
}
