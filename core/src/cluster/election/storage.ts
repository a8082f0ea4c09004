/** The storage interface that the leader election requires. A shared engine provides it, and so does the replica of a Raft member. */
import type { Env, Signal } from '../../base/env.ts';
import type { FencingToken, RowEngine } from '../../storage/engine/engine.ts';
import { followLedger } from '../../storage/ledger/open.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';

export interface ClusterStorage {
  /** Opens the ledger for the node's next vault. `previous` is closed, and knows which commits a database may have lost. */
  openLedger(signal: Signal, previous?: StandbyLedger): Promise<StandbyLedger>;
  /** `acquire` makes this node the writer, and `retreat` gives up writing, as in `StorageEngine`. */
  acquire(): Promise<FencingToken>;
  retreat(): void;
  /** Returns why this node must not lead. It campaigns, and stays active, only while this is undefined. */
  whyNotLead(): string | undefined;
  /** Whether the ledger of a standby gets new commits without calls of `follow`. */
  followsByItself?(): boolean;
}

/** Adapts an engine that all nodes share, such as a database. */
export function sharedStorage(engine: RowEngine, env: Env): ClusterStorage {
  return {
    openLedger: (_signal, previous) => followLedger(engine, env, previous?.seen()),
    acquire: () => engine.acquire(),
    retreat: () => engine.retreat?.(),
    whyNotLead: () => undefined,
  };
}
