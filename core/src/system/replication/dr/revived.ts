/** Credentials that work here although a stranded set ends them (R21). The list is computed, so a revocation empties it. */
import { sysReplicationDrRevived } from '@holdfast/api/endpoints/sys-replication-safety';
import type { Tx } from '../../../barrier/store.ts';
import { toHex, utf8 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { ENTITIES } from '../../../identity/keys.ts';
import { type Core, systemRoute } from '../../../kernel/core.ts';
import { tokenDeps } from '../../../kernel/steps.ts';
import { SYSTEM_MOUNT } from '../../../kernel/system-mount.ts';
import type { FindRevived, RevivedCredential } from '../../../logical/lost-writes.ts';
import type { Json } from '../../../logical/request.ts';
import { removedBy } from '../../../mounts/deletions.ts';
import { mountRequestPath } from '../../../mounts/mount.ts';
import { mountByUuid } from '../../../mounts/table.ts';
import type { KeptSet } from '../../../replication/sync/stranded-survey.ts';
import { placeOf } from './put-back/lost-writes.ts';
import { Endings } from './revived/endings.ts';
import { EndedEntities } from './revived/entities.ts';
import { type LostChange, lostChanges, mendingOf, type Owner } from './stranded/lost-changes.ts';
import { hasMark, markKey } from './stranded/marks.ts';

/** `changedSince`: this cluster has written it since the failover, so only an operator knows whether it is meant to work. */
type Found = RevivedCredential & { readonly changedSince?: true };

export type Revived = {
  readonly owner: Owner;
  readonly shown: Json;
  /** Undefined once it has ended here too. */
  readonly findIn: (tx: Tx) => Promise<Found | undefined>;
  /** Key of its mark, where the same name can come to life again. */
  readonly mark: string | undefined;
};

/** By id, and why there may be more. */
type Findings = { readonly revived: Map<string, Revived>; readonly gaps: string[] };

const ID_DIGITS = 12;

export async function findRevived(core: Core): Promise<Findings> {
  const { sets, unreachable, awaitsFormerPrimary } = await core.replication.surveyStranded();
  const gaps = unreachable.map(
    ({ secondary, reason }) => `The secondary ${secondary} could not be asked: ${reason}.`,
  );
  if (awaitsFormerPrimary)
    gaps.unshift(
      'The former primary does not follow this cluster yet, and only it knows what it revoked last.',
    );
  const findings: Findings = { revived: new Map(), gaps };
  for (const kept of sets) {
    await searchSet(core, kept, findings).catch((error: unknown) => {
      if (!(error instanceof Refusal)) throw error;
      gaps.push(`A set was left out: ${error.message}.`);
    });
  }
  return findings;
}

export function completeness({ gaps }: Findings): Json {
  return { complete: gaps.length === 0, reason: gaps.join(' ') };
}

async function searchSet(core: Core, kept: KeptSet, { revived, gaps }: Findings): Promise<void> {
  const endings = new Endings(tokenDeps(core));
  const entities = new EndedEntities();
  /** When the set disabled a mount, by its uuid. */
  const disabled = new Map<string, number>();
  const finderOf = ({ backend, prefix }: Owner, key: string) =>
    (prefix + key).startsWith(ENTITIES) ? entities.revived : backend?.revived;
  const changes = await lostChanges(core, kept, {
    wants: (owner, key) =>
      owner?.mount === SYSTEM_MOUNT ? endings.concern(key) : Boolean(owner && finderOf(owner, key)),
    sees(record) {
      endings.see(record);
      entities.see(record);
      for (const uuid of removedBy(record.ops)) disabled.set(uuid, record.time);
    },
  });
  const pace = paceOf(core.env);
  for (const change of changes) {
    const { owner, key, time } = change;
    // A restore often undoes a disable by mistake, and -revoke must not empty that mount again.
    if ((time ?? 0) >= (disabled.get(owner.mount.uuid) ?? Number.POSITIVE_INFINITY)) continue;
    const find = finderOf(owner, key);
    const findIn = (tx: Tx): Promise<Found | undefined> =>
      find === undefined ? endings.revived(tx, change) : ofMount(core, tx, kept, change, find);
    const credential = await core.store.read(findIn);
    await pace();
    if (credential === undefined) continue;
    const { kind, name, path = mountRequestPath(owner.mount) } = credential;
    const id = toHex(core.env.crypto.sha256(utf8(owner.prefix + key))).slice(0, ID_DIGITS);
    const shown = {
      id,
      kind,
      name,
      path,
      revoked_time: time === undefined ? null : rfc3339(time),
      set: kept.set.id,
      changed_since: credential.changedSince === true,
    };
    const mark = find && placeOf(owner, key) && markKey(core, kept.set.id, owner.prefix + key);
    revived.set(id, { owner, shown, findIn, mark });
  }
  if (!kept.set.complete) gaps.push(`The log of the set ${kept.set.id} does not reach back to the failover.`);
  if (endings.unfinishedPrefix)
    gaps.push('The former primary had not finished revoking a prefix: repeat that revocation here.');
  for (const uuid of disabled.keys()) {
    for (const local of [false, true]) {
      const method = await core.store.read((tx) => mountByUuid(tx, { table: 'auth', local }, uuid));
      if (method === undefined) continue;
      gaps.push(
        `A lost write disabled ${mountRequestPath(method)}, whose logins work again: disable it here too, unless that was a mistake.`,
      );
    }
  }
}

async function ofMount(
  core: Core,
  tx: Tx,
  { set }: KeptSet,
  change: LostChange,
  find: FindRevived,
): Promise<Found | undefined> {
  const { owner, key, value, was } = change;
  const at = await mendingOf(core, tx, owner, [change]);
  if (at === undefined) return undefined;
  const certain = await find(at, key, value);
  if (certain !== undefined || at.untouched || was === '' || (await at.view.get(key)) === undefined)
    return certain;
  for (const mended of [owner.prefix + key, placeOf(owner, key)?.id])
    if (mended !== undefined && (await hasMark(tx, markKey(core, set.id, mended)))) return undefined;
  // An edit here, of a user's policies for example, may have left the credential as it was.
  const possible = await find({ ...at, untouched: true }, key, value);
  return possible && { ...possible, changedSince: true };
}

export const replicationDrRevivedRoute = systemRoute(sysReplicationDrRevived, {
  async read({ core }) {
    const findings = await findRevived(core);
    const credentials = [...findings.revived.values()].map(({ shown }) => shown);
    return { data: { credentials, ...completeness(findings) } };
  },
});
