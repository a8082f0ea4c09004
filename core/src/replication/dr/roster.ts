/**
 * The roster: the secondaries that a primary passes on to the successor of an automatic failover (decision 125). Unlike the
 * registry it is replicated. A revocation changes both in one commit while the pair is disarmed, and the pair arms again only
 * when the designated secondary has that WAL entry.
 *
 * Invariants
 *   R23  A roster counts only in the epoch and under the build that wrote it: an earlier release revokes without updating it.
 *        A snapshot restore deletes it.
 */

import { sameJson } from '../../base/json.ts';
import { HEARTBEAT_MS } from '../../base/limits.ts';
import { repeat } from '../../base/repeat.ts';
import { orAborted, type Scope } from '../../base/scope.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { createSecondaryLeaf } from '../link/enroll/ca.ts';
import { loadCertificate, storeCertificate } from '../link/enroll/credentials.ts';
import { RETIRED_MAX } from '../link/primary-link.ts';
import { buildOf } from '../link/program.ts';
import { rotationOf } from '../link/rotation.ts';
import type { DrContext } from './context.ts';
import { type KnownSecondary, listSecondaries } from './known-secondaries.ts';
import type { DrParts } from './parts.ts';
import { failoverIn, type PrimaryRow, type SuccessorCertificate } from './rows.ts';
import { TICK_MS } from './witness/timing.ts';

export const ROSTER_KEY = 'local/replication/dr/roster';

type Member = {
  readonly id: string;
  readonly clusterId: string;
  /** More than one during a renewal of its credentials. */
  readonly packageKeys: readonly string[];
  /** False while it has not followed this primary, whose record at the witness then does not list it. */
  readonly hasFollowed: boolean;
};

type Roster = {
  readonly epochId: string;
  readonly software: string;
  readonly members: readonly Member[];
  /** One for each CA that a member may trust, newest first. */
  readonly certificates: readonly SuccessorCertificate[];
};

export type Inheritance = Pick<Roster, 'certificates'> & { readonly secondaries: readonly KnownSecondary[] };

/** On a primary, until `scope` ends. A pair without a further secondary has no roster. */
export function keepRoster(dr: DrParts, scope: Scope): void {
  const { deps, state, guard, log } = dr;
  const { clock, timers } = deps.env;
  if (deps.witness === undefined) return;
  let checked: string | undefined;
  repeat(scope, timers, TICK_MS, {
    async run(signal) {
      const row = state.row();
      if (row.mode !== 'primary' || failoverIn(row)?.mode !== 'on' || row.copyOf !== undefined) return;
      if (state.role() !== 'primary' || state.settled() !== undefined || !guard.mayWrite()) return;
      // New settings and a new secondary are published at once, and renewed credentials within a heartbeat.
      const subject = `${row.autoFailover?.revision} ${guard.promotable()} ${Math.floor(clock.monotonic() / HEARTBEAT_MS)}`;
      if (subject === checked) return;
      checked = subject;
      await orAborted(publish(dr, row), signal);
    },
    failed: (error) =>
      log.write('debug', 'could not replicate the list of secondaries; retrying', { error: String(error) }),
  });
}

/** In the transaction of a revocation. */
export async function removeFromRoster(tx: Tx, id: string): Promise<void> {
  const roster = await getJson<Roster>(tx, ROSTER_KEY);
  if (roster === undefined) return;
  // Not only `id`: the roster may still name that cluster by an enrolment which this one has replaced.
  const members = membersOf(await listSecondaries(tx)).filter((member) => member.id !== id);
  if (!sameJson(members, roster.members)) putJson(tx, ROSTER_KEY, { ...roster, members });
}

/** At an automatic promotion. `witnessed` are the secondaries in the claimed record, and `former` is the old primary. */
export async function inheritanceOf(
  { deps, state, log }: DrContext,
  witnessed: readonly string[],
  former: KnownSecondary | undefined,
): Promise<Inheritance | undefined> {
  const { barrier, env } = deps;
  const roster = await barrier
    .read((tx) => getJson<Roster>(tx, ROSTER_KEY))
    // A damaged roster must not prevent the failover. The report then names the clusters that need `follow`.
    .catch((error: unknown) => {
      log.write('warn', 'could not read the list of secondaries', { error: String(error) });
      return undefined;
    });
  if (roster?.epochId !== barrier.ledger.head().epoch.id) return undefined;
  if (roster.software !== state.view().contact?.software) return undefined;
  const now = env.clock.now();
  const secondaries = roster.members
    .filter(({ id, clusterId }) => id !== former?.id && clusterId !== deps.identity()?.clusterId)
    .filter(({ clusterId, hasFollowed }) => !hasFollowed || witnessed.includes(clusterId))
    .map(({ id, clusterId, packageKeys }) => ({
      id,
      // No certificate has this pin. One of the former CA must not count here.
      pin: '',
      created: now,
      expires: now,
      usedBy: clusterId,
      rotation: rotationOf(barrier),
      inherited: { packageKeys },
    }));
  return secondaries.length === 0 ? undefined : { secondaries, certificates: roster.certificates };
}

async function publish(dr: DrContext, row: PrimaryRow): Promise<void> {
  const { env, barrier } = dr.deps;
  const stored = await barrier.read((tx) => getJson<Roster>(tx, ROSTER_KEY));
  const isFurther = ({ clusterId }: Member) => clusterId !== row.autoFailover?.secondaryClusterId;
  if (stored === undefined && !membersOf(await barrier.read(listSecondaries)).some(isFurther)) return;
  const authority = row.authority.certificate;
  const own = stored?.certificates.find((one) => one.authority === authority) ?? {
    authority,
    identity: storeCertificate(await createSecondaryLeaf(env, loadCertificate(row.authority), 'successor')),
  };
  const current = (tx: ReadTx) => rosterOf(dr, tx, [own, ...(row.successorCertificates ?? [])]);
  if (sameJson(await barrier.read(current), stored)) return;
  await barrier.transact(async (tx) => putJson(tx, ROSTER_KEY, await current(tx)));
}

async function rosterOf(
  { deps }: DrContext,
  tx: ReadTx,
  certificates: Roster['certificates'],
): Promise<Roster> {
  const members = membersOf(await listSecondaries(tx));
  return {
    epochId: deps.barrier.ledger.head().epoch.id,
    software: buildOf(deps.config),
    members,
    certificates: certificates.slice(0, members.every(({ hasFollowed }) => hasFollowed) ? 1 : RETIRED_MAX),
  };
}

function membersOf(known: readonly KnownSecondary[]): readonly Member[] {
  return known.flatMap(({ id, usedBy, proves, packageKey, offers = [], inherited }): Member[] => {
    if (usedBy === undefined) return [];
    if (inherited) return [{ id, clusterId: usedBy, packageKeys: inherited.packageKeys, hasFollowed: false }];
    if (!proves || packageKey === undefined) return [];
    const packageKeys = [packageKey, ...offers.map((offer) => offer.packageKey)];
    return [{ id, clusterId: usedBy, packageKeys, hasFollowed: true }];
  });
}
