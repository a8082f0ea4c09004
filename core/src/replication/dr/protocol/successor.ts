/** The field in which a fenced primary names its successor. Frames of an earlier release end before it. */
import { SECONDARY_ADDRESSES_MAX } from '../../../base/limits.ts';
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import {
  type FrameReader,
  type FrameWriter,
  readEpoch,
  readName,
  writeEpoch,
  writeName,
} from '../../link/frames/wire.ts';
import type { Peer } from '../rows.ts';

export type SaidSuccessor = { readonly epoch: Epoch; readonly peer: Peer };

export function writeSuccessor(to: FrameWriter, successor: SaidSuccessor | undefined): void {
  to.flag(successor !== undefined);
  if (successor === undefined) return;
  const { epoch, peer } = successor;
  writeEpoch(to, epoch);
  to.text(peer.clusterId)
    .text(peer.apiAddress)
    .list(peer.clusterAddresses.slice(0, SECONDARY_ADDRESSES_MAX), (address) => to.text(address));
  writeName(to, peer.clusterName);
}

export function readSuccessor(from: FrameReader): { readonly successor?: SaidSuccessor } {
  if (!from.more || !from.flag()) return {};
  const epoch = readEpoch(from);
  const peer = {
    clusterId: from.text(),
    apiAddress: from.text(),
    clusterAddresses: from.list(SECONDARY_ADDRESSES_MAX, () => from.text()),
    ...readName(from),
  };
  return { successor: { epoch, peer } };
}
