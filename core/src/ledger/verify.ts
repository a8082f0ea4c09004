/** The check of all that is stored against the sync index, and the rebuilding of the index from the data. */
import { equalConstantTime, toHex, utf8 } from '../base/bytes.ts';
import { paceOf } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import type { Entry, Key, Write } from '../storage/engine.ts';
import { Draft, rootsOf } from './content.ts';
import type { Journal } from './journal.ts';
import { decodeIndexRow, encodeIndexRow } from './rows.ts';
import {
  indexedHash,
  pagesOf,
  REPLICATED_CLASSES,
  type ReplicatedClass,
  scanOnline,
  storedHash,
  type Tries,
  trieOfData,
  trieOfIndex,
} from './scan.ts';
import { differences } from './trie.ts';

/** Rows that a reindex reads side by side while writers wait: a few milliseconds. */
const STEP_ROWS = 128;

export type Verdict = {
  readonly root: string;
  readonly sharedRoot: string;
  readonly localRoot: string;
  readonly corrupted: readonly string[];
};

/** Roots of the data as it is stored, and where data, index rows and index differ. */
export async function verify(journal: Journal): Promise<Verdict> {
  const { engine, sha256 } = journal;
  const { rows } = journal.content;
  const data = await scanOnline(
    journal,
    (keyClass) => trieOfData(engine, rows, keyClass, sha256, paceOf(journal.env)),
    (key) => storedHash(journal, key),
    async (tries, content) => ({
      ...rootsOf(tries.shared, tries.local, sha256),
      paths: pathsOf(tries, content, journal),
      damaged: content.damaged,
    }),
  );
  const { pages } = journal.content;
  const index = await (pages?.damagedPaths(paceOf(journal.env)) ??
    scanOnline(
      journal,
      (keyClass) => trieOfIndex(engine, rows, keyClass, sha256),
      (key) => indexedHash(journal, key),
      async (tries, content) => pathsOf(tries, content, journal),
    ));
  const corrupted = new Set([...data.paths, ...index]);
  // The index was found wrong at the start, and what was lost is lost on both sides: nothing can be named.
  if (data.damaged && corrupted.size === 0) corrupted.add('shared/');
  const { root, sharedRoot, localRoot } = data;
  return { root, sharedRoot, localRoot, corrupted: [...corrupted].sort() };
}

/** Makes index rows and trie follow the data, while writes go on. Pages are the checkpointer's. */
export async function reindex(
  journal: Journal,
  progress: (done: number, total: number) => void,
): Promise<void> {
  const { engine, sha256 } = journal;
  const { rows, shared, local } = journal.content;
  const total = shared.count + local.count;
  let done = 0;
  /** A restore or a first copy may put another generation in place, of which these rows say nothing. */
  const checkGeneration = (): void => {
    if (journal.content.rows !== rows)
      throw new Fault('the data was replaced while its Merkle tree was rebuilt');
  };
  /** Commits the writes that `mend` asks for, and lets other writers in after each few rows. */
  const mendEach = async (page: readonly Entry[], mend: (row: Entry) => Promise<Write | undefined>) => {
    for (let at = 0; at < page.length; at += STEP_ROWS) {
      await journal.exclusive(async () => {
        checkGeneration();
        const found = await Promise.all(page.slice(at, at + STEP_ROWS).map(mend));
        const writes = found.filter((write) => write !== undefined);
        if (writes.length > 0) await journal.commit(writes);
      });
    }
  };
  for (const keyClass of REPLICATED_CLASSES) {
    for await (const page of pagesOf(engine, rows.dataRow(`${keyClass}/`), true)) {
      await mendEach(page, (row) => rightIndexRow(journal, keyClass, row));
      done += page.length;
      progress(Math.min(done, total), total);
    }
    for await (const page of pagesOf(engine, rows.index(keyClass))) {
      await mendEach(page, (row) => strayIndexRow(journal, keyClass, row));
    }
  }
  await scanOnline(
    journal,
    (keyClass) => trieOfData(engine, rows, keyClass, sha256, paceOf(journal.env)),
    (key) => storedHash(journal, key),
    async (tries, content) => {
      checkGeneration();
      const draft = new Draft({ ...content, ...tries }, sha256);
      draft.set({ damaged: false });
      await journal.write(draft);
    },
  );
  progress(total, total);
}

function pathsOf(found: Tries, expected: Tries, journal: Journal): readonly string[] {
  return REPLICATED_CLASSES.flatMap((keyClass) =>
    differences(found[keyClass], expected[keyClass], journal.sha256).map((path) => `${keyClass}/${path}`),
  );
}

/** The index row of a data row, where the stored one is missing or wrong. */
async function rightIndexRow(
  journal: Journal,
  keyClass: ReplicatedClass,
  { key: dataRow }: Entry,
): Promise<Write | undefined> {
  const { rows } = journal.content;
  const value = await journal.engine.get(dataRow);
  if (value === undefined) return undefined;
  const key = utf8(dataRow.slice(rows.data.length));
  const indexRow = rows.indexRow(keyClass, toHex(journal.sha256(key)));
  const right = encodeIndexRow(key, journal.sha256(value));
  const found = await journal.engine.get(indexRow);
  return found !== undefined && equalConstantTime(found, right) ? undefined : { key: indexRow, value: right };
}

/** The deletion of an index row that stands for no data, or not in its place. */
async function strayIndexRow(
  journal: Journal,
  keyClass: ReplicatedClass,
  { key: indexRow, value }: Entry,
): Promise<Write | undefined> {
  const { rows } = journal.content;
  const key = keyOfIndexRow(value);
  const inPlace = key !== undefined && indexRow === rows.indexRow(keyClass, toHex(journal.sha256(utf8(key))));
  const stands = inPlace && (await journal.engine.get(rows.dataRow(key))) !== undefined;
  return stands ? undefined : { key: indexRow, value: undefined };
}

function keyOfIndexRow(row: Uint8Array): Key | undefined {
  try {
    return decodeIndexRow(row).key;
  } catch {
    return undefined;
  }
}
