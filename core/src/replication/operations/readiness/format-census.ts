/**
 * Finds the entries of a primary that are stored in format 3. No index lists them, so the census scans all replicated entries
 * once in the background, and then each one that changes. It runs only during an upgrade, while a secondary cannot read that format.
 */

import type { Signal } from '../../../base/env.ts';
import type { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { formatOfEntry } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { DrContext } from '../../dr/context.ts';

/** The keys found in format 3. `complete` means that the first full scan has finished. */
export type Census = { readonly complete: boolean; readonly keys: readonly string[] };

type Scan = {
  complete: boolean;
  /** More than FOUND_KEYS_MAX entries were found. */
  overflowed: boolean;
  readonly found: Set<string>;
  /** Written since they were last inspected. */
  readonly changed: Set<string>;
};

export const CENSUS_FORMAT = 3;

const REPLICATED_PREFIXES = ['local/', 'shared/'];
const PAGE_KEYS = 100;
/** The pause between two pages, which leaves time for client requests. */
const PAUSE_MS = 5;
/** With more pending changes than this, the census starts over. */
const CHANGED_KEYS_MAX = 100_000;
/** Further entries are not remembered. The census starts over when all remembered ones are gone. */
const FOUND_KEYS_MAX = 1000;

export class FormatCensus {
  readonly #dr: DrContext;
  readonly #jobs: Jobs;
  #scan: Scan | undefined;

  constructor(dr: DrContext, jobs: Jobs) {
    this.#dr = dr;
    this.#jobs = jobs;
  }

  start(): void {
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'schedule the format scan',
      failure: ['debug', 'could not scan for entries in a newer format'],
      run: async () => this.scanIfNeeded(),
    });
  }

  /** Ends the running scan, because the data may be different after a role change. */
  roleStarting(): void {
    this.#scan = undefined;
  }

  scanIfNeeded(): void {
    if (this.#scan !== undefined || !this.#isNeeded()) return;
    this.#jobs.once({
      name: 'scan for entries in a newer format',
      failure: ['debug', 'could not scan for entries in a newer format'],
      run: (signal) => this.#run(signal),
    });
  }

  async result(): Promise<Census> {
    const scan = this.#scan;
    if (scan === undefined) return { complete: false, keys: [] };
    await this.#inspectChanged(scan);
    return { complete: scan.complete, keys: [...scan.found] };
  }

  #isNeeded(): boolean {
    return this.#dr.state.sessions().some(({ abilities }) => abilities.format < CENSUS_FORMAT);
  }

  #continues(scan: Scan): boolean {
    const mustStartOver = scan.changed.size >= CHANGED_KEYS_MAX || (scan.overflowed && scan.found.size === 0);
    return this.#scan === scan && this.#isNeeded() && !mustStartOver;
  }

  async #run(signal: Signal): Promise<void> {
    const { barrier, env } = this.#dr.deps;
    const scan: Scan = { complete: false, overflowed: false, found: new Set(), changed: new Set() };
    this.#scan = scan;
    const unwatch = barrier.ledger.onChange((keys) => {
      for (const key of keys)
        if (REPLICATED_PREFIXES.some((prefix) => key.startsWith(prefix))) scan.changed.add(key);
    });
    try {
      for (const prefix of REPLICATED_PREFIXES) {
        let page: readonly string[] = [];
        do {
          if (!this.#continues(scan)) return;
          const after = page.at(-1);
          page = await barrier.read((tx) => tx.scan(prefix, PAGE_KEYS, after));
          await barrier.read((tx) => inspect(tx, scan, page));
          await this.#inspectChanged(scan);
          await env.timers.sleep(PAUSE_MS, signal);
        } while (page.length === PAGE_KEYS);
      }
      scan.complete = true;
      while (this.#continues(scan)) {
        await this.#inspectChanged(scan);
        await env.timers.sleep(scan.changed.size === 0 ? HEARTBEAT_MS : PAUSE_MS, signal);
      }
    } finally {
      unwatch();
      if (this.#scan === scan) this.#scan = undefined;
    }
  }

  async #inspectChanged(scan: Scan): Promise<void> {
    const keys: string[] = [];
    for (const key of scan.changed) if (keys.push(key) === PAGE_KEYS) break;
    for (const key of keys) scan.changed.delete(key);
    try {
      await this.#dr.deps.barrier.read((tx) => inspect(tx, scan, keys));
    } catch (error) {
      for (const key of keys) scan.changed.add(key);
      throw error;
    }
  }
}

async function inspect(tx: ReadTx, scan: Scan, keys: readonly string[]): Promise<void> {
  for (const key of keys) {
    const bytes = await tx.get(key);
    if (bytes === undefined || formatOfEntry(bytes) < CENSUS_FORMAT) scan.found.delete(key);
    else if (scan.found.size < FOUND_KEYS_MAX) scan.found.add(key);
    else scan.overflowed = true;
  }
}
