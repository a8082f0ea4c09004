/** The check of all that is stored against the Merkle index, and the rebuilding of the index from the data. */
import { type Bytes, fromHex, toHex } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { DamagedData, type Key } from '../../engine/engine.ts';
import { rootsOf } from '../content.ts';
import { fetchEntries, readableValue } from '../copy/fetch.ts';
import type { Journal } from '../journal.ts';
import type { Verification } from '../ledger.ts';
import type { IndexRows } from '../merkle/index-rows.ts';
import { differences, ENTRY_BYTES, HASH_BYTES, type Trie, viewAt } from '../merkle/trie.ts';
import { isRight } from './heal.ts';
import { FINDINGS_MAX, type Finding } from './integrity.ts';
import { REPLICATED_CLASSES, scanOnline, storedHash, type Tries, trieOfData } from './scan.ts';

/** What is reported for damage that cannot be located. */
const EVERYWHERE = 'shared/';

/** Roots of the data as it is stored, and where data, index rows and index differ. `journal.integrity` gets the entries. */
export async function verify(journal: Journal): Promise<Verification> {
  const { index, integrity } = journal;
  const { rows } = journal.content;
  const data = await verifyData(journal).catch((error: unknown) => {
    if (!(error instanceof DamagedData) || journal.content.rows !== rows) throw error;
    integrity.compared(integrity.findings(), true);
    return { ...journal.content.head, corrupted: [EVERYWHERE] };
  });
  const corrupted = new Set([...data.corrupted, ...(await index.damagedPaths(journal))]);
  if (integrity.isIndexLost && corrupted.size === 0) corrupted.add(EVERYWHERE);
  // A shared storage that has lost its last commits is not damaged. This throws then.
  if (corrupted.size > 0) await journal.catchUp?.();
  const { root, sharedRoot, localRoot } = data;
  return { root, sharedRoot, localRoot, corrupted: [...corrupted].sort() };
}

/** Makes the trie follow the data, while writes go on. */
export function adoptData(journal: Journal<IndexRows>): Promise<void> {
  return scanData(journal, async (tries) => {
    const draft = journal.draft({ ...journal.content, ...tries });
    draft.set({ damaged: false });
    await journal.write(draft);
  });
}

function scanData<T>(journal: Journal, conclude: (tries: Tries<'memory'>) => Promise<T>): Promise<T> {
  const { engine, sha256, env } = journal;
  const { rows } = journal.content;
  return scanOnline(
    journal,
    (keyClass) => trieOfData(engine, rows, keyClass, sha256, paceOf(env)),
    (key) => storedHash(journal, key),
    conclude,
  );
}

async function verifyData(journal: Journal): Promise<Verification> {
  const [found, expected] = await scanData(journal, async (tries) => [tries, journal.content] as const);
  const { integrity } = journal;
  const written: Key[] = [];
  const stop = journal.onChange((keys) => written.push(...keys));
  try {
    const corrupted = [...differingPaths(found, expected, journal)];
    const findings = await findingsAt(journal, corrupted, found, expected);
    const known = new Set(findings.map(({ keyHash }) => keyHash));
    // A direct read can fail where a scan does not.
    for (const finding of integrity.isIndexLost ? [] : integrity.findings()) {
      const { key, keyClass, keyHash } = finding;
      if (key === undefined || known.has(keyHash)) continue;
      const reads = async () => isRight(journal, { key, value: await readableValue(journal, key) });
      if (await journal.exclusive(reads)) continue;
      findings.push(finding);
      corrupted.push(`${keyClass}/${keyHash.slice(0, 4)}`);
    }
    if (journal.content.rows === expected.rows) integrity.compared(findings, findings.length >= FINDINGS_MAX);
    integrity.written(written);
    return { ...rootsOf(found.shared, found.local, journal.sha256), corrupted };
  } finally {
    stop();
  }
}

/** In a table of the embedded store, a damaged key or block also fails direct reads of entries that a scan finds or never reaches. */
export async function readEach(journal: Journal): Promise<void> {
  const { integrity, sha256 } = journal;
  const pace = paceOf(journal.env);
  try {
    for (const keyClass of REPLICATED_CLASSES) {
      for (const [keyHash] of hashesBelow(journal.content[keyClass], '', sha256)) {
        await fetchEntries(journal, keyClass, [keyHash], () => undefined);
        await pace();
      }
    }
  } catch (error) {
    // A damaged page is reported by its own check.
    if (!(error instanceof DamagedData)) throw error;
  }
  integrity.compared(integrity.findings(), integrity.isUnlocated);
}

/** The entries in which the two differ at these places. */
async function findingsAt(
  journal: Journal,
  places: readonly string[],
  found: Tries,
  expected: Tries,
): Promise<Finding[]> {
  const pace = paceOf(journal.env);
  const findings: Finding[] = [];
  for (const place of places) {
    if (findings.length >= FINDINGS_MAX) break;
    const keyClass = place.startsWith('shared/') ? 'shared' : 'local';
    const path = place.slice(keyClass.length + 1);
    const stored = new Map(hashesBelow(found[keyClass], path, journal.sha256));
    const indexed = new Map(hashesBelow(expected[keyClass], path, journal.sha256));
    for (const keyHash of new Set([...stored.keys(), ...indexed.keys()])) {
      const hash = stored.get(keyHash) === indexed.get(keyHash) ? undefined : fromHex(keyHash);
      if (hash !== undefined)
        findings.push({
          keyClass,
          keyHash,
          key: await journal.index.keyOf(keyClass, hash),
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

export function differingPaths(found: Tries, expected: Tries, journal: Journal): readonly string[] {
  return REPLICATED_CLASSES.flatMap((keyClass) =>
    differences(found[keyClass], expected[keyClass], journal.sha256).map((path) => `${keyClass}/${path}`),
  );
}
