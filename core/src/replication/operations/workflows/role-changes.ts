/** Counts the workflows that this cluster runs, or serves for a peer. Maintenance that ends the active node's term waits for them. */
export class RoleChanges {
  #running = 0;

  isRunning(): boolean {
    return this.#running > 0;
  }

  async during<T>(work: () => Promise<T>): Promise<T> {
    this.#running += 1;
    try {
      return await work();
    } finally {
      this.#running -= 1;
    }
  }
}
