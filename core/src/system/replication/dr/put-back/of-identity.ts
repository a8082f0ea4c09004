/**
 * Lost entities and groups, with their ids. They are stored as a client's would be, which checks names, aliases and members.
 * A user whose entity was lost gets a new one at the next login here: its successor.
 */
import type { Tx } from '../../../../barrier/store.ts';
import { type Bytes, text } from '../../../../base/bytes.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import {
  deleteEntity,
  type Entity,
  entityByFactors,
  entityByName,
  getEntity,
  saveEntity,
} from '../../../../identity/entity.ts';
import {
  deleteGroup,
  type Group,
  getGroup,
  groupByName,
  inheritMemberships,
  saveGroup,
} from '../../../../identity/group.ts';
import { ENTITIES, entityKey, GROUPS } from '../../../../identity/keys.ts';
import type { Core } from '../../../../kernel/core.ts';
import {
  type LostRows,
  type Mending,
  namedRows,
  type PutBack,
  type PutBackPlan,
} from '../../../../logical/lost-writes.ts';
import type { KeptSet } from '../../../../replication/sync/stranded-survey.ts';
import { lostChanges } from '../stranded/lost-changes.ts';

const MERGES = 'its user has logged in here since and got another entity: put-back merges that one into it';

const GROUP_PUT_BACK = namedRows('group', GROUPS, 'group/id/');

/** A group needs the plan of `groupPutBack`. */
export const IDENTITY_PUT_BACK: readonly PutBack[] = [
  { ...namedRows('entity', ENTITIES, 'entity/id/'), plan: planEntity },
  GROUP_PUT_BACK,
];

/** Reads the set once more, for the lost entities among the members of `groups`. */
export async function groupPutBack(
  core: Core,
  kept: KeptSet,
  groups: readonly (Bytes | undefined)[],
): Promise<PutBack> {
  const pace = paceOf(core.env);
  const wanted = new Set<string>();
  for (const stored of groups) {
    for (const id of parsed<Group>(stored)?.memberEntityIds ?? []) wanted.add(entityKey(id));
    await pace();
  }
  const changes =
    wanted.size === 0 ? [] : await lostChanges(core, kept, { wants: (_, key) => wanted.has(key) });
  const members = new Map([...changes].map(({ key, value }) => [key, value]));
  return { ...GROUP_PUT_BACK, plan: (at, rows) => planGroup(at, rows, members) };
}

/** The name that a first login gives to an entity tells nobody who it is. */
export function nameOfEntity({ id, name, aliases: [alias] }: Entity): string {
  return alias !== undefined && name === `entity_${id.slice(0, 8)}` ? alias.name : name;
}

async function planEntity({ tx, env, untouched }: Mending, rows: LostRows): Promise<PutBackPlan> {
  const [[key, stored] = ['']] = rows;
  const lost = parsed<Entity>(stored);
  const here = await getEntity(tx, key.slice(ENTITIES.length));
  const pace = paceOf(env);
  const same = contentOf(here) === contentOf(lost);
  const state = same ? 'same' : untouched ? 'ready' : 'conflict';
  if (lost === undefined)
    return {
      action: 'delete',
      state,
      name: here && nameOfEntity(here),
      apply: () => here && deleteEntity(tx, here, pace),
    };
  const successors = await successorsOf(tx, lost);
  const plan: PutBackPlan = {
    action: 'write',
    state,
    name: nameOfEntity(lost),
    replaces: successors.map(({ id }) => entityKey(id)),
    apply: () => absorb(tx, { lost, here, successors }, pace),
  };
  if (same || (here === undefined && isOfLogin(lost) && successors.length > 0))
    return { ...plan, state: 'same' };
  const rival =
    madeSince(await entityByName(tx, lost.name), lost) ?? successors.find((one) => !isOfLogin(one));
  if (rival !== undefined) return barred(plan, `the entity ${rival.id}`);
  return successors.length === 0 ? plan : { ...plan, state: 'conflict', danger: MERGES };
}

