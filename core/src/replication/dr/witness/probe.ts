/**
 * Tests the compare-and-swap of a witness on a record of its own. Some S3-compatible stores accept a condition and ignore it,
 * and then both sites would win. A test can only find faults: a store that is rarely wrong may pass.
 */
import type { Entropy, Signal } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import type { Versioned, WitnessStore } from './store.ts';

/** Swaps that are sent at the same time, as a claim and a renewal may be. */
const RACERS = 2;

type TestRecord = {
  read(): Promise<Versioned | undefined>;
  /** Writes a new value. Undefined after a conflict. */
  swap(from: Versioned | undefined): Promise<Versioned | undefined>;
};

/** Returns why `store` cannot be a witness, or undefined if it passes. Rejects when a call fails, which proves nothing. */
export async function probeWitness(
  store: WitnessStore,
  entropy: Entropy,
  signal: Signal,
  bounded: <T>(call: Promise<T>) => Promise<T> = (call) => call,
): Promise<string | undefined> {
  const name = `probe-${uuid(entropy)}`;
  try {
    const flaw = await flawOf({
      read: () => bounded(store.read(name, signal)),
      async swap(from) {
        const value = uuid(entropy);
        const version = await bounded(store.swap(name, from?.version, value, signal));
        return version === undefined ? undefined : { value, version };
      },
    });
    return flaw && `the compare-and-swap of the witness does not work: ${flaw}`;
  } finally {
    // The right to delete is optional, and a witness that is down must not delay the result.
    void store.remove?.(name, signal).catch(() => undefined);
  }
}

async function flawOf(record: TestRecord): Promise<string | undefined> {
  const staleness = async (written: Versioned) => {
    const found = await record.read();
    const isCurrent = found?.value === written.value && found.version === written.version;
    return isCurrent ? undefined : 'a read did not return the last successful write';
  };
  const first = await record.swap(undefined);
  if (first === undefined) return 'it refused to create a record';
  // This read also fills any intermediate cache, so that the later read detects it.
  const stale = await staleness(first);
  if (stale !== undefined) return stale;
  const second = await record.swap(first);
  if (second === undefined) return 'it refused a write with the current version';
  if (await record.swap(first)) return 'it accepted a write with an outdated version (If-Match in S3)';
  if (await record.swap(undefined)) return 'it created a record that already existed (If-None-Match in S3)';

  // S3 may answer the loser of a race with an error.
  const race = await Promise.allSettled(Array.from({ length: RACERS }, () => record.swap(second)));
  const [winner, rival] = race.flatMap((result) => (result.status === 'fulfilled' && result.value) || []);
  if (rival !== undefined) return 'it accepted two concurrent writes with the same version';
  if (winner !== undefined) return staleness(winner);
  for (const result of race) if (result.status === 'rejected') throw result.reason;
  return 'it refused a write with the current version';
}
