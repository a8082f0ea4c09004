/**
 * Verifies all stored data against the Merkle index, and rebuilds the index from the data. The index has one trie for each
 * replicated key class, `shared/` and `local/`. A finding is one damaged entry. `isIndexLost` means that the index was rebuilt
 * from damaged data, and so cannot verify it.
 */

import { type Bytes, fromHex, toHex } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { DamagedData, type Key } from '../../engine/engine.ts';
import { rootsOf } from '../content.ts';
import { fetchEntries, readableValue } from '../copy/fetch.ts';
import type { Verification } from '../ledger.ts';
import { REPLICATED_CLASSES, type Tries } from '../merkle/classes.ts';
import type { IndexStore } from '../merkle/index-store.ts';
import { differences, ENTRY_BYTES, HASH_BYTES, type Trie, viewAt } from '../merkle/trie.ts';
import type { StateMachine } from '../state-machine.ts';
import { type DamageFinding, FINDINGS_MAX } from './integrity.ts';
import { matchesIndex } from './repair-entries.ts';
import { scanOnline, storedHash, trieOfData } from './scan.ts';

/** What is reported for damage that cannot be located. */
const EVERYWHERE = 'shared/';

/**
 * Returns the Merkle roots of the stored data, and where data, index rows and index differ. Reports the damaged entries to
 * `machine.integrity`.
 */
export async function verify(machine: StateMachine): Promise<Verification> {
  const { index, integrity } = machine;
  const { rows } = machine.content;
  const data = await verifyData(machine).catch((error: unknown) => {
    if (!(error instanceof DamagedData) || machine.content.rows !== rows) throw error;
    integrity.compared(integrity.findings(), true);
    return { ...machine.content.head, corrupted: [EVERYWHERE] };
  });
  const corrupted = new Set([...data.corrupted, ...(await index.damagedPaths(machine))]);
  if (integrity.isIndexLost && corrupted.size === 0) corrupted.add(EVERYWHERE);
  // A shared storage that has lost its last commits is not damaged. In that case this call throws.
  if (corrupted.size > 0) await machine.catchUp?.();
  const { root, sharedRoot, localRoot } = data;
  return { root, sharedRoot, localRoot, corrupted: [...corrupted].sort() };
}

/** Rebuilds the trie from the stored data, while writes continue. */
export function adoptData(machine: StateMachine<IndexStore<'memory'>>): Promise<void> {
  return scanData(machine, async (tries) => {
    const draft = machine.draft({ ...machine.content, ...tries });
    draft.set({ damaged: false });
    await machine.write(draft);
  });
}

function scanData<T>(machine: StateMachine, conclude: (tries: Tries<'memory'>) => Promise<T>): Promise<T> {
  const { engine, sha256, env } = machine;
  const { rows } = machine.content;
  return scanOnline(
    machine,
    (keyClass) => trieOfData(engine, rows, keyClass, sha256, paceOf(env)),
    (key) => storedHash(machine, key),
    conclude,
  );
}

async function verifyData(machine: StateMachine): Promise<Verification> {
  const [found, expected] = await scanData(machine, async (tries) => [tries, machine.content] as const);
  const { integrity } = machine;
  const written: Key[] = [];
  const stop = machine.onChange((keys) => written.push(...keys));
  try {
    const corrupted = [...differingPaths(found, expected, machine)];
    const findings = await findingsAt(machine, corrupted, found, expected);
    const known = new Set(findings.map(({ keyHash }) => keyHash));
    // A direct read can fail where a scan does not.
    for (const finding of integrity.isIndexLost ? [] : integrity.findings()) {
      const { key, keyClass, keyHash } = finding;
      if (key === undefined || known.has(keyHash)) continue;
      const reads = async () => matchesIndex(machine, { key, value: await readableValue(machine, key) });
      if (await machine.exclusive(reads)) continue;
      findings.push(finding);
      corrupted.push(`${keyClass}/${keyHash.slice(0, 4)}`);
    }
    if (machine.content.rows === expected.rows) integrity.compared(findings, findings.length >= FINDINGS_MAX);
    integrity.written(written);
    return { ...rootsOf(found.shared, found.local, machine.sha256), corrupted };
  } finally {
    stop();
  }
}

/**
 * Reads every entry directly. In a table of the embedded store, a damaged key or block also fails direct reads of entries that a
 * scan finds or never reaches.
 */
export async function readEach(machine: StateMachine): Promise<void> {
  const { integrity, sha256 } = machine;
  const pace = paceOf(machine.env);
  try {
    for (const keyClass of REPLICATED_CLASSES) {
      for (const [keyHash] of hashesBelow(machine.content[keyClass], '', sha256)) {
        await fetchEntries(machine, keyClass, [keyHash], () => undefined);
        await pace();
      }
    }
  } catch (error) {
    // A damaged page is reported by its own check.
    if (!(error instanceof DamagedData)) throw error;
  }
  integrity.compared(integrity.findings(), integrity.isUnlocated);
}

/** Returns the entries in which the two tries differ at these paths. */
async function findingsAt(
  machine: StateMachine,
  paths: readonly string[],
  found: Tries,
  expected: Tries,
): Promise<DamageFinding[]> {
  const pace = paceOf(machine.env);
  const findings: DamageFinding[] = [];
  for (const classPath of paths) {
    if (findings.length >= FINDINGS_MAX) break;
    const keyClass = classPath.startsWith('shared/') ? 'shared' : 'local';
    const path = classPath.slice(keyClass.length + 1);
    const stored = new Map(hashesBelow(found[keyClass], path, machine.sha256));
    const indexed = new Map(hashesBelow(expected[keyClass], path, machine.sha256));
    for (const keyHash of new Set([...stored.keys(), ...indexed.keys()])) {
      const hash = stored.get(keyHash) === indexed.get(keyHash) ? undefined : fromHex(keyHash);
      if (hash !== undefined)
        findings.push({
          keyClass,
          keyHash,
          key: await machine.index.keyOf(keyClass, hash),
          isMisplaced: stored.has(keyHash) !== indexed.has(keyHash),
        });
      await pace();
    }
  }
  return findings;
}

/** The key hash and the value hash of each entry, in hex. */
function* hashesBelow(
  trie: Trie,
  path: string,
  sha256: (message: Bytes) => Bytes,
): Generator<[string, string]> {
  const { children = [], entries } = viewAt(trie, path, sha256) ?? {};
  for (const { digit } of children) yield* hashesBelow(trie, path + digit.toString(16), sha256);
  for (let at = 0; entries !== undefined && at < entries.length; at += ENTRY_BYTES)
    yield [
      toHex(entries.subarray(at, at + HASH_BYTES)),
      toHex(entries.subarray(at + HASH_BYTES, at + ENTRY_BYTES)),
    ];
}

/** Returns the trie paths at which two Merkle indexes differ, such as `shared/3f`. */
export function differingPaths(found: Tries, expected: Tries, machine: StateMachine): readonly string[] {
  return REPLICATED_CLASSES.flatMap((keyClass) =>
    differences(found[keyClass], expected[keyClass], machine.sha256).map((path) => `${keyClass}/${path}`),
  );
}
