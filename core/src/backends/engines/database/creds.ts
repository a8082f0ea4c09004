/**
 * creds/{name}: creates a dynamic user. A write-ahead lease is stored first, so that the user is dropped even if the request
 * fails (docs/decisions/0027-secrets-made-outside.md). A name `isUnique` if it contains a keyed hash of the user's serial number,
 * which no unrelated user can have. A user's state is `intended` while it is being created, and then `leased`.
 */

import { databaseCreds } from '@holdfast/api/endpoints/database';
import { DatabaseFailure, failedAs } from '../../../base/databases.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import {
  type ExternalContext,
  NothingCreated,
  withExternalCall,
} from '../../../model/logical/external-call.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { generatePassword } from '../../../model/policy/password-policy.ts';
import { failure } from '../../accounts/failure.ts';
import { lifetimeFor } from '../../accounts/life.ts';
import { matchScore, nameOf, plainDisplayName, serialHasher } from '../../accounts/names/mark.ts';
import { passwordPolicy } from '../../accounts/password.ts';
import { getSeed } from '../../accounts/seed.ts';
import { setUserState, takeSerial } from '../../accounts/serials.ts';
import { asRoot } from './account.ts';
import { clientCertificate } from './certificate.ts';
import { type Connection, connectionFor, dialectOf } from './connection.ts';
import { checkCredential } from './credential.ts';
import { unpacked } from './dialects/statements.ts';
import { databaseEvent } from './events.ts';
import { choosesNames } from './external/settings.ts';
import { keepConnection } from './kept.ts';
import { getRole, passwordPolicyOf, type Role, templateOf } from './role.ts';
import { newPrivateKey, publicKeyOf } from './rsa-key.ts';
import { targetDigest, unlessRefused } from './session.ts';
import { dropUser, exists, expirationFor, forgetUser, type User } from './user.ts';
import type { NewUser, Users } from './users.ts';

type Call = Context<typeof databaseCreds>;
type UserRequest = Awaited<ReturnType<typeof prepareUser>>;
type CreatedUser = UserRequest & { readonly secret: Json };
/** What the client receives, and what is sent to the database besides the password. */
type Issued = { readonly secret: Json; readonly forDatabase?: Pick<NewUser, 'publicKey' | 'subject'> };

async function prepareUser(call: Call) {
  const { view, env, fields, caller } = call;
  const role = await getRole(view, fields.name);
  if (role === undefined) throw badRequest(`unknown role: ${fields.name}`);
  const connection = await connectionFor(view, role);
  checkRoleSupported(role, connection);
  const life = lifetimeFor(call, role);
  const password = generatePassword(
    env.entropy,
    await passwordPolicy(call.tx, passwordPolicyOf(role, connection)),
  );
  const id = await takeSerial(call, connection.name);
  const hash = serialHasher(env.crypto, await getSeed(view), id.connection, id.epoch)(id.serial);
  const naming = { template: templateOf(role, connection), hash, roleName: role.name };
  const isChosen = choosesNames(env, connection);
  const ofCaller = plainDisplayName(caller?.token.displayName ?? '');
  const rendered =
    isChosen || role.credential.type === 'client_certificate' ? nameOf(env, naming, ofCaller) : undefined;
  if (rendered === '') throw badRequest('the username template produces an empty name');
  const name = (isChosen && rendered) || '';
  const isUnique = isChosen && matchScore(env, naming, name) > 0;
  const hosts = dialectOf(connection)?.hostsIn?.(role.creation);
  const user: User = {
    ...id,
    name,
    isUnique,
    ...(hosts && { hosts }),
    role: role.name,
    revocation: role.revocation,
    maxTime: life.maxTime,
    target: targetDigest(env, connection),
    ...(connection.external && { isExternal: true }),
  };
  if (isUnique || !isChosen) setUserState(view, user, 'intended');
  await keepConnection(view, connection.name);
  return {
    role,
    connection,
    life,
    user,
    password,
    commonName: rendered ?? '',
    displayName: name || ofCaller,
  };
}

function checkRoleSupported({ credential, creation }: Role, connection: Connection): void {
  const isSql = !connection.external && dialectOf(connection)?.kind !== 'redis';
  if (connection.details.self_managed)
    throw badRequest('a self-managed connection has no root user, and serves static roles only');
  checkCredential(credential, connection);
  if (isSql && unpacked(creation).length === 0) throw badRequest('empty creation statements');
}

