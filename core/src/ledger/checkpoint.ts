/**
 * The sync index in a packed form, written when a ledger is closed, so that the next opening need not read a row
 * for every entry. It is believed only when it was made at the very head that is found and its roots are the
 * head's; in all other cases, after a crash for example, the index rows are read.
 */
import { toHex } from '../base/bytes.ts';
import { CHECKPOINT_BATCH_BYTES, CHECKPOINT_ENTRIES_MIN } from '../base/limits.ts';
import { Fault } from '../base/refusal.ts';
import type { Write } from '../storage/engine.ts';
import type { Journal } from './journal.ts';
import type { Head } from './ledger.ts';
import { decodeDocument, encodeDocument, type RowKeys } from './rows.ts';
import { pagesOf, REPLICATED_CLASSES, type Readable, type ReplicatedClass, type Tries } from './scan.ts';
import { BUCKETS, bucketOf, type Trie, TrieBuilder } from './trie.ts';

type Sha256 = (message: Uint8Array) => Uint8Array;
type CheckpointDocument = { readonly format: 1; readonly index: number; readonly hash: string };

/** Writes the index as it is at the head. Nothing is done for a small one, or when there is one of this head. */
export async function writeCheckpoint(journal: Journal): Promise<void> {
  if (!journal.isIndexed) return;
  const { content, sha256, engine } = journal;
  const { rows, head, shared, local } = content;
  if (shared.count + local.count < CHECKPOINT_ENTRIES_MIN || content.repairing || content.damaged) return;
  const before = await readDocument(engine, rows, sha256);
  if (before?.hash === head.hash) return;
  let batch: Write[] = [];
  let bytes = 0;
  for (const keyClass of REPLICATED_CLASSES) {
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      const packed = bucketOf(content[keyClass], bucket);
      batch.push({ key: rows.trieRow(keyClass, bucket), value: packed.length > 0 ? packed : undefined });
      bytes += packed.length;
      if (bytes >= CHECKPOINT_BATCH_BYTES) {
        await journal.commit(batch);
        batch = [];
        bytes = 0;
      }
    }
  }
  const document: CheckpointDocument = { format: 1, index: head.index, hash: head.hash };
  batch.push({ key: rows.trieAt, value: encodeDocument(document, sha256) });
  await journal.commit(batch);
}

/** The tries of a checkpoint of exactly `head`, or undefined when there is none that fits. */
export async function readCheckpoint(
  engine: Readable,
  rows: RowKeys,
  head: Head,
  sha256: Sha256,
): Promise<Tries | undefined> {
  const document = await readDocument(engine, rows, sha256);
  if (document?.hash !== head.hash || document.index !== head.index) return undefined;
  const shared = await readTrie(engine, rows, 'shared', sha256);
  const local = await readTrie(engine, rows, 'local', sha256);
  if (shared === undefined || local === undefined) return undefined;
  const fits = toHex(shared.root) === head.sharedRoot && toHex(local.root) === head.localRoot;
  return fits ? { shared, local } : undefined;
}

async function readDocument(
  engine: Readable,
  rows: RowKeys,
  sha256: Sha256,
): Promise<CheckpointDocument | undefined> {
  const row = await engine.get(rows.trieAt);
  if (row === undefined) return undefined;
  try {
    const document = decodeDocument(rows.trieAt, row, sha256) as CheckpointDocument;
    return document.format === 1 ? document : undefined;
  } catch (error) {
    // It only saves time: a damaged one is as good as none.
    if (error instanceof Fault) return undefined;
    throw error;
  }
}

async function readTrie(
  engine: Readable,
  rows: RowKeys,
  keyClass: ReplicatedClass,
  sha256: Sha256,
): Promise<Trie | undefined> {
  const builder = new TrieBuilder(sha256);
  for await (const page of pagesOf(engine, rows.trieRows(keyClass))) {
    for (const { value } of page) if (!builder.addPacked(value)) return undefined;
  }
  return builder.finish();
}
