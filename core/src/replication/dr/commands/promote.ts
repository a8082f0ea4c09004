/**
 * The `promote` command: the only way from secondary to primary (R12). An operator runs it, or an automatic failover does after
 * it has won a claim, its bid at the witness to become primary. `contact` is this secondary's last knowledge of its primary, and
 * `contact.sealed` means that the primary was demoted and has announced its last WAL entry. For automatic failover the two
 * clusters have exchanged credentials beforehand (the `agreement`), and the new primary inherits the other secondaries of the old
 * one.
 */

import { assert } from '../../../base/assert.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Response } from '../../../model/logical/request.ts';
import { assumeRenewals } from '../../../model/tokens/assumed-renewal.ts';
import { beginGrace } from '../../../model/tokens/grace.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Epoch, Head } from '../../../storage/ledger/ledger.ts';
import { type Certificates, createCertificates } from '../../link/enroll/certificates.ts';
import { accepted, checkClusterAddr } from '../../skeleton/commands.ts';
import { hasRetiredRootKey, LOST_ROTATION_WARNING } from '../../skeleton/root-key/lost-rotation.ts';
import { deleteAll } from '../../skeleton/rows.ts';
import { WARNING } from '../../skeleton/texts.ts';
import { recordAdoptionAtPromotion } from '../adopted-damage.ts';
import { COPY_TEXT, noteOfCopy } from '../copy-state.ts';
import type { Dr } from '../dr.ts';
import { refusalDetailOf } from '../facts/detail.ts';
import { lastCheck } from '../facts/last-check.ts';
import { lossText, promotionOutlook } from '../facts/outlook.ts';
import { clusterLabel, servingClusterOf, servingFacts } from '../facts/serving.ts';
import { fencedText } from '../fencing/fence.ts';
import { type KnownSecondary, SECONDARIES_PREFIX, saveSecondary } from '../known-secondaries.ts';
import type { SetRole } from '../plan.ts';
import { noteCutOver, noteSwitchover } from '../restores.ts';
import { mustAllow } from '../role.ts';
import { inheritanceOf } from '../roster.ts';
import {
  CONTACT_KEY,
  type Contact,
  fenceIn,
  knownLost,
  OPERATION_TOKEN_KEY,
  PROMOTION_KEY,
  type PrimaryRow,
  type Promotion,
  primaryToNotify,
} from '../rows.ts';
import { SAFETY_TEXT } from '../safety/texts.ts';
import { sourceEndOf } from '../source/end.ts';
import { isUnsealed } from '../source/follower.ts';
import { stepsAfterStandby } from '../source/texts.ts';
import { AGREEMENT_KEYS, agreementAtPromotion } from '../switchover-agreement.ts';
import { TEXT } from '../texts.ts';
import type { PromotionRequest, WitnessedPromotion } from '../witness/promotion.ts';
import { WITNESS_TEXT } from '../witness/texts.ts';
import { primaryRow } from './enable-primary.ts';
import { endSync } from './end-sync.ts';
import { mustEnforceRestrictions, mustHaveStoppedSource } from './source.ts';

/** The result of the caller's checks before a promotion. */
export type Preflight = {
  /** Warnings to return in the response. */
  readonly warnings: readonly string[];
  /** Writes the caller's journal into the WAL entry that opens the epoch. */
  record(tx: Tx, promotion: Promotion, contact: Contact | undefined): Promise<void>;
};

export type PromoteOptions = Pick<PromotionRequest, 'claim' | 'withoutWitness'> & {
  readonly primaryClusterAddr: string;
  readonly force: boolean;
  /** In a switchover: the final head of the demoted primary. */
  readonly lastHead?: Head | undefined;
  /** The caller's own checks. They run under the command lock before anything changes, and may refuse. */
  preflight(): Promise<Preflight>;
};

/** The promotion's inputs, which are prepared before the secondary stops. */
type Prepared = PromoteOptions & {
  readonly certificates: Certificates;
  /** After a switchover or an automatic failover: the former primary, enrolled as a secondary. */
  readonly enrolled: KnownSecondary | undefined;
  readonly isPartialSync: boolean;
  /** A warm standby is promoted while its source serves, and so becomes a copy. */
  readonly isBesideSource: boolean;
  readonly witnessed: WitnessedPromotion;
  readonly record: Preflight['record'];
};

