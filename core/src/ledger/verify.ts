/** The check of all that is stored against the sync index, and the rebuilding of the index from the data. */
import { paceOf } from '../base/pace.ts';
import { Draft, rootsOf } from './content.ts';
import { writeIndexRows } from './index-rows.ts';
import type { Journal } from './journal.ts';
import {
  indexedHash,
  REPLICATED_CLASSES,
  scanOnline,
  storedHash,
  type Tries,
  trieOfData,
  trieOfIndex,
} from './scan.ts';
import { differences } from './trie.ts';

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
  await scanOnline(
    journal,
    (keyClass) => trieOfData(engine, rows, keyClass, sha256, paceOf(journal.env)),
    (key) => storedHash(journal, key),
    async (tries, content) => {
      const draft = new Draft({ ...content, ...tries }, sha256);
      draft.set({ damaged: false });
      await journal.write(draft);
    },
  );
  await writeIndexRows(journal, async (done) => progress(Math.min(done, total), total));
  progress(total, total);
}

function pathsOf(found: Tries, expected: Tries, journal: Journal): readonly string[] {
  return REPLICATED_CLASSES.flatMap((keyClass) =>
    differences(found[keyClass], expected[keyClass], journal.sha256).map((path) => `${keyClass}/${path}`),
  );
}