async function issue(
  { role, life, password, commonName }: UserRequest,
  external: ExternalContext,
): Promise<Issued> {
  const { type, config } = role.credential;
  if (type === 'password') return { secret: { password } };
  if (type === 'rsa_private_key') {
    const key = await newPrivateKey(external, config.key_bits);
    return { secret: { rsa_private_key: key }, forDatabase: { publicKey: publicKeyOf(external.env, key) } };
  }
  return {
    secret: await clientCertificate(external, config, commonName, expirationFor(life.expireTime)),
    // RFC 4514, section 2.4.
    forDatabase: { subject: `CN=${commonName.replace(/^#|[,+"\\<>;]/g, '\\$&')}` },
  };
}

async function createUser(prepared: UserRequest, external: ExternalContext): Promise<CreatedUser> {
  const { role, connection, user, password } = prepared;
  const { secret, forDatabase: credentialFields } = await issue(prepared, external);
  try {
    const name = await asRoot(
      external,
      connection,
      (users) => create(prepared, credentialFields, users, external),
      {
        secret: password,
      },
    );
    // The request may still fail, and the write-ahead lease must then find the user.
    if (connection.external)
      await external.write(async (view) => setUserState(view, user, { createdAs: name }));
    return {
      ...prepared,
      secret,
      user: name === user.name ? user : { ...user, name, isUnique: false, isNamedByPlugin: true },
    };
  } catch (error) {
    external.instance.notify(databaseEvent('creds-create-fail', role.name));
    if (!(error instanceof DatabaseFailure)) throw error;
    const refusal = failure(`failed to create user: ${error.message}`);
    if (error.kind === 'lost') throw refusal;
    await forgetUser(external, user);
    throw new NothingCreated(refusal.status, refusal.errors);
  }
}

/**
 * Creates the user, and returns its name. If a user may have been left in the database, the failure has the kind `lost` (unknown
 * outcome), so that the write-ahead lease drops it.
 */
async function create(
  { role, connection, life, user, password, displayName }: UserRequest,
  credentialFields: Issued['forDatabase'],
  users: Users,
  external: ExternalContext,
): Promise<string> {
  const isNew = user.isUnique || (await exists(users, user)) === false;
  if (isNew && !user.isUnique) await external.write(async (view) => setUserState(view, user, 'intended'));
  // Redis would add the password to the user that has the name.
  if (!isNew && dialectOf(connection)?.kind === 'redis')
    throw new DatabaseFailure('refused', `user "${user.name}" already exists`);
  try {
    return await users.create({
      name: user.name,
      password,
      displayName,
      roleName: role.name,
      credentialType: role.credential.type,
      ...credentialFields,
      statements: role.creation,
      rollbackStatements: role.rollback,
      expiresAt: expirationFor(external.env.clock.now() + life.ttlMs),
    });
  } catch (error) {
    // A plugin rolls back by itself.
    if (!failedAs(error, 'refused') || !isNew || connection.external) throw error;
    if (role.rollback.length > 0) await users.drop(role.rollback, user).catch(unlessRefused);
    // MySQL keeps the user when a later statement fails, and so does PostgreSQL after a COMMIT among them.
    await dropUser(users, [], user).catch(() => {
      throw new DatabaseFailure('lost', error.message);
    });
    throw error;
  }
}

async function handle(
  { view, instance }: Call,
  { role, life, user, secret }: CreatedUser,
): Promise<Response> {
  setUserState(view, user, 'leased');
  view.afterCommit(() => instance.notify(databaseEvent('creds-create', role.name)));
  // A certificate's expiry is fixed.
  const renewable = role.credential.type !== 'client_certificate';
  return {
    data: { ...secret, username: user.name },
    lease: { ttlMs: life.ttlMs, maxTtlMs: role.maxTtlMs, renewable, internal: user },
    warnings: life.warnings,
  };
}

function leaseData({ user, life }: UserRequest): User {
  return { ...user, intendedEnd: expirationFor(life.expireTime) };
}

export const credsRoute = route(databaseCreds, {
  read: withExternalCall({ prepare: prepareUser, leaseData, call: createUser, handle }),
});