/** The tokens and groups of the successors pass to the lost entity. */
async function absorb(
  tx: Tx,
  { lost, here, successors }: { lost: Entity; here: Entity | undefined; successors: readonly Entity[] },
  pace: Pace,
): Promise<void> {
  const ended = [lost, here, ...successors].flatMap((one) => one?.mergedEntityIds ?? []);
  const mergedEntityIds = [...new Set([...ended, ...successors.map(({ id }) => id)])];
  // A group takes only a member that exists, and the aliases are free only when the successors have gone.
  const interim = successors.length === 0 ? here : { ...lost, aliases: [], mergedEntityIds: [] };
  if (interim !== undefined && interim !== here) await saveEntity(tx, interim, here);
  for (const successor of successors) {
    await inheritMemberships(tx, successor.id, lost.id, pace);
    await deleteEntity(tx, successor, pace);
  }
  await saveEntity(tx, { ...lost, ...(mergedEntityIds.length > 0 && { mergedEntityIds }) }, interim);
}

async function planGroup(
  { tx, env, untouched }: Mending,
  rows: LostRows,
  members: LostRows,
): Promise<PutBackPlan> {
  const [[key, stored] = ['']] = rows;
  const here = await getGroup(tx, key.slice(GROUPS.length));
  const pace = paceOf(env);
  const written = parsed<Group>(stored);
  const lost = written && { ...written, memberEntityIds: await membersHere(tx, written, members, pace) };
  const plan: PutBackPlan = {
    action: lost === undefined ? 'delete' : 'write',
    state: contentOf(here) === contentOf(lost) ? 'same' : untouched ? 'ready' : 'conflict',
    name: (lost ?? here)?.name,
    apply: () => (lost ? saveGroup(tx, lost, here, pace) : here && deleteGroup(tx, here, pace)),
  };
  const rival = lost && madeSince(await groupByName(tx, lost.name), lost);
  return rival === undefined ? plan : barred(plan, `the group ${rival.id}`);
}

/** A successor stands in for a member that this cluster lacks. */
async function membersHere(tx: Tx, group: Group, members: LostRows, pace: Pace): Promise<readonly string[]> {
  const ids = new Set<string>();
  for (const id of group.memberEntityIds) {
    const lost = parsed<Entity>(members.get(entityKey(id)));
    const [successor] = lost === undefined || (await getEntity(tx, id)) ? [] : await successorsOf(tx, lost);
    ids.add(successor?.id ?? id);
    await pace();
  }
  return [...ids];
}

/** An older owner of an alias is none: the lost writes have deleted it, or merged it into `lost`. */
async function successorsOf(tx: Tx, lost: Entity): Promise<readonly Entity[]> {
  const successors = new Map<string, Entity>();
  for (const { id, mountAccessor, name, creationTime } of lost.aliases) {
    const owner = await entityByFactors(tx, mountAccessor, name);
    const alias = owner?.aliases.find((one) => one.mountAccessor === mountAccessor);
    if (owner && alias && owner.id !== lost.id && alias.id !== id && alias.creationTime >= creationTime)
      successors.set(owner.id, owner);
  }
  return [...successors.values()];
}

/** It holds nothing but what a first login gives. */
function isOfLogin({ aliases: [alias, second], policies, metadata, disabled }: Entity): boolean {
  return (
    alias !== undefined && !(second || policies.length > 0 || metadata || alias.customMetadata || disabled)
  );
}

function madeSince<T extends Entity | Group>(owner: T | undefined, lost: T): T | undefined {
  return owner && owner.id !== lost.id && owner.creationTime >= lost.lastUpdateTime ? owner : undefined;
}

function barred(plan: PutBackPlan, rival: string): PutBackPlan {
  const danger = `this cluster has made ${rival} in its place: change that one by hand, or delete it first`;
  return {
    ...plan,
    state: 'conflict',
    danger,
    apply() {
      throw badRequest(danger);
    },
  };
}

/** Each cluster counts the changes of a group itself, and an entity keeps the successors that it has absorbed. */
function contentOf(member: Entity | Group | undefined): string | undefined {
  return member && JSON.stringify({ ...member, modifyIndex: undefined, mergedEntityIds: undefined });
}

function parsed<T>(stored: Bytes | undefined): T | undefined {
  return stored && JSON.parse(text(stored));
}
