/**
 * Loads the Merkle index when a ledger is opened: from its stored form and the WAL, or else by scanning the data. The index has
 * one trie for each replicated key class, `shared/` and `local/`. The embedded store keeps it in page files, and other engines as
 * index rows. The head is the position and the Merkle roots of the last commit.
 *
 * Invariant (R5): an index counts as intact only if it has the Merkle root of the stored head.
 */

import { paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { NoFreeSpace } from '../../engine/engine.ts';
import { type Content, emptyContent, rootsOf } from '../content.ts';
import { IndexDraft } from '../draft.ts';
import type { LedgerEnv } from '../env.ts';
import { loadProgress, pagesOfData, type Readable, trieOfData, trieOfIndex } from '../integrity/scan.ts';
import { keyClassOf, type RowKeys } from '../layout/rows.ts';
import type { ReplicatedClass, Tries } from '../merkle/classes.ts';
import type { Trie } from '../merkle/trie.ts';
import { type PagedIndex, triesOf } from '../pages/paged-index.ts';
import { type Span, storedBatches, unlessDivergence } from '../wal/stored-entries.ts';
import { applyCommit } from './apply-commit.ts';

/**
 * The trie of a key class, and where it came from. A `current` one is from the index rows. A `stale` one matches the head, but
 * had to be rebuilt because the index rows do not. A `damaged` one describes the data as it is, and does not match the head.
 */
export type ReadTrie = { readonly trie: Trie<'memory'>; readonly kind: 'current' | 'stale' | 'damaged' };

const REBUILT = 'the Merkle tree is being rebuilt because it does not match the data; the data is intact';
const DAMAGED = 'the stored data is damaged: it does not match the latest WAL entry';

/** Loads the paged index from the last checkpoint and the WAL after it if they match the head, and otherwise from the data. */
export async function readPages(
  engine: Readable,
  content: Content,
  pages: PagedIndex,
  env: LedgerEnv,
): Promise<Tries> {
  const { sha256 } = env.crypto;
  let isDamaged = false;
  const loaded = await replayedPages(content, pages, env).catch((error: unknown) => {
    if (!(error instanceof Fault)) throw error;
    isDamaged = true;
  });
  if (loaded) return loaded;
  env.log.write('info', 'building the Merkle tree from the data');
  const [pace, progress] = [paceOf(env), loadProgress(env)];
  const ofData = (keyClass: ReplicatedClass) =>
    pagesOfData(engine, content.rows, keyClass, pages, sha256, pace, progress);
  await pages.discard();
  const tries = await pages
    .exclusively(async () => {
      const classes = { shared: await ofData('shared'), local: await ofData('local') };
      await pages.install(classes, pace);
      return triesOf(classes);
    })
    .catch((error: unknown) => {
      if (!(error instanceof NoFreeSpace)) throw error;
      throw new Fault(
        `could not build the Merkle tree: ${error.why}; free a third of the size of the data, and start again`,
      );
    });
  if (rootsOf(tries.shared, tries.local, sha256).root !== content.head.root) env.log.write('error', DAMAGED);
  else if (isDamaged) env.log.write('warn', REBUILT);
  return tries;
}

/**
 * Loads the last checkpoint of the index, and replays the later writes. Returns undefined unless the result matches the head. A
 * checkpoint names a position in the WAL's files and not a WAL entry, so the writes are applied without their WAL entries.
 */
async function replayedPages(
  content: Content,
  pages: PagedIndex,
  env: LedgerEnv,
): Promise<Tries | undefined> {
  const batches = await pages.load();
  if (batches === undefined) return undefined;
  const checkpoint = { ...content, ...triesOf(pages.stored) };
  const draft = new IndexDraft(checkpoint, env.crypto.sha256, pages);
  const root = await applyCommit(draft, { batches, expected: content.head }, paceOf(env));
  pages.noteChanges(draft.changes);
  return root === 'matches' ? draft.tries() : undefined;
}

/**
 * Loads the trie of a class that `fitsHead`: from its index rows, or else from the data. If both are wrong, the WAL may still
 * have the right hashes for one of them.
 */
export async function readTrie(
  engine: Readable,
  { rows, oldest, head }: Pick<Content, 'rows' | 'oldest' | 'head'>,
  keyClass: ReplicatedClass,
  env: LedgerEnv,
  fitsHead: (trie: Trie<'memory'>) => Promise<boolean>,
): Promise<ReadTrie> {
  const { sha256 } = env.crypto;
  const indexed = await trieOfIndex(engine, rows, keyClass, sha256, loadProgress(env));
  if (await fitsHead(indexed)) return { trie: indexed, kind: 'current' };
  const ofData = await trieOfData(engine, rows, keyClass, sha256, paceOf(env), loadProgress(env));
  if (await fitsHead(ofData)) {
    env.log.write('warn', REBUILT, { class: keyClass });
    return { trie: ofData, kind: 'stale' };
  }
  env.log.write('error', DAMAGED, { class: keyClass });
  for (const base of [indexed, ofData]) {
    const trie = await replayedTrie(engine, rows, keyClass, base, [oldest, head.index], env);
    if (trie !== undefined && (await fitsHead(trie))) return { trie, kind: 'stale' };
  }
  return { trie: ofData, kind: 'damaged' };
}

/**
 * Applies the writes of the WAL entries in `span` to `trie`, which is at no known position. Returns undefined if one is missing
 * or damaged.
 */
export function replayedTrie(
  engine: Readable,
  rows: RowKeys,
  keyClass: ReplicatedClass,
  trie: Trie<'memory'>,
  span: Span,
  env: LedgerEnv,
): Promise<Trie<'memory'> | undefined> {
  const { sha256 } = env.crypto;
  async function* writes() {
    for await (const batch of storedBatches({ engine, sha256 }, rows, span))
      yield batch.flatMap(({ record }) => record.ops).filter(({ key }) => keyClassOf(key) === keyClass);
  }
  const draft = new IndexDraft({ ...emptyContent(rows.generation, sha256), [keyClass]: trie }, sha256);
  const applied = applyCommit(draft, { batches: writes() }, paceOf(env));
  return applied.then(() => draft.tries()[keyClass], unlessDivergence);
}
