/**
 * The highest epoch that this user has seen of each replication set. Each epoch is the name of an empty file, so concurrent
 * commands cannot lower it, and there is no content to damage.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { cachePath, writeCache } from '../../cache-folder.ts';
import type { Host } from '../../host.ts';

export type Epoch = { readonly counter: number; readonly id: string };

/** Lower than any other epoch. Used for a cluster without DR replication, or one that reports none. */
export const NO_EPOCH: Epoch = { counter: 0, id: '' };

/** Parses `<counter>-<id>`. Any other text yields NO_EPOCH. */
export function parseEpoch(text: string): Epoch {
  const [, counter, id = ''] = /^(\d{1,15})-([\w-]{0,64})$/.exec(text) ?? [];
  return counter === undefined ? NO_EPOCH : { counter: Number(counter), id };
}

/** Orders epochs as the servers do: the ID breaks the tie between two clusters that were promoted from the same epoch. */
export function isLower(one: Epoch, other: Epoch): boolean {
  return one.counter === other.counter ? one.id < other.id : one.counter < other.counter;
}

export function highestOf(epochs: readonly Epoch[]): Epoch {
  return epochs.reduce((highest, epoch) => (isLower(highest, epoch) ? epoch : highest), NO_EPOCH);
}

/**
 * The highest epoch seen for each replication set, in memory and in the user's cache folder. `note` records an epoch if it is
 * higher.
 */
export class SeenEpochs {
  readonly #host: Host;
  /** Applies to this command even if nothing can be stored. */
  readonly #seen = new Map<string, Epoch>();

  constructor(host: Host) {
    this.#host = host;
  }

  folderOf(setId: string): string {
    return cachePath(this.#host, `epochs-${setId}`);
  }

  highest(setId: string): Epoch {
    return highestOf([this.#seen.get(setId) ?? NO_EPOCH, ...this.#stored(setId)]);
  }

  note(setId: string, epoch: Epoch): void {
    if (setId === '' || !isLower(this.highest(setId), epoch)) return;
    this.#seen.set(setId, epoch);
    writeCache(this.#host, join(this.folderOf(setId), `${epoch.counter}-${epoch.id}`), '');
  }

  #stored(setId: string): readonly Epoch[] {
    try {
      return readdirSync(this.folderOf(setId)).map(parseEpoch);
    } catch {
      return [];
    }
  }
}
