/** identity/mfa/login-enforcement. */
import { mfaEnforcement, mfaEnforcements } from '@holdfast/api/endpoints/identity-mfa';
import { uuid } from '../../../../base/ids.ts';
import { type Pace, paceOf } from '../../../../base/pace.ts';
import { badRequest } from '../../../../base/refusal.ts';
import { sharedEntity } from '../../../../model/identity/entity.ts';
import { groupHead } from '../../../../model/identity/group.ts';
import {
  allEnforcements,
  ENFORCEMENTS,
  type Enforcement,
  enforcementByName,
  putEnforcement,
} from '../../../../model/identity/mfa/enforcements.ts';
import { usableMethod } from '../../../../model/identity/mfa/methods.ts';
import { type Context, type Route, route, withSubject } from '../../../../model/logical/context.ts';
import { type Json, NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { SHARED_SUBJECT, unknownMount } from '../../../../model/logical/subject.ts';
import { EXTERNAL } from '../../../../model/mounts/external-plugins.ts';
import { publicType } from '../../../../model/mounts/mount.ts';
import { mountByAccessor, mountsAfter } from '../../../../model/mounts/table.ts';
import { eachMount } from '../../../../model/mounts/walk.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { namespaceFields } from './method.ts';

type Call = Context<typeof mfaEnforcement>;
type List = (typeof LISTS)[number];

/** The maximum number of enforcements. Each login reads all of them. */
const ENFORCEMENTS_MAX = 1024;

/** The lists of an enforcement: their fields, how an item is found, and Vault's text when it is not. */
const LISTS = [
  ['methodIds', 'mfa_method_ids', usableMethod, "one of the provided method ids doesn't exist"],
  ['accessors', 'auth_method_accessors', authMount, 'one of the auth method accessors provided is invalid'],
  ['types', 'auth_method_types', mountOfType, 'one of the auth method types provided is invalid'],
  ['groupIds', 'identity_group_ids', groupHead, "one of the provided group ids doesn't exist"],
  ['entityIds', 'identity_entity_ids', sharedEntity, "one of the provided entity ids doesn't exist"],
] as const;

const NO_LISTS = { methodIds: [], accessors: [], types: [], groupIds: [], entityIds: [] };

const NO_TARGET =
  'One of auth_method_accessors, auth_method_types, identity_group_ids, identity_entity_ids must be specified';

const enforcementRoute = route(mfaEnforcement, {
  async read({ tx, fields }) {
    const enforcement = await enforcementByName(tx, fields.name);
    return enforcement === undefined ? {} : { data: shown(tx, enforcement) };
  },
  update: (call) => writeEnforcement(call),
  async delete({ tx, fields }) {
    tx.delete(ENFORCEMENTS + fields.name);
    return NO_CONTENT;
  },
});

export const enforcementRoutes: readonly Route[] = [
  route(mfaEnforcements, {
    async list({ tx }) {
      const all = await allEnforcements(tx);
      const infos = Object.fromEntries(all.map((one) => [one.name, shown(tx, one)]));
      return { data: { keys: all.map(({ name }) => name), key_info: infos } };
    },
  }),
  /**
   * The route of one enforcement. Only a performance secondary knows its local mounts, so it validates the auth mounts in a write
   * before it forwards the write to the primary.
   */
  withSubject(enforcementRoute, async (call: Call) => {
    const { tx, request, fields } = call;
    if (request.operation === 'update' && request.forwarded === undefined) {
      const before = await enforcementByName(tx, fields.name);
      for (const list of LISTS.filter(isOfMounts)) await checkItems(call, list, before?.[list[0]]);
    }
    return SHARED_SUBJECT;
  }),
];

/** Creates or updates an enforcement. An imported one keeps its ID, and may refer to items that do not exist here yet. */
export async function writeEnforcement(call: Call, importedId?: string): Promise<Response> {
  const { tx, env, request, fields } = call;
  const { name } = fields;
  if (!fields.mfa_method_ids?.length) throw badRequest('missing method ids');
  if (LISTS.slice(1).every(([, field]) => fields[field] === undefined)) throw badRequest(NO_TARGET);
  const before = await enforcementByName(tx, name);
  if (before === undefined && (await tx.list(ENFORCEMENTS)).length >= ENFORCEMENTS_MAX)
    throw badRequest(`the limit of ${ENFORCEMENTS_MAX} login enforcements is reached`);
  let enforcement: Enforcement = {
    ...NO_LISTS,
    ...before,
    id: importedId ?? before?.id ?? uuid(env.entropy),
    name,
  };
  for (const list of LISTS) {
    const [property, field] = list;
    const isTrusted = importedId !== undefined || (request.forwarded !== undefined && isOfMounts(list));
    if (property === 'methodIds') await checkItems(call, list);
    else if (!isTrusted) await checkItems(call, list, enforcement[property]);
    enforcement = { ...enforcement, [property]: [...new Set(fields[field] ?? enforcement[property])] };
  }
  await putEnforcement(tx, enforcement);
  return NO_CONTENT;
}

function isOfMounts([property]: List): boolean {
  return property === 'accessors' || property === 'types';
}

/**
 * Checks that a list's items exist. Those already `stored` may stay even if deleted since, because a client sends back what it
 * has read.
 */
async function checkItems(
  { tx, env, fields }: Call,
  list: List,
  stored: readonly string[] = [],
): Promise<void> {
  const pace = paceOf(env);
  const [, field, find, missing] = list;
  const known = new Set(stored);
  for (const item of new Set(fields[field])) {
    if (!known.has(item) && (await find(tx, item, pace)) === undefined)
      throw isOfMounts(list) ? await unknownMount(tx, missing) : badRequest(missing);
    await pace();
  }
}

function shown(tx: ReadTx, enforcement: Enforcement): Json {
  const lists = Object.fromEntries(LISTS.map(([list, field]) => [field, enforcement[list]]));
  return { id: enforcement.id, name: enforcement.name, ...lists, ...namespaceFields(tx) };
}

async function authMount(tx: ReadTx, accessor: string): Promise<unknown> {
  const mount = await mountByAccessor(tx, accessor);
  return mount?.table === 'auth' ? mount : undefined;
}

async function mountOfType(tx: ReadTx, type: string, pace: Pace): Promise<unknown> {
  const [mount] = await mountsAfter(tx, 'auth', { order: 'type', value: type }, '', 1);
  if (mount && publicType(mount) === type) return mount;
  const external = { order: 'type', value: EXTERNAL } as const;
  for await (const one of eachMount({ read: (work) => work(tx) }, pace, 'auth', external))
    if (publicType(one) === type) return one;
  return undefined;
}
