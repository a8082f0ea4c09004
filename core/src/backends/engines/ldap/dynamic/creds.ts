/**
 * creds/{name}: creates a dynamic user. A lease is stored first, so that the user is deleted even if the request fails
 * (docs/decisions/0027-secrets-made-outside.md). A name `isUnique` if it contains a keyed hash of the user's serial number, which
 * no unrelated entry can have. A user's state is `intended` while it is being created, and then `leased`.
 */
import { ldapCreds } from '@holdfast/api/endpoints/ldap';
import { DirectoryFailure, type DirectorySession, failedAs } from '../../../../base/directories.ts';
import { notFound } from '../../../../base/refusal.ts';
import { type Context, route } from '../../../../model/logical/context.ts';
import {
  type ExternalContext,
  NothingCreated,
  withExternalCall,
} from '../../../../model/logical/external-call.ts';
import type { Response } from '../../../../model/logical/request.ts';
import { failure } from '../../../accounts/failure.ts';
import { lifetimeFor } from '../../../accounts/life.ts';
import { exclusively } from '../../../accounts/locks.ts';
import { matchScore, nameOf, serialHasher } from '../../../accounts/names/mark.ts';
import { getSeed } from '../../../accounts/seed.ts';
import { setUserState, takeSerial } from '../../../accounts/serials.ts';
import { DIRECTORY } from '../../../directory/connection.ts';
import { newPassword, policyOf } from '../../../directory/passwords.ts';
import { asRoot } from '../../../directory/root.ts';
import { find } from '../../../directory/session.ts';
import { needRoot } from '../config.ts';
import { nameIn } from '../names.ts';
import { keepRoot } from './kept.ts';
import { getRole, templateOf } from './role.ts';
import { changesOf, displayNameFor } from './templates.ts';
import { checkUsername, type User, undo } from './user.ts';

type Call = Context<typeof ldapCreds>;
type UserRequest = Awaited<ReturnType<typeof prepareUser>>;

async function prepareUser(call: Call) {
  const { view, env } = call;
  const role = await getRole(view, nameIn(call));
  if (role === undefined) throw notFound();
  const root = await needRoot(view);
  const life = lifetimeFor(call, role);
  const password = newPassword(env.entropy, await policyOf(call.tx, root.connection));
  const id = await takeSerial(call, DIRECTORY);
  const hash = serialHasher(env.crypto, await getSeed(view), id.connection, id.epoch)(id.serial);
  const naming = { template: templateOf(role), hash, roleName: role.name };
  const displayName = displayNameFor(call.caller?.token.displayName ?? '');
  const name = nameOf(env, naming, displayName);
  checkUsername(name);
  const values = {
    name,
    password,
    role: role.name,
    displayName,
    issueTime: env.clock.now(),
    expireTime: life.expireTime,
  };
  const user: User = {
    ...{ ...id, ...values, kind: 'user', deletion: role.deletion },
    password: role.deletion.includes('.Password') ? password : '',
    isUnique: matchScore(env, naming, name) > 0,
  };
  const creation = changesOf(env, 'creation_ldif', role.creation, values);
  const rollback = role.rollback === '' ? [] : changesOf(env, 'rollback_ldif', role.rollback, values);
  if (user.isUnique) setUserState(view, user, 'intended');
  await keepRoot(view);
  return { root, role, life, user, password, creation, rollback };
}

async function createUser(prepared: UserRequest, external: ExternalContext): Promise<UserRequest> {
  const { root, user } = prepared;
  const run = () => asRoot(external, root, (session) => create(prepared, session, external));
  try {
    await (user.isUnique ? run() : exclusively(external, `user/${user.name.toLowerCase()}`, run));
    return prepared;
  } catch (error) {
    if (!(error instanceof DirectoryFailure)) throw error;
    const refusal = failure(`failed to create user: ${error.message}`);
    if (error.kind === 'lost') throw refusal;
    await external.write(async (view) => setUserState(view, user, undefined));
    throw new NothingCreated(refusal.status, refusal.errors);
  }
}

/**
 * Applies the changes of creation_ldif. If something may have been left in the directory, the failure has the kind `lost`
 * (unknown outcome), and the lease then runs deletion_ldif.
 */
async function create(
  { root, user, creation, rollback }: UserRequest,
  session: DirectorySession,
  external: ExternalContext,
): Promise<void> {
  if (!user.isUnique) {
    for (const { kind, dn } of creation) {
      if (kind === 'add' && (await find(session, root.connection.settings, { base: dn })).length > 0)
        throw new DirectoryFailure('refused', `the entry ${dn} already exists`);
    }
    await external.write(async (view) => setUserState(view, user, 'intended'));
  }
  for (const [at, change] of creation.entries()) {
    await session.change(change).catch(async (error: unknown) => {
      if (!(error instanceof DirectoryFailure)) throw error;
      const reason = `${change.kind} ${change.dn}: ${error.message}`;
      if (at === 0) throw new DirectoryFailure(error.kind, reason);
      if (rollback.length === 0 || !failedAs(error, 'refused')) throw new DirectoryFailure('lost', reason);
      await undo(session, root, rollback).catch((second: unknown) => {
        if (!(second instanceof DirectoryFailure)) throw second;
        throw new DirectoryFailure('lost', `${reason}; failed to roll back user creation: ${second.message}`);
      });
      throw new DirectoryFailure('refused', reason);
    });
  }
}

async function handle(
  { view }: Call,
  { role, life, user, password, creation }: UserRequest,
): Promise<Response> {
  setUserState(view, user, 'leased');
  return {
    data: { username: user.name, password, distinguished_names: creation.map(({ dn }) => dn) },
    lease: { ttlMs: life.ttlMs, maxTtlMs: role.maxTtlMs, renewable: true, internal: user },
    warnings: life.warnings,
  };
}

export const credsRoute = route(ldapCreds, {
  read: withExternalCall({ prepare: prepareUser, leaseData: ({ user }) => user, call: createUser, handle }),
});
