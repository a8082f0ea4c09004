/**
 * Counts the failovers, switchovers and rejoins in progress on this cluster, including those that a peer started. Maintenance
 * that makes the active node step down waits for them.
 */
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
