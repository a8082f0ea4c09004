/**
 * Heartbeats. The secondary pings and the primary responds at once. So neither direction is ever idle, the primary's head,
 * Merkle root and time arrive at least every second (R5, R29), and both sides know the round trip and the clock skew.
 */

import { SECONDARY_ADDRESSES_MAX } from '../../../base/limits.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import type { KeyProof } from '../../../storage/seal/key-proofs.ts';
import { readNames, writeNames } from '../../link/frames/abilities.ts';
import {
  type FrameReader,
  type FrameWriter,
  MalformedFrame,
  readHead,
  writeHead,
} from '../../link/frames/wire.ts';
import { readVerified, readVerifyRequest, type Verified, writeVerified } from '../../sync/verification.ts';
import { WRITE_LEASE_MS_MAX } from '../safety/settings.ts';
import { readSealReport, type SealReport, writeSealReport } from './seal-report.ts';
import { readSuccessor, type SaidSuccessor, writeSuccessor } from './successor.ts';

export type Ping = {
  readonly kind: 'ping';
  readonly sequence: number;
  readonly time: number;
  /** What the secondary has applied, and the root over it. */
  readonly head: Head;
  /** Whether its data is partially synced. */
  readonly syncing: boolean;
  readonly clockSkewMs: number;
  readonly roundTripMs: number;
  /** How long ago, by the primary's clock, the state that the secondary holds was current. */
  readonly canaryAgeMs: number;
  /** Records of the stranded sets it keeps. */
  readonly strandedRecords: number;
  readonly apiAddress: string;
  readonly clusterAddresses: readonly string[];
  readonly seal?: SealReport | undefined;
  /** Features that its active node supports and one of its standby nodes does not. */
  readonly nodesLack?: readonly string[] | undefined;
  /** Its data came by a file copy, and is not yet verified. */
  readonly unverified?: boolean;
  readonly verifyRequest?: number | undefined;
};

export type Pong = {
  readonly kind: 'pong';
  readonly sequence: number;
  readonly time: number;
  readonly head: Head;
  readonly apiAddress: string;
  readonly clusterAddresses: readonly string[];
  /** `host:port` at which the other secondaries listen once they are promoted. Absent from an earlier release. */
  readonly successorsAt?: readonly string[];
  /** The sender is fenced, and knows its successor. */
  readonly successor?: SaidSuccessor;
  /** The sender requests a write lease of this length, ms. */
  readonly leaseMs?: number;
  /** The last quorum of key holders that the sender knows of. Absent from an earlier release. */
  readonly keyProof?: KeyProof | undefined;
  readonly verified?: Verified | undefined;
  readonly seal?: SealReport | undefined;
};

/** The secondary grants the write lease that the pong with this sequence number requested. */
export type Grant = { readonly kind: 'grant'; readonly sequence: number };

/** The most addresses of other secondaries in a pong. */
export const SIBLING_ADDRESSES_MAX = 32;

export function writePing(to: FrameWriter, frame: Ping): void {
  to.number(frame.sequence).number(frame.time);
  writeHead(to, frame.head);
  to.flag(frame.syncing)
    .signed(frame.clockSkewMs)
    .number(Math.trunc(frame.roundTripMs))
    .signed(frame.canaryAgeMs)
    .number(frame.strandedRecords)
    .text(frame.apiAddress)
    .list(frame.clusterAddresses, (address) => to.text(address));
  writeSealReport(to, frame.seal);
  writeNames(to, frame.nodesLack ?? []).flag(frame.unverified === true);
  to.number(frame.verifyRequest ?? 0);
}

export function readPing(from: FrameReader): Ping {
  return {
    kind: 'ping',
    sequence: from.number(),
    time: from.number(),
    head: readHead(from),
    syncing: from.flag(),
    clockSkewMs: from.signed(),
    roundTripMs: from.number(),
    canaryAgeMs: from.signed(),
    strandedRecords: from.number(),
    apiAddress: from.text(),
    clusterAddresses: from.list(SECONDARY_ADDRESSES_MAX, () => from.text()),
    ...readSealReport(from),
    ...readNodesLack(from),
    ...(from.more && from.flag() && { unverified: true }),
    ...readVerifyRequest(from),
  };
}

export function writePong(to: FrameWriter, frame: Pong): void {
  to.number(frame.sequence).number(frame.time);
  writeHead(to, frame.head);
  to.text(frame.apiAddress)
    .list(frame.clusterAddresses, (address) => to.text(address))
    .list(frame.successorsAt ?? [], (address) => to.text(address));
  writeSuccessor(to, frame.successor);
  to.number(frame.leaseMs ?? 0);
  to.text(frame.keyProof?.nonce ?? '').number(frame.keyProof?.time ?? 0);
  writeSealReport(to, frame.seal);
  writeVerified(to, frame.verified);
}

export function readPong(from: FrameReader): Pong {
  return {
    kind: 'pong',
    sequence: from.number(),
    time: from.number(),
    head: readHead(from),
    apiAddress: from.text(),
    clusterAddresses: from.list(SECONDARY_ADDRESSES_MAX, () => from.text()),
    ...(from.more && { successorsAt: from.list(SIBLING_ADDRESSES_MAX, () => from.text()) }),
    ...readSuccessor(from),
    ...readLease(from),
    ...readKeyProof(from),
    ...readSealReport(from),
    ...readVerified(from),
  };
}

export function writeGrant(to: FrameWriter, frame: Grant): void {
  to.number(frame.sequence);
}

export function readGrant(from: FrameReader): Grant {
  return { kind: 'grant', sequence: from.number() };
}

function readNodesLack(from: FrameReader): Pick<Ping, 'nodesLack'> {
  const nodesLack = from.more ? readNames(from) : [];
  return nodesLack.length === 0 ? {} : { nodesLack };
}

function readLease(from: FrameReader): { readonly leaseMs?: number } {
  const leaseMs = from.more ? from.number() : 0;
  if (leaseMs > WRITE_LEASE_MS_MAX) throw new MalformedFrame('write lease too long');
  return leaseMs === 0 ? {} : { leaseMs };
}

function readKeyProof(from: FrameReader): { readonly keyProof?: KeyProof } {
  const keyProof = from.more ? { nonce: from.text(), time: from.number() } : undefined;
  return keyProof?.nonce ? { keyProof } : {};
}
