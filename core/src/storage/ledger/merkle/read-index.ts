/** Brings the Merkle index of a stored generation into memory, from the cheapest source that gives the roots of its head. */
import { type Bytes, toHex, utf8 } from '../../../base/bytes.ts';
import { inTurns, paceOf } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { NoRoom } from '../../engine/engine.ts';
import type { Content } from '../content.ts';
import {
  loadProgress,
  pagesOf,
  pagesOfData,
  type Readable,
  type ReplicatedClass,
  type Tries,
  trieOfData,
  trieOfIndex,
} from '../integrity/scan.ts';
import type { LedgerEnv } from '../journal.ts';
import { decodeLogRow, keyClassOf, type RowKeys } from '../layout/rows.ts';
import { type PagedIndex, triesOf } from '../pages/paged-index.ts';
import { decodeRecord } from '../wal/record.ts';
import type { Backing } from './trie.ts';
import { type Trie, TrieEdit } from './trie.ts';

/** Where the trie of a class came from. A `damaged` one describes the data as it is, and does not fit the head. */
export type ReadTrie = { readonly trie: Trie<'memory'>; readonly kind: 'current' | 'stale' | 'damaged' };

const REBUILT = 'the Merkle tree is being rebuilt because it does not match the data; the data is intact';
const DAMAGED = 'the stored data is damaged: it does not match the latest WAL entry';

/** From the last checkpoint and the WAL behind it when they fit the head, else from the data. */
export async function readPages(
  engine: Readable,
  content: Content,
  pages: PagedIndex,
  env: LedgerEnv,
): Promise<Tries> {
  let isDamaged = false;
  const loaded = await pages.load().catch((error: unknown) => {
    if (!(error instanceof Fault)) throw error;
    isDamaged = true;
  });
  if (loaded && fits(loaded, content)) return loaded;
  env.log.write('info', 'building the Merkle tree from the data');
  const [pace, progress] = [paceOf(env), loadProgress(env)];
  const ofData = (keyClass: ReplicatedClass) =>
    pagesOfData(
      engine,
      content.rows,
      keyClass,
      pages,
      (message) => env.crypto.sha256(message),
      pace,
      progress,
    );
  await pages.discard();
  const tries = await pages
    .exclusively(async () => {
      const classes = { shared: await ofData('shared'), local: await ofData('local') };
      await pages.install(classes, pace);
      return triesOf(classes);
    })
    .catch((error: unknown) => {
      if (!(error instanceof NoRoom)) throw error;
      throw new Fault(
        `could not build the Merkle tree: ${error.why}; free a third of the size of the data, and start again`,
      );
    });
  if (!fits(tries, content)) env.log.write('error', DAMAGED);
  else if (isDamaged) env.log.write('warn', REBUILT);
  return tries;
}

function fits({ shared, local }: Tries, { head }: Content): boolean {
  return toHex(shared.root) === head.sharedRoot && toHex(local.root) === head.localRoot;
}

/**
 * The trie of a class that `fitsHead`: from its index rows, or else from the data. If both are wrong, the WAL may still have
 * the right hashes for one of them.
 */
export async function readTrie(
  engine: Readable,
  { rows, oldest, head }: Pick<Content, 'rows' | 'oldest' | 'head'>,
  keyClass: ReplicatedClass,
  env: LedgerEnv,
  fitsHead: (trie: Trie) => Promise<boolean>,
): Promise<ReadTrie> {
  const sha256 = (message: Bytes): Bytes => env.crypto.sha256(message);
  const indexed = await trieOfIndex(engine, rows, keyClass, sha256, loadProgress(env));
  if (await fitsHead(indexed)) return { trie: indexed, kind: 'current' };
  const ofData = await trieOfData(engine, rows, keyClass, sha256, paceOf(env), loadProgress(env));
  if (await fitsHead(ofData)) {
    env.log.write('warn', REBUILT, { class: keyClass });
    return { trie: ofData, kind: 'stale' };
  }
  env.log.write('error', DAMAGED, { class: keyClass });
  for (const base of [indexed, ofData]) {
    const trie = await replayed(engine, rows, keyClass, base, [oldest, head.index], env);
    if (trie !== undefined && (await fitsHead(trie))) return { trie, kind: 'stale' };
  }
  return { trie: ofData, kind: 'damaged' };
}

/** `trie` with the writes of the WAL entries `first` to `last`. Undefined if one is missing or damaged. */
export async function replayed<B extends Backing>(
  engine: Readable,
  rows: RowKeys,
  keyClass: ReplicatedClass,
  trie: Trie<B>,
  [first, last]: readonly [number, number],
  env: LedgerEnv,
): Promise<Trie<B> | undefined> {
  if (first > last) return trie;
  const sha256 = (message: Bytes): Bytes => env.crypto.sha256(message);
  const edit = new TrieEdit(trie, sha256);
  const pace = paceOf(env);
  let index = first;
  for await (const page of pagesOf(engine, rows.log, false, rows.logRow(first))) {
    for (const row of page) {
      const record = decodeLogRow(index, row.value, sha256);
      if (row.key !== rows.logRow(index) || record === undefined) return undefined;
      for (const { key, value } of decodeRecord(record.bytes).ops) {
        if (keyClassOf(key) !== keyClass) continue;
        if (value === undefined) edit.delete(sha256(utf8(key)));
        else edit.set(sha256(utf8(key)), sha256(value));
      }
      await pace();
      if (index++ < last) continue;
      await inTurns(edit.digest(), pace);
      return edit.finish();
    }
  }
  return undefined;
}
