/** The first frame of a connection: who connects, why, and the position of its data. */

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

/**
 *   follow    a secondary that wants records
 *   bootstrap a cluster that is about to become a secondary and requests the root key
 *   announce  a promoted cluster that announces its epoch to its former primary (R8)
 */
export type Purpose = 'follow' | 'bootstrap' | 'announce';
const PURPOSES: readonly Purpose[] = ['follow', 'bootstrap', 'announce'];

export type Hello = {
  readonly kind: 'hello';
  /** The newest protocol version of the sender. */
  readonly version: number;
  /** Build of the program, for status and readiness. */
  readonly software: string;
  readonly purpose: Purpose;
  readonly setId: string;
  readonly clusterId: string;
  /** Random per start of the process: two clones of one cluster differ in it. */
  readonly instanceId: string;
  readonly secondaryId: string;
  readonly epochs: readonly Epoch[];
  readonly head: Head;
  /** ms since 1970. */
  readonly time: number;
  readonly apiAddress: string;
  readonly clusterAddresses: readonly string[];
  /** See `lineage-proof.ts`. Absent while the sender has no keyring. */
  readonly proof?: Bytes;
  /** Absent from an earlier release. */
  readonly clusterName?: string;
  readonly abilities?: Abilities;
};

export function writeHello(to: FrameWriter, frame: Hello): void {
  to.number(frame.version)
    .text(frame.software)
    .number(PURPOSES.indexOf(frame.purpose))
    .text(frame.setId)
    .text(frame.clusterId)
    .text(frame.instanceId)
    .text(frame.secondaryId)
    .list(frame.epochs, (epoch) => writeEpoch(to, epoch));
  writeHead(to, frame.head);
  to.number(frame.time)
    .text(frame.apiAddress)
    .list(frame.clusterAddresses, (address) => to.text(address));
  writeProof(to, frame.proof);
  writeName(to, frame.clusterName);
  writeAbilities(to, frame.abilities);
}

export function readHello(from: FrameReader): Hello {
  const version = from.number();
  const software = from.text();
  const purpose = PURPOSES[from.number()];
  if (purpose === undefined) throw new MalformedFrame('unknown purpose');
  return {
    kind: 'hello',
    version,
    software,
    purpose,
    setId: from.text(),
    clusterId: from.text(),
    instanceId: from.text(),
    secondaryId: from.text(),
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
