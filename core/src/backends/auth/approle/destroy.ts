/**
 * Destroys a secret ID, given by value or by accessor. An unknown one may have been lost in a failover, so its destruction is
 * recorded (`markEnded`), and a put-back does not revive it. One that is valid under another role is never treated as lost.
 */

import type { Endpoint } from '@holdfast/api';
import type { Env } from '../../../base/env.ts';
import { isUuid, lowerUuid } from '../../../base/ids.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Context, Handler } from '../../../model/logical/context.ts';
import { nothingEndedWarning } from '../../../model/logical/ended.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import { type MountEntry, mountPrefix } from '../../../model/mounts/mount.ts';
import { lostWarning, mayLackWrites, siblingMounts } from '../../../replication/lost-items.ts';
import { readUnvalidated } from '../../../storage/barrier/bulk.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { type ReadTx, withoutWrites } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { getRole, keyedHash, noSuchRole, ROLES, type Role } from './role.ts';
import {
  endedName,
  type FoundSecretId,
  findByAccessor,
  findSecretId,
  removeSecretId,
  secretIdsOf,
  unknownAccessor,
} from './secret-id.ts';

type Call = Omit<Context, 'fields'> & { readonly fields: { readonly role_name: string } };
type Find = (ids: ReadTx, env: Env, role: Role, given: string) => Promise<FoundSecretId | undefined>;

/** How a request identifies its secret ID. */
type Selector = {
  readonly find: Find;
  /**
   * Whether the other roles must be searched for a secret ID that `role` lacks. `mayLackWrites` is true if a failover or restore
   * may have lost writes to the mount.
   */
  readonly needsSearch: (call: Call, given: string, role: Role | undefined) => Promise<boolean>;
  /** Builds the response for an unknown secret ID. `isUnused`: every role was searched, and none has it. */
  readonly unknown: (
    call: Call,
    given: string,
    role: Role | undefined,
    isUnused: boolean,
  ) => Promise<Response>;
};

type Search = { readonly given: string; readonly mounts: readonly MountEntry[] };

const ROLES_PER_PAGE = 100;

const OTHER_ROLE_MESSAGE = 'the secret ID belongs to another role or auth method, and was not destroyed';

/** Finds the secret ID to destroy by its value. */
export const BY_SECRET_ID: Selector = {
  find: findSecretId,
  needsSearch: async (call, _text, role) => role !== undefined || mayLackWrites(call, call.mount),
  async unknown(call, text, role, isUnused) {
    const { env, mount, fields } = call;
    if (role === undefined) {
      if (!isUnused || !(await mayLackWrites(call, call.mount)))
        throw badRequest(noSuchRole(fields.role_name));
      // Without the role's key the secret ID cannot be recognized later.
      await call.markEnded(endedName(mount, 'role', fields.role_name));
      return warned([lostWarning('role')]);
    }
    if (!isUnused) throw badRequest(OTHER_ROLE_MESSAGE);
    for (const one of new Set([text, lowerUuid(text)]))
      await call.markEnded(endedName(mount, 'hash', keyedHash(env, role.key, one)));
    // The status is 204, as in Vault and in all earlier releases.
    return warned([nothingEndedWarning('secret ID of this role')]);
  },
};

/** Finds the secret ID to destroy by its accessor. */
export const BY_ACCESSOR: Selector = {
  find: findByAccessor,
  needsSearch: async (call, accessor) => isUuid(accessor) && mayLackWrites(call, call.mount),
  async unknown(call, accessor, role, isUnused) {
    const { mount, fields } = call;
    if (!isUnused || !(await mayLackWrites(call, call.mount)))
      throw role ? new Refusal(404, unknownAccessor(accessor)) : badRequest(noSuchRole(fields.role_name));
    await call.markEnded(endedName(mount, 'accessor', `${fields.role_name}/${accessor}`));
    return warned([lostWarning(role ? 'secret ID' : 'role')]);
  },
};

/**
 * Builds a destroy handler. The search runs between two transactions: inside one, it would conflict with every role write until
 * it ran exclusively.
 */
export function destroying<E extends Endpoint>(
  { find, needsSearch, unknown }: Selector,
  givenIn: (call: Context<E>) => readonly [call: Call, given: string],
): Handler<E> {
  const remove = async (call: Call, given: string, role: Role | undefined): Promise<boolean> => {
    if (role === undefined) return false;
    const ids = secretIdsOf(call, role);
    const found = await find(ids, call.env, role, given);
    if (found !== undefined) removeSecretId(ids, role, found);
    return found !== undefined;
  };
  return withExternalCall({
    isReadOnly: true,
    async tryLocal(context: Context<E>) {
      const [call, given] = givenIn(context);
      const role = await getRole(call.view, call.fields.role_name);
      if (await remove(call, given, role)) return NO_CONTENT;
      return (await needsSearch(call, given, role)) ? undefined : unknown(call, given, role, false);
    },
    prepare: (context) => searchFor(...givenIn(context)),
    call: async (search, external) => !(await isInAnyRole(external, search, find)),
    async handle(context, isUnused) {
      const [call, given] = givenIn(context);
      const role = await getRole(call.view, call.fields.role_name);
      return (await remove(call, given, role)) ? NO_CONTENT : unknown(call, given, role, isUnused);
    },
  });
}

async function searchFor(call: Call, given: string): Promise<Search> {
  const mounts = [call.mount];
  // A custom secret ID may be guessable, and the response must not confirm a guess about another mount.
  if (isUuid(given)) for await (const other of siblingMounts(call)) mounts.push(other);
  return { given, mounts };
}

/** Searches every role, because a successful response must not leave the secret ID valid. */
async function isInAnyRole(
  { env, readAll }: ExternalContext,
  { given, mounts }: Search,
  find: Find,
): Promise<boolean> {
  const pace = paceOf(env);
  for (const mount of mounts) {
    const searchPage = async (whole: ReadTx, after: string | undefined) => {
      const tx = withoutWrites(inNamespace(whole, mount.namespace));
      const view = viewOf(tx, mountPrefix(mount));
      const roleHasSecretId = async (key: string) => {
        const role = await getJson<Role>(view, key);
        return (
          role !== undefined &&
          (await find(secretIdsOf({ tx, view, mount }, role), env, role, given)) !== undefined
        );
      };
      const keys = await view.scan(ROLES, ROLES_PER_PAGE, after);
      return { keys, isFound: (await Promise.all(keys.map(roleHasSecretId))).includes(true) };
    };
    for (let after: string | undefined; ;) {
      await pace();
      const { keys, isFound } = await readUnvalidated({ read: readAll }, (tx) => searchPage(tx, after));
      if (isFound) return true;
      if (keys.length < ROLES_PER_PAGE) break;
      after = keys.at(-1);
    }
  }
  return false;
}
