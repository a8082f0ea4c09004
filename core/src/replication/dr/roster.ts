/**
 * The roster: the list of secondaries that a primary passes on to its successor in an automatic failover (decision 125). Unlike
 * the primary's own registry of secondaries, it is replicated. The designated secondary is the one that may promote itself, and
 * "the pair" is that cluster and the primary.
 *
 * A revocation changes the roster and the registry in one commit while the pair is disarmed, and the pair arms again only when
 * the designated secondary has that WAL entry. A primary that cannot disarm may lose the entry in a failover, so it also keeps
 * its revocations outside the WAL, until it has delivered them to a successor.
 *
 * Invariants
 *   R23  A roster counts only in the epoch and under the build that wrote it: an earlier release revokes without updating it.
 *        A snapshot restore deletes it.
 */

import { Jobs } from '../../base/jobs.ts';
import { sameJson } from '../../base/json.ts';
import { HEARTBEAT_MS, SECONDARIES_MAX } from '../../base/limits.ts';
import { orAborted, type Scope } from '../../base/scope.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { createSecondaryLeaf } from '../link/enroll/ca.ts';
import { loadCertificate, type StoredKeyPair, storeCertificate } from '../link/enroll/credentials.ts';
import { RETIRED_MAX } from '../link/primary-link.ts';
import { buildOf } from '../link/program.ts';
import { rotationOf } from '../link/rotation.ts';
import type { DrContext } from './context.ts';
import { type KnownSecondary, listSecondaries } from './known-secondaries.ts';
import type { DrParts } from './parts.ts';
import { failoverIn, type PrimaryRow, type SuccessorCertificate } from './rows.ts';
import { openSuccessionKey, type SuccessionKey, successionKeyFor } from './succession-key.ts';
import { TICK_MS } from './witness/timing.ts';

export const ROSTER_KEY = 'local/replication/dr/roster';
/**
 * The revoked secondaries, newest first, each by the fingerprint (pin) of its first certificate. A pin names one enrolment, so
 * delivering a revocation that was also replicated does no harm.
 */
const REVOCATIONS_KEY = 'own/replication/dr/revocations';
/** Enough for a full roster, and for as many secondaries again that were enrolled before the write lease lapsed. */
const REVOCATIONS_MAX = 2 * SECONDARIES_MAX;

type Member = {
  readonly id: string;
  readonly clusterId: string;
  readonly origin: NonNullable<KnownSecondary['origin']>;
  /** The public keys to which secrets for this secondary are encrypted. More than one during a renewal of its credentials. */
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
  /**
   * The key with which the successor proves itself to the other secondaries (succession-key.ts). Absent from the revocation of
   * its holder until the next one is published.
   */
  readonly successionKey?: SuccessionKey | undefined;
};

export type Inheritance = Pick<Roster, 'certificates'> & {
  readonly secondaries: readonly KnownSecondary[];
  readonly keys: readonly StoredKeyPair[];
};

/** Keeps the roster current on a primary, until `scope` ends. No roster is created while the designated secondary is the only one. */
export function maintainRoster(dr: DrParts, scope: Scope): void {
  const { deps, state, guard } = dr;
  const { clock } = deps.env;
  if (deps.witness === undefined) return;
  let checked: string | undefined;
  new Jobs(deps.env, 'replication', scope).every(TICK_MS, {
    name: 'replicate the list of secondaries',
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
    failure: ['debug', 'could not replicate the list of secondaries; retrying'],
  });
}

/** Removes a secondary from the roster, in the transaction that revokes it. */
export async function removeFromRoster(tx: Tx, id: string, epochId: string): Promise<void> {
  const roster = await getJson<Roster>(tx, ROSTER_KEY);
  if (roster === undefined) return;
  // Not only `id`: the roster may still name that cluster by an enrolment which this one has replaced.
  const members = membersOf(await listSecondaries(tx)).filter((member) => member.id !== id);
  if (sameJson(members, roster.members)) return;
  putJson(tx, ROSTER_KEY, { ...roster, members, successionKey: unrevokedKey(roster, members) });
  // The roster of an earlier epoch lists the enrolments of another primary, and nobody inherits it.
  if (roster.epochId !== epochId) return;
  const revoked = roster.members
    .map(({ origin }) => origin.pin)
    .filter((pin) => !members.some(({ origin }) => origin.pin === pin));
  putJson(tx, REVOCATIONS_KEY, [...revoked, ...(await readRevocations(tx))].slice(0, REVOCATIONS_MAX));
}

/** Returns the pins of the revoked secondaries that no successor has been told of yet. */
export async function readRevocations(tx: ReadTx): Promise<readonly string[]> {
  return (await getJson<readonly string[]>(tx, REVOCATIONS_KEY)) ?? [];
}

/** Deletes the revocations that were `delivered` to a successor. */
export async function forgetRevocations(tx: Tx, delivered: readonly string[]): Promise<void> {
  const left = (await readRevocations(tx)).filter((pin) => !delivered.includes(pin));
  if (left.length === 0) tx.delete(REVOCATIONS_KEY);
  else putJson(tx, REVOCATIONS_KEY, left);
}

/** On a secondary: returns the last succession key that its primary replicated. */
export async function readSuccessionKey(tx: ReadTx): Promise<SuccessionKey | undefined> {
  return (await getJson<Roster>(tx, ROSTER_KEY))?.successionKey;
}

/**
 * Returns the secondaries and certificates that an automatic promotion inherits. `witnessed` are the secondaries in the claimed
 * record, and `former` is the old primary.
 */
