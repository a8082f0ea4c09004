/**
 * Fences the shared data when a peer reports a newer epoch. The report is a *claim*: an epoch with a MAC that only a cluster of
 * the replication set can compute.
 *
 * Invariant: the commit that stores a newer epoch on a primary also makes its shared data read-only, and comes before any
 * response. The cluster is then stored as a secondary without a primary, so all its local work continues.
 */
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { certificatesIn } from '../../link/enroll/certificates.ts';
import { holdsPin, isExpired } from '../../link/enroll/registry.ts';
import { keyProofsOf, rotationOf } from '../../link/rotation.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { Announce, EpochReport, Hello } from '../protocol/frames.ts';
import { greetingOf } from '../protocol/greeting.ts';
import {
  compareEpochs,
  FORMER_SECONDARIES,
  loadProgress,
  loadRole,
  SECONDARIES,
  storeProgress,
  storeRole,
} from '../rows.ts';
import { type EpochClaim, epochProofOf, hasEpochProof, UNNAMED } from './claim.ts';
import {
  followedEpoch,
  loadNewerPrimary,
  type NewerPrimary,
  promotedText,
  storeNewerPrimary,
} from './newer-primary.ts';
import { loadPromotion } from './promotion.ts';

/** Whether this cluster is stored as the primary, and the newest epoch that it knows. */
export type FencingState = { readonly isPrimary: boolean; readonly report: EpochReport };

export class SharedDataFencer {
  readonly #deps: PerformanceDeps;
  #newer: NewerPrimary | undefined;

  constructor(deps: PerformanceDeps) {
    this.#deps = deps;
  }

  /** The newer primary, as last loaded or learned. */
  get newer(): NewerPrimary | undefined {
    return this.#newer;
  }

  async load(): Promise<void> {
    this.#newer = await this.#deps.barrier.read(loadNewerPrimary);
  }

  /** Handles the first frame of a peer that has dialled this cluster. `pin` is the public key fingerprint of its certificate. */
  async onPeerFrame(peer: Hello | Announce, pin: string): Promise<FencingState> {
    const { barrier, env } = this.#deps;
    const claim =
      peer.kind === 'announce' ? peer.claim : { epoch: peer.epoch, proof: peer.proof, ...UNNAMED };
    await barrier.transact(async (tx) => {
      if (await isEnrolled(tx, peer.secondaryId, pin, env.clock.now(), rotationOf(barrier)))
        await this.#learn(tx, claim);
    });
    return this.fencingState();
  }

  /** Handles the epoch that a dialled peer reports. If it is authentic and newer, it is stored, and a primary is fenced. */
  async learn(claim: EpochClaim): Promise<FencingState> {
    await this.#deps.barrier.transact((tx) => this.#learn(tx, claim));
    return this.fencingState();
  }

  /** The stored role, and the newest epoch that this cluster knows of. */
  fencingState(): Promise<FencingState> {
    const { barrier } = this.#deps;
    return barrier.read(async (tx) => {
      const role = await loadRole(tx);
      const member = role.mode === 'disabled' ? { setId: '', memberId: '' } : role;
      const own = greetingOf(this.#deps, member, await followedEpoch(tx));
      const isOwn = role.mode === 'primary' || (role.mode === 'secondary' && role.former !== undefined);
      const { epoch, memberId, clusterName, apiAddress } =
        (await loadNewerPrimary(tx)) ?? (isOwn ? own : { epoch: own.epoch, ...UNNAMED });
      const claim = {
        epoch,
        memberId,
        clusterName,
        apiAddress,
        proof: epochProofOf(barrier, member.setId, epoch),
      };
      const { stoppedAt } = await loadProgress(tx);
      return {
        isPrimary: role.mode === 'primary',
        report: { kind: 'epoch-report', claim, stoppedAt, keyProofs: keyProofsOf(barrier, claim.proof) },
      };
    });
  }

  async #learn(tx: Tx, claim: EpochClaim): Promise<void> {
    const { barrier, env } = this.#deps;
    const role = await loadRole(tx);
    if (role.mode !== 'primary' && role.mode !== 'secondary') return;
    const known = await loadNewerPrimary(tx);
    const order = compareEpochs(claim.epoch, known?.epoch ?? (await followedEpoch(tx)));
    const addsName = order === 0 && known?.clusterName === '' && claim.clusterName !== '';
    if ((order <= 0 && !addsName) || !hasEpochProof(barrier, role.setId, claim)) return;
    const { epoch, memberId, clusterName, apiAddress } = claim;
    const newer = { epoch, memberId, clusterName, apiAddress, time: Math.floor(env.clock.now()) };
    storeNewerPrimary(tx, newer);
    await stopWriting(barrier, tx);
    tx.afterCommit(() => {
      this.#newer = newer;
      const message =
        role.mode === 'primary'
          ? 'this performance primary is fenced, and accepts no more shared writes'
          : 'the performance replication set has a newer primary';
      env.log.named('replication').write('warn', message, { reason: promotedText(newer) });
    });
  }
}

/**
 * Demotes the stored primary role within `tx`: the shared data becomes read-only, and its secondaries become former secondaries.
 * It does nothing in any other role.
 */
export async function stopWriting(barrier: BarrierControl, tx: Tx): Promise<void> {
  const role = await loadRole(tx);
  if (role.mode !== 'primary') return;
  const { setId, memberId } = role;
  const formerly = (await loadPromotion(tx))?.hasRejoined ? undefined : role.formerly;
  barrier.followSet(tx);
  storeRole(tx, {
    mode: 'secondary',
    setId,
    memberId,
    link: undefined,
    former: certificatesIn(role),
    formerly,
  });
  storeProgress(tx, undefined);
  for (const secondary of await SECONDARIES.list(tx)) {
    FORMER_SECONDARIES.save(tx, secondary);
    await SECONDARIES.remove(tx, secondary.id);
  }
}

async function isEnrolled(
  tx: ReadTx,
  id: string,
  pin: string,
  now: number,
  rotation: string | undefined,
): Promise<boolean> {
  const rows = [await SECONDARIES.find(tx, id), await FORMER_SECONDARIES.find(tx, id)];
  return rows.some((row) => row !== undefined && holdsPin(row, pin) && !isExpired(row, now, rotation));
}
