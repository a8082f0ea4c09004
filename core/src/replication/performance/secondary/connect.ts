/**
 * Connects a performance secondary to its primary, and runs the handshake. The secondary refuses a primary that is older than one
 * it already knows. It compares the epoch of the performance replication set first, and then the WAL epoch, which a DR failover
 * of the primary increases.
 */

import type { Signal } from '../../../base/env.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { readSealConfig } from '../../../storage/seal/seal-config.ts';
import { dialStaggered, RefusedByPrimary, type Welcomed } from '../../link/dial.ts';
import { loadPair } from '../../link/enroll/credentials.ts';
import { expectFrame } from '../../link/frames/channel.ts';
import { PERFORMANCE_ALPN } from '../../link/network.ts';
import type { PrimaryLink } from '../../link/primary-link.ts';
import { ABILITIES, unsupportedPeerText } from '../../link/program.ts';
import { mayBecomeStrict } from '../../skeleton/own-seal.ts';
import type { PerformanceDeps } from '../deps.ts';
import { epochProofOf } from '../fencing/claim.ts';
import { followedEpoch, loadNewerPrimary, promotedText } from '../fencing/newer-primary.ts';
import {
  CODEC,
  type EpochReport,
  type Frame,
  type Hello,
  type Refuse,
  type Welcome,
} from '../protocol/frames.ts';
import { greetingOf } from '../protocol/greeting.ts';
import { compareEpochs, loadProgress, NO_EPOCH, type SecondaryProgress, type SetEpoch } from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';

/** This cluster's IDs in the replication set, and the address and credentials (`link`) for dialling its primary. */
export type Member = { readonly setId: string; readonly memberId: string; readonly link: PrimaryLink };
export type Connected = Welcomed<Frame, Welcome>;

/** The position that a secondary has reached, or a newer epoch that it has learned of. It follows nothing older. */
export type FollowedPosition = {
  readonly epoch: SetEpoch;
  readonly position: SecondaryProgress['position'];
  /** The epoch of its own WAL. */
  readonly walEpoch: SetEpoch;
};

export const NOTHING_FOLLOWED: FollowedPosition = {
  epoch: NO_EPOCH,
  position: undefined,
  walEpoch: NO_EPOCH,
};

/** The cluster at the other end was demoted or fenced. */
export class PrimaryStopped extends RefusedByPrimary {
  readonly report: EpochReport;
  /** `own` is the epoch in which this cluster knew it as the primary. */
  constructor(report: EpochReport, own: SetEpoch) {
    const isReplaced = compareEpochs(report.claim.epoch, own) > 0 && own.counter > 0;
    super(
      isReplaced ? `it is a former primary: ${promotedText(report.claim)}` : PERFORMANCE_TEXT.primaryStopped,
      true,
    );
    this.report = report;
  }
}

/** Reads the newest epoch and position that this secondary has reached or learned of. */
export function followedIn(barrier: BarrierControl): Promise<FollowedPosition> {
  return barrier.read(async (tx) => {
    const walEpoch = barrier.ledger.head().epoch;
    const newer = await loadNewerPrimary(tx);
    const { position, staging } = await loadProgress(tx);
    const known = newer
      ? { epoch: newer.epoch, position: undefined }
      : { epoch: await followedEpoch(tx), position };
    const isAhead =
      staging !== undefined &&
      (compareEpochs(staging.epoch, known.epoch) ||
        compareEpochs(staging.position.epoch, known.position?.epoch ?? NO_EPOCH)) > 0;
    return { ...(isAhead ? staging : known), walEpoch };
  });
}

/** Connects to the primary and runs the handshake. Throws as `dial` does. */
export function connect(
  deps: PerformanceDeps,
  member: Member,
  followed: FollowedPosition,
  signal: Signal,
  options: {
    readonly wantsRootKey?: boolean;
    readonly addresses?: readonly string[];
    /** Called when the primary that this cluster followed has revoked it. */
    readonly revoked?: () => void;
  } = {},
): Promise<Connected> {
  const { link } = member;
  const hello = (): Hello => ({
    kind: 'hello',
    ...greetingOf(deps, member, followed.epoch),
    secondaryId: link.secondaryId,
    packageKey: loadPair(link.packageKey).publicKey,
    wantsRootKey: options.wantsRootKey === true,
    features: ABILITIES.features,
    walEpoch: followed.walEpoch,
    instanceId: deps.identity(member.setId).instanceId,
    proof: epochProofOf(deps.barrier, member.setId, followed.epoch),
    isRevoked: link.isRevoked === true,
    interleaves: true,
  });
  const welcomeIn = async (answer: Frame | undefined): Promise<Welcome> => {
    if (answer?.kind === 'refuse' && isRevocation(answer, followed)) options.revoked?.();
    if (answer?.kind === 'refuse') throw new RefusedByPrimary(answer.reason, answer.isFinal);
    if (answer?.kind === 'epoch-report') throw new PrimaryStopped(answer, followed.epoch);
    const welcome = expectFrame(answer, 'welcome');
    if (!welcome.measures) throw new RefusedByPrimary(unsupportedPeerText('primary', welcome.software), true);
    if (isFormerPrimary(welcome, followed)) throw new RefusedByPrimary(PERFORMANCE_TEXT.staleEpoch, false);
    // `fetchRootKey` has its own refusal, which is final.
    if (welcome.strict && !options.wantsRootKey && !(await mayTakeStrictShares(deps)))
      throw new RefusedByPrimary(PERFORMANCE_TEXT.strictShares, false);
    return welcome;
  };
  const protocol = { alpn: PERFORMANCE_ALPN, codec: CODEC, hello, welcomeIn };
  return dialStaggered(deps.env, deps.network, link, protocol, signal, options.addresses);
}

/**
 * Whether this cluster may follow a primary with strict recovery keys, which cannot decrypt the data. Such keys can come back
 * when a failover loses the seal migration that replaced them. If this cluster or one of its DR secondaries has a Shamir seal,
 * nothing could then unseal it.
 */
async function mayTakeStrictShares({ barrier, seal, dr }: PerformanceDeps): Promise<boolean> {
  if ((await readSealConfig(barrier.ledger))?.strict) return true;
  const withAutoSeal = dr.secondaries().filter(({ hasAutoSeal }) => hasAutoSeal);
  const members = await dr.members();
  return (
    mayBecomeStrict(seal) &&
    members.every(({ clusterId }) => withAutoSeal.some((one) => one.clusterId === clusterId))
  );
}

/** Whether the peer is a replaced DR primary. Within one set epoch, the WAL epochs distinguish it from its successor. */
function isFormerPrimary({ epoch, head }: Welcome, followed: FollowedPosition): boolean {
  const order = compareEpochs(epoch, followed.epoch);
  return order === 0 ? compareEpochs(head.epoch, followed.position?.epoch ?? NO_EPOCH) < 0 : order < 0;
}

/** Whether the refusal is a revocation. A primary with another history may never have known this secondary. */
function isRevocation({ unknownAt }: Refuse, { position }: FollowedPosition): boolean {
  return (
    position !== undefined && unknownAt?.epoch.id === position.epoch.id && unknownAt.index >= position.index
  );
}
