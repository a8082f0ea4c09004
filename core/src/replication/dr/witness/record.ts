/**
 * The record of a replication set in the witness (docs/formats/witness.md), and who may write over it. The primary (the holder)
 * renews its write lease by rewriting the record, and a secondary adds a claim to it before a promotion. The designated secondary
 * is the one that may promote itself automatically. The numbered rules are in ../DESIGN.md. Pure.
 *
 * The record has a MAC under a key that only the replication set has. So whoever controls the witness can stop renewals and
 * replay old records, but can neither fence a primary with an epoch of their own nor change its settings.
 */
import { type Bytes, equalConstantTime, toHex, utf8 } from '../../../base/bytes.ts';
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import type { FailoverSettings } from './settings.ts';

const LABEL = 'holdfast witness v1';

/** The WAL index that the designated secondary needs for a takeover. `open` allows no takeover at any index. */
export type RequiredPosition = number | 'open';

export type WitnessRecord = {
  readonly setId: string;
  /** Changes with each write by an operator. Two sites that read the same ID use the same witness. */
  readonly id: string;
  readonly epoch: Epoch;
  /** Cluster ID of the primary that renewed last. */
  readonly holder: string;
  /**
   * Cluster IDs of the holder's secondaries. Without a renewal here, the holder keeps its write lease only while all of them
   * grant it.
   */
  readonly secondaries: readonly string[];
  /** Grows with each active node that renews. */
  readonly term: number;
  /** The settings of the last renewal, which lasts no longer than their `ttlMs`. */
  readonly settings: FailoverSettings;
  /** When the holder wrote this, by its own clock, Unix time in ms. Absent if it runs 0.5.0 or earlier. */
  readonly time?: number;
  /** Absent if a primary of 0.3.0 wrote the record. */
  readonly required?: RequiredPosition;
  /**
   * The holder cannot serve clients properly and asks for a takeover. It renews only to serve what it still can, until the
   * designated secondary claims.
   */
  readonly unfit?: true | undefined;
  /**
   * This write gave the holder no lease, because its lease had lapsed (rule 9). So it does not restart the failover delay of the
   * designated secondary.
   */
  readonly probation?: true | undefined;
  /**
   * The clusters that are about to be promoted, at most one claim for each. The last one counts, and withdrawing it uncovers the
   * one before.
   */
  readonly claims: readonly { readonly clusterId: string; readonly attempt: string }[];
  /** A node of the holder wrote this just before its seal. The next renewal drops it. */
  readonly sealing?: true;
  /** MACs of `epoch` under the rotated root keys, in hex (`link/rotation.ts`). */
  readonly keyProofs?: readonly string[] | undefined;
  /** The same for `claims` and `settings`. */
  readonly claimProofs?: readonly string[] | undefined;
  /** Changes with each write, so that no value and no ETag repeats. */
  readonly nonce: string;
};

type Mac = (message: Bytes) => Bytes;

export type RenewingPrimary = {
  readonly clusterId: string;
  readonly epochs: readonly Epoch[];
  /** Undefined until this node has renewed. */
  readonly term: number | undefined;
  /** The head of its WAL. Undefined while it may write anyway: its secondaries follow it, or an operator has decided. */
  readonly headIndex: number | undefined;
};

/**
 * Whether a primary may renew the record, or why not:
 *
 *   superseded  another cluster was promoted after this one, or concurrently
 *   claimed     another cluster may be about to serve
 *   forked      the holder has a lower epoch, but one that this cluster did not succeed
 *   deposed     a later active node, or a clone of this cluster, has renewed
 *   rolledBack  this cluster lacks a WAL entry that it has required of its secondary
 */
export type RenewalStatus = 'renewable' | 'superseded' | 'claimed' | 'forked' | 'deposed' | 'rolledBack';

export function encodeRecord(record: WitnessRecord, mac: Mac): string {
  return signed(JSON.stringify(record), mac);
}

/** Decodes and verifies a record. Undefined unless a cluster of this replication set wrote `value`. */
export function decodeRecord(value: string, setId: string, mac: Mac): WitnessRecord | undefined {
  const [, json = ''] = value.split('\n');
  if (!equalConstantTime(utf8(signed(json, mac)), utf8(value))) return undefined;
  const record: WitnessRecord = JSON.parse(json);
  return record.setId === setId ? record : undefined;
}

/** Rule 1: a primary never renews over a claim, a higher epoch, a higher term or a position beyond its head. */
export function renewalStatusOf(
  record: WitnessRecord,
  { clusterId, epochs, term, headIndex }: RenewingPrimary,
): RenewalStatus {
  const isInHistory = epochs.some(({ id }) => id === record.epoch.id);
  if (!isInHistory && record.epoch.counter >= (epochs.at(-1)?.counter ?? 0)) return 'superseded';
  const claim = record.claims.at(-1);
  if (claim !== undefined && claim.clusterId !== clusterId) return 'claimed';
  if (!isInHistory && claim === undefined) return 'forked';
  // A former primary counts its own terms, in a witness that was restored from a backup.
  if (record.holder !== clusterId) return 'renewable';
  if (term !== undefined && record.term > term) return 'deposed';
  const { required } = record;
  return typeof required === 'number' && required > (headIndex ?? required) ? 'rolledBack' : 'renewable';
}

/** Returns the WAL index that a takeover requires, or `open` if the record allows none. */
export function requiredPositionOf({ required = 'open', sealing }: WitnessRecord): RequiredPosition {
  return sealing ? 'open' : required;
}

export function withClaim(record: WitnessRecord, clusterId: string, attempt: string): WitnessRecord {
  return { ...record, claims: [...withoutClaim(record, clusterId).claims, { clusterId, attempt }] };
}

export function withoutClaim(record: WitnessRecord, clusterId: string): WitnessRecord {
  return { ...record, claims: record.claims.filter((claim) => claim.clusterId !== clusterId) };
}

function signed(json: string, mac: Mac): string {
  const message = `${LABEL}\n${json}\n`;
  return message + toHex(mac(utf8(message)));
}
