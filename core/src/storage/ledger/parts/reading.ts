/**
 * Builds the part of the `Ledger` interface that reads the data, the WAL and the Merkle index. `machine` holds the ledger's
 * in-memory state. Its `reads` is set while another node writes, and `trailsStorage` if a shared storage may then show commits
 * that this node has not applied.
 */

import { Transaction } from '../commit/transaction.ts';
import { fetchEntries, scanEntries, settledScan } from '../copy/fetch.ts';
import type { Reading } from '../ledger.ts';
import { Conflict } from '../ledger.ts';
import type { ReplicatedClass } from '../merkle/classes.ts';
import { viewAt } from '../merkle/trie.ts';
import { trieNode } from '../merkle/trie-node.ts';
import type { StateMachine } from '../state-machine.ts';
import type { StoredLog } from '../wal/stored-log.ts';

export type ReadingDeps = {
  readonly machine: StateMachine;
  readonly log: StoredLog;
  /** The rewrite of a stale index, if one has begun. */
  indexRepair(): Promise<void> | undefined;
  /** While another node writes: brings the state machine to what that has committed. */
  follow(): Promise<void>;
};

export function reading({ machine, log, indexRepair, follow }: ReadingDeps): Reading {
  return {
    head: () => machine.content.head,
    epochs: () => machine.content.epochs,
    features: () => machine.content.features,
    repairing: () => machine.content.repairing,
    integrity: machine.integrity,

    begin: () => new Transaction(machine),
    async validate(transaction, isCaughtUp = false) {
      // Another node's writes are recorded here only once its WAL has been applied.
      if (isCaughtUp ? machine.trailsStorage && Transaction.of(transaction).hasRanges : machine.reads)
        await follow();
      if (!Transaction.of(transaction).conflicts()) return;
      // The conflicting commit may still be in progress. A retry before it is durable would read the same again.
      await machine.settled();
      throw new Conflict('something that was read has changed');
    },

    read: (index, bytesMax) => log.read(index, bytesMax),
    oldest: () => machine.content.oldest,
    unbrokenFrom: () => log.unbrokenFrom(),
    logSize: (bytesMax) => log.sizes.count(bytesMax),
    logReaders: new Set(),
    advanced: (index, signal) => machine.advanced(index, signal),
    onChange: (listener) => machine.onChange(listener),
    onReplace: (listener) => machine.onReplace(listener),

    scan: (after, bytesMax) => scanEntries(machine, after, bytesMax),
    settledScan: (after, bytesMax) => settledScan(machine, after, bytesMax),
    node(keyClass, path) {
      const view = viewAt(machine.content[keyClass], path, machine.sha256);
      return view && trieNode(keyClass, path, view);
    },
    trie: (keyClass) => machine.content[keyClass],
    async fetch(keyClass: ReplicatedClass, keyHashes, onDamaged) {
      await indexRepair();
      return fetchEntries(machine, keyClass, keyHashes, onDamaged);
    },
  };
}
