/**
 * The login enforcements, at `shared/identity/mfa/enforcement/<name>`. An enforcement requires MFA for the logins of certain
 * mounts, groups or entities.
 */
import { dataBytes } from '../../../base/footprint.ts';
import { derive } from '../../../storage/barrier/derive.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { DerivedKind, ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { publicType } from '../../mounts/mount.ts';
import { sharedEntity } from '../entity.ts';
import { groupsOfEntity } from '../group.ts';
import { ROOT } from '../keys.ts';

export const ENFORCEMENTS = `${ROOT}mfa/enforcement/`;

/** Stored with the first enforcement. Its absence is cached, while a list would cost every login a read of the storage. */
const EVER_ENFORCED = `${ROOT}mfa/enforced`;

export type Enforcement = {
  readonly id: string;
  readonly name: string;
  readonly methodIds: readonly string[];
  readonly accessors: readonly string[];
  readonly types: readonly string[];
  readonly groupIds: readonly string[];
  readonly entityIds: readonly string[];
};

/** Who logs in where. `entityId` is '' for a login without an entity. */
export type LoginSubject = {
  readonly mount: { readonly accessor: string; readonly type: string };
  readonly entityId: string;
};

const ALL: DerivedKind<readonly Enforcement[]> = { name: 'enforcements', bytesOf: dataBytes };

export function enforcementByName(tx: ReadTx, name: string): Promise<Enforcement | undefined> {
  return getFrozenJson<Enforcement>(tx, ENFORCEMENTS + name);
}

export async function putEnforcement(tx: Tx, enforcement: Enforcement): Promise<void> {
  if ((await tx.get(EVER_ENFORCED)) === undefined) putJson(tx, EVER_ENFORCED, true);
  putJson(tx, ENFORCEMENTS + enforcement.name, enforcement);
}

export async function allEnforcements(tx: ReadTx): Promise<readonly Enforcement[]> {
  if ((await tx.get(EVER_ENFORCED)) === undefined) return [];
  const all = await Promise.all((await tx.list(ENFORCEMENTS)).map((name) => enforcementByName(tx, name)));
  return all.filter((enforcement) => enforcement !== undefined);
}

/** The enforcements that apply to a login. One that names a merged entity applies to its successor. */
export async function enforcementsOfLogin(
  tx: ReadTx,
  { mount, entityId }: LoginSubject,
): Promise<readonly Enforcement[]> {
  const all = await derive(tx, ALL, '', allEnforcements);
  const asksWho = entityId !== '' && all.some((one) => one.entityIds.length + one.groupIds.length > 0);
  const ids = new Set(asksWho ? await idsOfEntity(tx, entityId) : []);
  return all.filter(
    ({ accessors, types, groupIds, entityIds }) =>
      accessors.includes(mount.accessor) ||
      types.includes(publicType(mount)) ||
      groupIds.some((id) => ids.has(id)) ||
      entityIds.some((id) => ids.has(id)),
  );
}

/** The entity's own ID, those of the entities merged into it, and those of all its groups. */
async function idsOfEntity(tx: ReadTx, entityId: string): Promise<readonly string[]> {
  const { direct, inherited } = await groupsOfEntity(tx, entityId);
  const merged = (await sharedEntity(tx, entityId))?.mergedEntityIds ?? [];
  return [entityId, ...merged, ...[...direct, ...inherited].map(({ id }) => id)];
}
