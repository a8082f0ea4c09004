/**
 * The role of a cluster without DR replication. Its start clears the tracking of unreplicated key material and lets the ledger
 * accept writes. It runs no tasks.
 */
import type { DrParts } from './parts.ts';

export class DisabledRole {
  readonly kind = 'disabled';
  readonly #parts: DrParts;

  constructor(parts: DrParts) {
    this.#parts = parts;
  }

  async start(): Promise<void> {
    await this.#parts.keys.begin();
    this.#parts.deps.barrier.ledger.resume();
  }

  async stop(): Promise<void> {}
}