/** Promotes this secondary, once the old primary's write lease has ended. The response warns of every write that may be lost. */
export function promote(dr: Dr, options: PromoteOptions): Promise<Response> {
  const { state, grantor, deps } = dr;
  const { ledger } = deps.barrier;
  const { lastHead } = options;
  return dr.roles.command(async (change) => {
    mustAllow(state.role(), 'promote', options.force, refusalDetailOf(dr, 'promote'));
    checkClusterAddr(options.primaryClusterAddr);
    const { warnings, record } = await options.preflight();
    const checksSource = state.role() === 'warm-standby' && !options.force;
    if (checksSource) await mustHaveStoppedSource(dr);
    const isBesideSource =
      state.role() === 'warm-standby' &&
      options.force &&
      isUnsealed(await dr.source.ask('confirmStop', state.signal()));
    const { hash, root } = ledger.head();
    if (lastHead && (hash !== lastHead.hash || root !== lastHead.root))
      throw badRequest(TEXT.lacksLastRecords);
    const primary = lastHead ? 'handed-over' : state.view().contact?.sealed ? 'demoted' : 'unknown';
    const witnessed = dr.witness.promotion({ ...options, primary, signal: state.signal() });
    await witnessed.check();

    const row = state.row();
    assert(row.mode === 'secondary', 'only a secondary is promoted');
    const agreement = await agreementAtPromotion(dr, options.claim !== undefined);
    const certificates = agreement ?? row.formerPrimary ?? (await createCertificates(deps, row.setId));
    let isPartialSync = false;
    const prepared = {
      ...options,
      certificates,
      enrolled: agreement?.former,
      witnessed,
      record,
      isBesideSource,
    };
    const replaces = replacedPrimaryWarning(dr);
    const isKeyRetired = await hasRetiredRootKey(deps.barrier);
    const wasCorrupted = (await deps.barrier.read(lastCheck))?.corrupted === true;

    const { promotion, isSuspended, inheritedIds } = await change({
      transition: 'promote',
      reason: 'promoted to DR primary',
      async prepare() {
        if (checksSource) mustEnforceRestrictions(dr);
        await witnessed.secure();
        // A primary that has stopped permanently no longer needs its write lease. Any other may write until the lease ends (R33).
        if (lastHead !== undefined) await grantor.release();
        await grantor.awaitExpiry(state.signal());
        isPartialSync = await endSync(dr);
      },
      commit: (setRole) => becomePrimary(dr, { ...prepared, isPartialSync }, setRole),
    });

    // If it was a primary before, its former secondaries may know of a newer epoch.
    await state.settled();
    if (state.role() === 'fenced') throw new Refusal(503, fencedText(fenceIn(state.row())));
    const { epoch, lastIndex, announcedIndex = 0 } = promotion;
    const lost = knownLost(promotion);
    const caveat = promotion.planned ? '' : '; known_lost is a lower bound, and more writes may be lost';
    dr.log.write('info', `this cluster was promoted to primary${caveat}`, {
      epoch: epoch.counter,
      index: lastIndex,
      known_lost: lost ?? 'unknown',
      forced: isPartialSync,
    });
    if (inheritedIds.length > 0)
      dr.observer.event('secondaries-inherited', 'info', TEXT.inherited(inheritedIds));
    return accepted(
      WARNING.promote,
      isPartialSync ? TEXT.promotedPartialSync : undefined,
      isPartialSync && wasCorrupted ? TEXT.promotedDamaged : undefined,
      lost ? TEXT.promotedBehind(lost, lastIndex, announcedIndex) : undefined,
      replaces ?? (promotion.lackedEpoch && TEXT.promotedBeforeRejoin),
      isKeyRetired ? LOST_ROTATION_WARNING : undefined,
      witnessed.isOverridden ? WITNESS_TEXT.overridden : undefined,
      dr.copyState.extent() === 'cluster' ? COPY_TEXT.cluster : undefined,
      promotion.source?.summary,
      ...(promotion.source ? stepsAfterStandby(promotion.source) : []),
      isSuspended ? SAFETY_TEXT.suspendedByPromotion : undefined,
      ...warnings,
    );
  });
}

