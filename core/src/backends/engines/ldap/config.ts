/**
 * The config and rotate-root endpoints of the LDAP secrets engine. "Root" is the directory account (binddn) with which the engine
 * binds.
 */

import { ldapConfig, ldapRotateRoot } from '@holdfast/api/endpoints/ldap';
import { displayTime } from '../../../base/as-migrated.ts';
import { PASSWORD_LENGTH_MAX, PASSWORD_LENGTH_MIN } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import type { TtlLimits } from '../../../model/tokens/ttl.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';
import { deletePassword } from '../../accounts/password.ts';
import { hasUsers } from '../../accounts/serials.ts';
import { rotationWarnings } from '../../accounts/warnings.ts';
import {
  bindPasswordAfter,
  CONNECTIONS,
  type Connection,
  changedConnection,
  checkKeyPair,
  DIRECTORY,
  getConnection,
  getRoot,
  ROOT,
  type Root,
  shownConnection,
  storeConnection,
} from '../../directory/connection.ts';
import { hasRootAccount, rootAccount, rotate } from '../../directory/rotation.ts';
import { refuseWith } from '../../directory/session.ts';
import { connectionWarnings } from '../../directory/warnings.ts';
import { keepRoot } from './dynamic/kept.ts';
import { MANAGED } from './managed.ts';

export type Config = Connection & {
  readonly skipsImportRotation: boolean;
  /** The mount's TTL limits at the last write, for leases created outside a request. */
  readonly limits: TtlLimits;
};

type Call = Context<typeof ldapConfig>;

const USER_ATTRIBUTES: Readonly<Record<string, string>> = { ad: 'userPrincipalName', racf: 'racfid' };

/** Returns the root connection. Throws Refusal 400 while the engine cannot bind. */
export async function needRoot(view: ReadTx): Promise<Root<Config>> {
  const root = await getRoot<Config>(view);
  if (root === undefined) throw badRequest('missing LDAP configuration');
  if (!hasRootAccount(root)) throw badRequest('the LDAP configuration needs binddn and bindpass');
  return root;
}

async function updatedConfig(call: Call): Promise<Config> {
  const { fields, given } = call;
  const before = await getConnection<Config>(call.view);
  const connection = await changedConnection(call, before);
  const { binddn, discoverdn, upndomain, userdn, schema, password_policy: policy } = connection.settings;
  const hasLogin = binddn !== '' && (await bindPasswordAfter(call, connection)) !== '';
  if (!hasLogin && !discoverdn && upndomain === '' && userdn === '')
    throw badRequest('cannot derive UserBindDN: set binddn and bindpass');
  const { length = policy === '' ? (before?.passwordLength ?? 0) : 0, credential_type: type = '' } = fields;
  if (length !== 0 && policy !== '') throw badRequest("cannot set both 'password_policy' and 'length'");
  if (length !== 0 && (length < PASSWORD_LENGTH_MIN || length > PASSWORD_LENGTH_MAX))
    throw badRequest(`length must be between ${PASSWORD_LENGTH_MIN} and ${PASSWORD_LENGTH_MAX}`);
  if (!['', 'password', 'phrase'].includes(type))
    throw badRequest(`invalid credential_type ${JSON.stringify(type)}`);
  const userattr = given.has('userattr') ? fields.userattr : before?.settings.userattr;
  return {
    ...connection,
    settings: { ...connection.settings, userattr: userattr || (USER_ATTRIBUTES[schema] ?? 'cn') },
    passwordLength: length,
    usesPhrases: type === '' ? (before?.usesPhrases ?? false) : type === 'phrase',
    skipsImportRotation: fields.skip_static_role_import_rotation ?? before?.skipsImportRotation ?? false,
    limits: { defaultTtlMs: call.defaultLeaseTtlMs, maxTtlMs: call.maxLeaseTtlMs },
  };
}

async function store(call: Call): Promise<Response> {
  const config = await updatedConfig(call);
  const warnings = await connectionWarnings(call, config, (await call.view.scan(MANAGED, 1)).length > 0);
  await storeConnection(call, config);
  await setPlan(call.view, `search/${DIRECTORY}`, AT_ONCE);
  return warned(warnings);
}

async function read({ view }: Call): Promise<Response> {
  const root = await getRoot<Config>(view);
  if (root === undefined) return {};
  const { connection: config, password } = root;
  const { password_policy: policy, ...shown } = shownConnection(config);
  return {
    data: {
      ...shown,
      ...(policy !== '' && { password_policy: policy }),
      ...(config.passwordLength ? { length: config.passwordLength } : {}),
      ...(password.isRotated && { last_bind_password_rotation: displayTime(password, 'time') }),
      credential_type: config.usesPhrases ? 'phrase' : 'password',
      skip_static_role_import_rotation: config.skipsImportRotation,
    },
    warnings: await rotationWarnings(view, ROOT),
  };
}

async function remove({ view }: Call): Promise<Response> {
  if (await hasUsers(view, DIRECTORY)) await keepRoot(view);
  view.delete(CONNECTIONS + DIRECTORY);
  deletePassword(view, ROOT);
  await setPlan(view, ROOT, undefined);
  const hasAccounts = (await view.scan(MANAGED, 1)).length > 0;
  return warned(
    hasAccounts
      ? ['Without a configuration, the passwords of static roles and library sets are not rotated.']
      : [],
  );
}

export const configRoutes = [
  route(
    ldapConfig,
    {
      read,
      update: withExternalCall({ prepare: updatedConfig, call: checkKeyPair, handle: store }),
      delete: remove,
    },
    async ({ view }) => (await getConnection(view)) !== undefined,
  ),
  route(ldapRotateRoot, {
    update: withExternalCall({
      prepare: async ({ view }) => rootAccount(await needRoot(view)),
      call: (account, external) =>
        rotate(external, account).catch(refuseWith('failed to rotate the bind password')),
      handle: async () => NO_CONTENT,
    }),
  }),
];
