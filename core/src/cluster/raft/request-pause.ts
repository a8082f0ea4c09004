/** Holds requests while one vault of a node takes the place of another, so that clients see a delay instead of an error. */
export class RequestPause {
  #current: { readonly ended: PromiseWithResolvers<void>; holders: number } | undefined;

  /** Resolves when the pause ends. Undefined while there is no pause. */
  get ended(): Promise<void> | undefined {
    return this.#current?.ended.promise;
  }

  /** Begins a pause, and returns the function that ends it. Pauses may overlap. */
  begin(): () => void {
    this.#current ??= { ended: Promise.withResolvers(), holders: 0 };
    const pause = this.#current;
    pause.holders += 1;
    return () => {
      pause.holders -= 1;
      if (pause.holders > 0) return;
      this.#current = undefined;
      pause.ended.resolve();
    };
  }
}
