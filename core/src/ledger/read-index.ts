/** Brings the sync index of a stored generation into memory, from the cheapest source that gives the roots of its head. */
import { type Bytes, toHex } from '../base/bytes.ts';
import { paceOf } from '../base/pace.ts';
import { Fault } from '../base/refusal.ts';
import { NoRoom } from '../storage/engine.ts';
import { type Content, rootsOf } from './content.ts';
import type { LedgerEnv } from './journal.ts';
import { type PagedIndex, triesOf } from './pages/paged-index.ts';
import type { RowKeys } from './rows.ts';
import {
  loadProgress,
  pagesOfData,
  type Readable,
  type ReplicatedClass,
  type Tries,
  trieOfData,
  trieOfIndex,
} from './scan.ts';
import type { Trie } from './trie.ts';

export type Indexed = {
  readonly content: Content;
  /** The data fits the head but its index rows do not: they are to be written anew. */
  readonly staleIndex: boolean;
};

const REBUILT = 'the Merkle tree is damaged and is being rebuilt; the data is intact';
const DAMAGED = 'the stored data is damaged: it does not match the latest WAL entry';

/** `content` with its tries. Nobody may write a replicated entry meanwhile. */
export async function readIndex(engine: Readable, content: Content, env: LedgerEnv): Promise<Indexed> {
  const { rows, head, pages } = content;
  // The roots of what is there: when something is lost, peers are to see that theirs differ.
  const withTries = (tries: Tries, isDamaged: boolean): Content => ({
    ...content,
    ...tries,
    head: { ...head, ...rootsOf(tries.shared, tries.local, (message) => env.crypto.sha256(message)) },
    damaged: content.damaged || isDamaged,
  });
  if (pages !== undefined) {
    const tries = await readPages(engine, content, pages, env);
    return { content: withTries(tries, !fits(tries, content)), staleIndex: false };
  }
  const shared = await readTrie(engine, rows, 'shared', head.sharedRoot, env);
  const local = await readTrie(engine, rows, 'local', head.localRoot, env);
  const indexed = withTries({ shared: shared.trie, local: local.trie }, shared.damaged || local.damaged);
  return { content: indexed, staleIndex: !indexed.damaged && (shared.stale || local.stale) };
}

/** From the last checkpoint and the WAL behind it when they fit the head, else from the data. */
async function readPages(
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

/** The trie of a class, from its index rows when they fit the head, else from the data when that does. */
async function readTrie(
  engine: Readable,
  rows: RowKeys,
  keyClass: ReplicatedClass,
  expected: string,
  env: LedgerEnv,
): Promise<{ readonly trie: Trie; readonly stale: boolean; readonly damaged: boolean }> {
  const sha256 = (message: Bytes): Bytes => env.crypto.sha256(message);
  const indexed = await trieOfIndex(engine, rows, keyClass, sha256).catch((error: unknown) => {
    if (error instanceof Fault) return undefined;
    throw error;
  });
  if (indexed !== undefined && toHex(indexed.root) === expected) {
    return { trie: indexed, stale: false, damaged: false };
  }
  const trie = await trieOfData(engine, rows, keyClass, sha256, paceOf(env));
  const stale = toHex(trie.root) === expected;
  env.log.write(stale ? 'warn' : 'error', stale ? REBUILT : DAMAGED, { class: keyClass });
  return stale ? { trie, stale, damaged: false } : { trie: indexed ?? trie, stale, damaged: true };
}