export async function inheritanceOf(
  { deps, state, log }: DrContext,
  witnessed: readonly string[],
  former: KnownSecondary | undefined,
): Promise<Inheritance | undefined> {
  const { barrier, env } = deps;
  const [roster, revoked] = await barrier
    .read(async (tx) => [await getJson<Roster>(tx, ROSTER_KEY), await readRevocations(tx)] as const)
    // A damaged roster must not prevent the failover. The report then names the clusters that need `follow`.
    .catch((error: unknown) => {
      log.write('warn', 'could not read the list of secondaries', { error: String(error) });
      return [];
    });
  if (roster?.epochId !== barrier.ledger.head().epoch.id) return undefined;
  if (roster.software !== state.view().contact?.software) return undefined;
  const now = env.clock.now();
  // An earlier primary that has rejoined has delivered its revocations, and may itself have been revoked since.
  const isAbsent = (primary: string) => !roster.members.some(({ clusterId }) => clusterId === primary);
  const replaced = former?.usedBy === undefined ? [] : [former.usedBy];
  const secondaries = roster.members
    .filter(({ origin }) => !revoked?.includes(origin.pin))
    .filter(({ id, clusterId }) => id !== former?.id && clusterId !== deps.identity()?.clusterId)
    .filter(({ clusterId, hasFollowed }) => !hasFollowed || witnessed.includes(clusterId))
    .map(({ id, clusterId, origin, packageKeys }) => ({
      id,
      // No certificate has this pin. A certificate of the former CA must not be accepted here.
      pin: '',
      created: now,
      expires: now,
      usedBy: clusterId,
      rotation: rotationOf(barrier),
      inherited: { packageKeys },
      origin: {
        pin: origin.pin,
        primaries: [...replaced, ...origin.primaries.filter(isAbsent)].slice(0, RETIRED_MAX),
      },
    }));
  const row = state.row();
  if (secondaries.length === 0 || row.mode !== 'secondary' || row.link === undefined) return undefined;
  const keys = openSuccessionKey(env.crypto, roster.successionKey, row.link.packageKey);
  return keys.length === 0 ? undefined : { secondaries, certificates: roster.certificates, keys };
}

async function publish(dr: DrParts, row: PrimaryRow): Promise<void> {
  const { env, barrier } = dr.deps;
  const stored = await barrier.read((tx) => getJson<Roster>(tx, ROSTER_KEY));
  const isFurther = ({ clusterId }: Member) => clusterId !== row.autoFailover?.secondaryClusterId;
  if (stored === undefined && !membersOf(await barrier.read(listSecondaries)).some(isFurther)) return;
  const authority = row.authority.certificate;
  const own = stored?.certificates.find((one) => one.authority === authority) ?? {
    authority,
    identity: storeCertificate(await createSecondaryLeaf(env, loadCertificate(row.authority), 'successor')),
  };
  const current = (tx: ReadTx) => rosterOf(dr, tx, row, [own, ...(row.successorCertificates ?? [])]);
  if (sameJson((await barrier.read(current)).roster, stored)) return;
  await barrier.transact(async (tx) => {
    const { roster, successionKeys } = await current(tx);
    putJson(tx, ROSTER_KEY, roster);
    await dr.store.amendIn(tx, 'primary', (latest) => ({ ...latest, successionKeys }));
  });
}

async function rosterOf(
  { deps }: DrContext,
  tx: ReadTx,
  row: PrimaryRow,
  certificates: Roster['certificates'],
): Promise<{ readonly roster: Roster; readonly successionKeys: readonly StoredKeyPair[] }> {
  const members = membersOf(await listSecondaries(tx));
  const holder = row.autoFailover?.secondaryClusterId ?? '';
  const before = unrevokedKey(await getJson<Roster>(tx, ROSTER_KEY), members);
  const { key, pairs } = successionKeyFor(
    deps.env.crypto,
    holder,
    packageKeysOf(holder, members),
    before,
    row.successionKeys ?? [],
  );
  const roster = {
    epochId: deps.barrier.ledger.head().epoch.id,
    software: buildOf(deps.config),
    members,
    certificates: certificates.slice(0, members.every(({ hasFollowed }) => hasFollowed) ? 1 : RETIRED_MAX),
    successionKey: key,
  };
  return { roster, successionKeys: pairs };
}

/**
 * Returns the succession key if it is still valid. It ends with any package key that could open it: by a revocation, or by the
 * renewal after a root key rotation.
 */
function unrevokedKey(roster: Roster | undefined, members: readonly Member[]): SuccessionKey | undefined {
  const key = roster?.successionKey;
  if (key === undefined) return undefined;
  const enrolled = packageKeysOf(key.holder, members);
  return Object.keys(key.sealed).every((to) => enrolled.includes(to)) ? key : undefined;
}

function packageKeysOf(clusterId: string, members: readonly Member[]): readonly string[] {
  return members.flatMap((member) => (member.clusterId === clusterId ? member.packageKeys : []));
}

function membersOf(known: readonly KnownSecondary[]): readonly Member[] {
  return known.flatMap((row): Member[] => {
    const { id, usedBy, proves, packageKey, offers = [], inherited } = row;
    const origin = row.origin ?? { pin: row.firstPin ?? row.pin, primaries: [] };
    if (usedBy === undefined) return [];
    if (inherited)
      return [{ id, clusterId: usedBy, origin, packageKeys: inherited.packageKeys, hasFollowed: false }];
    if (!proves || packageKey === undefined) return [];
    const packageKeys = [packageKey, ...offers.map((offer) => offer.packageKey)];
    return [{ id, clusterId: usedBy, origin, packageKeys, hasFollowed: true }];
  });
}
