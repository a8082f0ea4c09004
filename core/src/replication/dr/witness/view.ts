/**
 * The operations layer's view of automatic failover. The designated secondary is the one that may promote itself, and the record
 * is the replication set's entry at the witness. Times are Unix time in ms, on this node's clock.
 */
import type { FailoverSettings } from './settings.ts';

export type WitnessView = {
  readonly type: string;
  readonly location: string;
  /** `unknown` before the first call. `missing` and `invalid` are about the record of this replication set. */
  readonly state: 'unknown' | 'ok' | 'unreachable' | 'missing' | 'invalid';
  readonly error: string | undefined;
  readonly lastContact: number | undefined;
  /** The cluster IDs of the primary that renewed last, and of the cluster that has claimed its role. */
  readonly holder: string | undefined;
  readonly claim: string | undefined;
  readonly epoch: number | undefined;
};

export type FailoverView = {
  readonly settings: FailoverSettings;
  /** The designated secondary is known to be eligible. In observe mode it only records what it would do. */
  readonly armed: boolean;
  /** Empty when armed. */
  readonly reason: string;
  readonly cooldownUntil: number | undefined;
  /** This cluster is the designated secondary. */
  readonly isDesignated: boolean;
  /** Undefined without a `witness` block. */
  readonly witness: WitnessView | undefined;
  /** On a primary: why the designated secondary cannot use the witness. The pair stays armed meanwhile. */
  readonly secondaryWitnessError: string | undefined;
};

/** A secondary's claim to the primary role, which the witness has accepted. `promote` must be given this very object. */
export type Claim = {
  /** When this secondary last renewed the primary's write lease, which marks the start of the outage. */
  readonly lastGrant: number;
  readonly claimed: number;
  readonly delayMs: number;
  readonly maxLossMs: number;
  /** The primary had requested the takeover. */
  readonly isUnfit?: true;
};

/** The primary was silent for `delay`. Without an `obstacle` this cluster would have promoted itself. */
export type Outage = { readonly lastGrant: number; readonly obstacle?: string | undefined };
