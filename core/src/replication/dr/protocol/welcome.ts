/** The primary's responses to a hello: a welcome, or a refusal with its reason. */

import type { Bytes } from '../../../base/bytes.ts';
import { EPOCHS_MAX, SECONDARY_ADDRESSES_MAX } from '../../../base/limits.ts';
import type { Epoch, Head } from '../../../storage/ledger/ledger.ts';
import { readAbilities, writeAbilities } from '../../link/frames/abilities.ts';
import {
  type FrameReader,
  type FrameWriter,
  MalformedFrame,
  readEpoch,
  readHead,
  readName,
  readProof,
  writeEpoch,
  writeHead,
  writeName,
  writeProof,
} from '../../link/frames/wire.ts';
import type { Abilities } from '../../link/program.ts';
import { readSuccessor, type SaidSuccessor, writeSuccessor } from './successor.ts';

export type Welcome = {
  readonly kind: 'welcome';
  /** The protocol version that both sides use from here on. */
  readonly version: number;
  readonly software: string;
  readonly clusterId: string;
  readonly epochs: readonly Epoch[];
  readonly head: Head;
  readonly time: number;
  readonly apiAddress: string;
  readonly clusterAddresses: readonly string[];
  /** See `lineage-proof.ts`. */
  readonly proof?: Bytes;
  /** Absent from an earlier release. */
  readonly clusterName?: string;
  readonly abilities?: Abilities;
};

export function writeWelcome(to: FrameWriter, frame: Welcome): void {
  to.number(frame.version)
    .text(frame.software)
    .text(frame.clusterId)
    .list(frame.epochs, (epoch) => writeEpoch(to, epoch));
  writeHead(to, frame.head);
  to.number(frame.time)
    .text(frame.apiAddress)
    .list(frame.clusterAddresses, (address) => to.text(address));
  writeProof(to, frame.proof);
  writeName(to, frame.clusterName);
  writeAbilities(to, frame.abilities);
}

export function readWelcome(from: FrameReader): Welcome {
  return {
    kind: 'welcome',
    version: from.number(),
    software: from.text(),
    clusterId: from.text(),
    epochs: from.list(EPOCHS_MAX, () => readEpoch(from)),
    head: readHead(from),
    time: from.number(),
    apiAddress: from.text(),
    clusterAddresses: from.list(SECONDARY_ADDRESSES_MAX, () => from.text()),
    ...readProof(from),
    ...readName(from),
    ...readAbilities(from),
  };
}

/**
 *   revoked    the certificate is of this set, but no secondary holds it (any more)
 *   expired    the activation token was not used in time
 *   used       another cluster has already used the activation token
 *   identity   the certificate belongs to another secondary id
 *   set        another replication set
 *   version    no common protocol version, or a release older than the primary's format
 *   fenced     the receiver is no longer the primary of its set
 *   busy       may pass: too many connections, another process of this secondary is connected, or an entry is damaged
 *   unproven   a lineage proof is required and missing
 */
export type RefuseCode =
  | 'revoked'
  | 'expired'
  | 'used'
  | 'identity'
  | 'set'
  | 'version'
  | 'fenced'
  | 'busy'
  | 'unproven';
const CODES: readonly RefuseCode[] = [
  'revoked',
  'expired',
  'used',
  'identity',
  'set',
  'version',
  'fenced',
  'busy',
  'unproven',
];

export type Refuse = {
  readonly kind: 'refuse';
  readonly code: RefuseCode;
  readonly text: string;
  /** The successor of a fenced primary, if it knows one. Absent from an earlier release. */
  readonly successor?: SaidSuccessor;
};

export function writeRefuse(to: FrameWriter, frame: Refuse): void {
  to.number(CODES.indexOf(frame.code)).text(frame.text);
  writeSuccessor(to, frame.successor);
}

export function readRefuse(from: FrameReader): Refuse {
  const code = CODES[from.number()];
  if (code === undefined) throw new MalformedFrame('unknown refusal');
  return { kind: 'refuse', code, text: from.text(), ...readSuccessor(from) };
}
