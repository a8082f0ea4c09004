/** The result of a recorded run: every disk event, and every response to its clients, with their times. */
import type { HeadDocument } from '../../../core/src/storage/ledger/content.ts';
import type { Trace } from './trace.ts';

/** An acknowledged write of `secret/data/<path>`, in order of acknowledgement. Times are ms since 1970. */
export type Acknowledged = { readonly path: string; readonly value: string; readonly time: number };

export type Mode = 'disabled' | 'primary' | 'bootstrapping' | 'secondary';

/**
 * A role change. From `asked` on an image may be in any of `passing`; from `settled` on it is in the last of them,
 * until the next change is asked for.
 */
export type RoleChange = {
  readonly passing: readonly [Mode, ...Mode[]];
  readonly asked: number;
  readonly settled: number;
};

/** A cluster whose data the disk may hold: its own, and later that of the primary it follows. */
export type Identity = {
  readonly keys: readonly string[];
  readonly rootToken: string;
  readonly writes: readonly Acknowledged[];
};

/** A head that the server itself reported. */
export type SeenHead = { readonly index: number; readonly time: number };

export type Recording = {
  readonly about: string;
  readonly trace: Trace;
  readonly configFile: string;
  /** The folder that the configuration names, and that images replace. */
  readonly dataFolder: string;
  /** When init was acknowledged: before it an image may be empty. */
  readonly initialized: number;
  readonly own: Identity;
  /** The identity of the primary that the recorded server came to follow. */
  readonly followed: Identity | undefined;
  readonly roles: readonly RoleChange[];
  /** Heads of the followed history, oldest first. */
  readonly heads: readonly SeenHead[];
  /** Merkle roots of the primary by index, as its status shows them. */
  readonly roots: ReadonlyMap<number, string>;
  /** When the run is a rejoin: the Merkle root before it, and the WAL index that the new primary had by then. */
  readonly rejoin?: { readonly formerRoot: string; readonly firstIndex: number };
  /** The head row that a release left, when the run only converts its folder. */
  readonly converted?: HeadDocument | undefined;
};
