/** The `Reading` part of a ledger. */

import { Transaction } from '../commit/transaction.ts';
import { fetchEntries, scanEntries, settledScan } from '../copy/fetch.ts';
import type { ReplicatedClass } from '../integrity/scan.ts';
import type { Journal } from '../journal.ts';
import type { Reading } from '../ledger.ts';
import { Conflict } from '../ledger.ts';
import { viewAt } from '../merkle/trie.ts';
import { trieNode } from '../merkle/trie-node.ts';
import type { StoredLog } from '../wal/stored-log.ts';

export type ReadingDeps = {
  readonly journal: Journal;
  readonly log: StoredLog;
  /** The rewrite of a stale index, if one has begun. */
  indexRepair(): Promise<void> | undefined;
  /** While another node writes: brings the journal to what that has committed. */
  follow(): Promise<void>;
};

export function reading({ journal, log, indexRepair, follow }: ReadingDeps): Reading {
  return {
    head: () => journal.content.head,
    epochs: () => journal.content.epochs,
    features: () => journal.content.features,
    repairing: () => journal.content.repairing,
    integrity: journal.integrity,

    begin: () => new Transaction(journal),
    async validate(transaction, isCaughtUp = false) {
      // What another node has written since is noted only when it is followed.
      if (journal.reads && (!isCaughtUp || Transaction.of(transaction).hasRanges)) await follow();
      if (!Transaction.of(transaction).conflicts()) return;
      // The change may be under way still: run again before it is durable and the same is read again.
      await journal.settled();
      throw new Conflict('something that was read has changed');
    },

    read: (index, bytesMax) => log.read(index, bytesMax),
    oldest: () => journal.content.oldest,
    unbrokenFrom: () => log.unbrokenFrom(),
    logReaders: new Set(),
    advanced: (index, signal) => journal.advanced(index, signal),
    onChange: (listener) => journal.onChange(listener),
    onReplace: (listener) => journal.onReplace(listener),

    scan: (after, bytesMax) => scanEntries(journal, after, bytesMax),
    settledScan: (after, bytesMax) => settledScan(journal, after, bytesMax),
    node(keyClass, path) {
      const view = viewAt(journal.content[keyClass], path, journal.sha256);
      return view && trieNode(keyClass, path, view);
    },
    trie: (keyClass) => journal.content[keyClass],
    async fetch(keyClass: ReplicatedClass, keyHashes, onDamaged) {
      await indexRepair();
      return fetchEntries(journal, keyClass, keyHashes, onDamaged);
    },
  };
}