/** The commit. One WAL entry opens the epoch, rotates the data key, stores the role and spends the operation token. */
async function becomePrimary(dr: Dr, prepared: Prepared, setRole: SetRole) {
  const { barrier, env, config } = dr.deps;
  const { leaseGraceMs, tokenGrace } = dr.guard.settings;
  const { lastHead, enrolled, witnessed } = prepared;
  const was = dr.state.row();
  assert(was.mode === 'secondary' && barrier.ledger.frozen(), 'a secondary is frozen until it is promoted');
  const head = barrier.ledger.head();
  const { contact: heard, source } = dr.state.view();
  // `lastHead` duplicates the primary's `sealed` frame, which a crash may have lost.
  const contact = lastHead ? { ...heard, time: env.clock.now(), head: lastHead, sealed: true } : heard;
  const planned = isPlanned(head, contact);
  const former = was.formerPrimary;
  const suspension = await dr.guard.suspensionAtPromotion(contact?.sealed === true);
  const inherited = prepared.claim && (await inheritanceOf(dr, witnessed.secondaries, enrolled));
  const row: PrimaryRow = {
    ...primaryRow(was.setId, prepared.primaryClusterAddr, prepared.certificates),
    announceTo: primaryToNotify(was, contact?.sealed === true),
    formerly: was.link,
    ...(inherited && { successorCertificates: inherited.certificates, successionKeys: inherited.keys }),
    suspension: witnessed.isOverridden
      ? { reason: 'operator', time: env.clock.now(), ...(!suspension && { mounts: [] }) }
      : suspension,
    autoFailover: witnessed.settings(enrolled),
    ...(former !== undefined && { formerSecondaries: former.secondaries, copied: former.copied }),
  };
  const highestKnown = Math.max(
    former?.successor?.counter ?? 0,
    was.succession?.epoch.counter ?? 0,
    witnessed.epochCounter,
    contact?.head.epoch.counter ?? 0,
    was.link?.epochCounter ?? 0,
  );

  const write = async (tx: Tx, epoch: Epoch) => {
    const promotion: Promotion = {
      ...describePromotion(epoch, head, contact, prepared.isPartialSync, env.clock.now()),
      ...((former?.wasFenced || highestKnown > head.epoch.counter) && { wasOutdated: true }),
      ...(source && { announcedIndex: undefined, source: sourceEndOf(source, env.clock.now()) }),
    };
    setRole(tx, row);
    if (prepared.isBesideSource) tx.put(noteOfCopy('converted').key, noteOfCopy('converted').value);
    await deleteAll(tx, SECONDARIES_PREFIX);
    if (enrolled !== undefined) saveSecondary(tx, enrolled);
    for (const secondary of inherited?.secondaries ?? []) saveSecondary(tx, secondary);
    await prepared.record(tx, promotion, contact);
    await recordAdoptionAtPromotion(tx, head.index, prepared.isPartialSync);
    putJson(tx, PROMOTION_KEY, promotion);
    for (const key of [OPERATION_TOKEN_KEY, CONTACT_KEY, ...Object.values(AGREEMENT_KEYS)]) tx.delete(key);
    notePlanned(tx, promotion, source?.cutOver?.snapshots);
    const lastHeard = Math.max(contact?.time ?? 0, head.time);
    const servedUntil = planned ? undefined : witnessed.renewalsServedUntil(lastHeard);
    if (servedUntil !== undefined)
      await assumeRenewals(
        tx,
        { from: head.time, servedUntil, maxTtlMs: config.maxLeaseTtlMs ?? 0 },
        promotion.time,
      );
    if (!planned && contact !== undefined) {
      // After a restart the stored contact may be older than the last WAL entry. A snapshot is older than its entry.
      const since = promotion.source?.requested ?? Math.max(contact.complete ?? 0, head.time);
      await beginGrace(
        tx,
        since,
        promotion.time,
        leaseGraceMs,
        tokenGrace ? config.maxLeaseTtlMs : undefined,
      );
    }
    return promotion;
  };
  // A demoted primary may have several successors, unless it has handed over to this one.
  const branch = lastHead ? undefined : dr.copyState.branch('failover');
  const { clusterId } = dr.self.identity(was.setId);
  const opened = await barrier.openEpoch(clusterId, write, highestKnown, planned, branch);
  assert(opened.epoch.counter > highestKnown, 'a promotion outranks every epoch that it knows of');
  const inheritedIds = inherited?.secondaries.map(({ id }) => id) ?? [];
  return { promotion: opened.result, isSuspended: suspension !== undefined, inheritedIds };
}

/** Records that `epoch` began with a switchover, or with a planned cut-over from the source of a warm standby. */
function notePlanned(tx: Tx, { epoch, planned, wasOutdated, source }: Promotion, lastSnapshots = 0): void {
  if (source === undefined && planned && !wasOutdated) noteSwitchover(tx, epoch);
  if (lastSnapshots > 0 && source?.writtenAfter !== 'yes') noteCutOver(tx, epoch);
}

/** Whether the primary was demoted and this cluster has all its writes. */
function isPlanned(head: Head, contact: Contact | undefined): boolean {
  return contact?.sealed === true && contact.head.index === head.index && contact.head.root === head.root;
}

/** Describes the writes that this promotion may lose (R13). */
function describePromotion(
  epoch: Epoch,
  head: Head,
  contact: Contact | undefined,
  forced: boolean,
  now: number,
): Promotion {
  const announced = contact?.head.index;
  const lackedEpoch = contact !== undefined && contact.head.epoch.counter > head.epoch.counter;
  return {
    time: now,
    epoch,
    lastIndex: head.index,
    lastHash: head.hash,
    root: head.root,
    contactAgeMs: contact === undefined ? undefined : Math.max(0, now - contact.time),
    announcedIndex: announced,
    planned: isPlanned(head, contact),
    knownLost: announced === undefined ? 0 : Math.max(0, announced - head.index),
    forced,
    durability: forced || isPlanned(head, contact) ? undefined : contact?.durability,
    ...(lackedEpoch && { lackedEpoch }),
  };
}

/**
 * Returns the warning for promoting a replaced cluster: its successor will be fenced, and which writes that loses. Any other
 * promotion gets only Vault's warning, and the status has the details.
 */
function replacedPrimaryWarning(dr: Dr): string | undefined {
  const facts = { ...servingFacts(dr), role: dr.state.role() };
  const serving = facts.role === 'replaced' ? servingClusterOf(facts) : undefined;
  return (
    serving && TEXT.promotedBeside(clusterLabel(serving), lossText(promotionOutlook({ ...facts, serving })))
  );
}
