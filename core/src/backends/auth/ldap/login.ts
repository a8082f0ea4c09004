/** auth/<mount>/login/{username}. */

import { ldapAuthLogin } from '@holdfast/api/endpoints/ldap-auth';
import { DirectoryFailure } from '../../../base/directories.ts';
import { sameJson } from '../../../base/json.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { entityByFactors } from '../../../model/identity/entity.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { getConnection, getRoot, type Root, urlsIn } from '../../directory/connection.ts';
import { isUsableName } from '../../directory/names.ts';
import { hasRootAccount } from '../../directory/rotation.ts';
import { WrongCredentials } from '../lockout/wrong-credentials.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import type { Config } from './config.ts';
import { groupWarnings } from './groups.ts';
import { rightsOf, storedName } from './mappings.ts';
import { authenticate, type Credentials, type Denied, type DirectoryUser, userBindName } from './person.ts';

type Call = Context<typeof ldapAuthLogin>;

/** The result of authenticating the caller against the directory with these settings. */
export type AuthResult = { readonly settings: Config['settings']; readonly person: DirectoryUser | Denied };

/** It is stored with the token, for renewals. Active Directory allows 256 characters. */
const PASSWORD_LENGTH_MAX = 4096;

/**
 * Returns the directory connection with the mount's own bind account ("root"). Throws Refusal 400 if the mount is not configured
 * well enough for any login to work.
 */
export async function rootForLogins(view: ReadTx): Promise<Root<Config>> {
  const root = await getRoot<Config>(view);
  if (root === undefined) throw badRequest('ldap backend not configured');
  const { discoverdn, upndomain, userdn } = root.connection.settings;
  if (!discoverdn && !hasRootAccount(root) && upndomain === '' && userdn === '')
    throw badRequest('cannot derive UserBindDN: set userdn, upndomain, discoverdn, or binddn with bindpass');
  return root;
}

/**
 * Authenticates a user. Throws Refusal 500 with the reason if the directory neither accepts nor rejects the password, which does
 * not count towards a lockout.
 */
export async function authenticateUser(
  external: ExternalContext,
  root: Root<Config>,
  given: Credentials,
): Promise<AuthResult> {
  try {
    return { settings: root.connection.settings, person: await authenticate(external, root, given) };
  } catch (error) {
    if (!(error instanceof DirectoryFailure)) throw error;
    external.env.log
      .named('auth.ldap')
      .write('warn', 'a request to the directory failed', { reason: error.message });
    throw new Refusal(500, `ldap operation failed: ${error.message}`);
  }
}

/** Returns the configuration. Throws Refusal 503 if the result came from a different directory than the mount now has. */
export async function configFor(view: ReadTx, { settings }: AuthResult): Promise<Config> {
  const config = await getConnection<Config>(view);
  if (config === undefined || !sameJson(config.settings, settings))
    throw new Refusal(503, 'the configuration was changed during the request; try again');
  return config;
}

/** Returns the URLs of the directory servers. */
export function urlsOf({ settings }: Config): readonly string[] {
  return urlsIn('url', settings.url);
}

/** Returns the name of the user's entity alias. Throws Refusal 400 if the entry has no usable one. */
export function aliasOf(config: Config, person: DirectoryUser): string {
  const { settings, aliasIsBindName } = config;
  const ofEntry = aliasIsBindName
    ? userBindName(settings, storedName(config, person.name))
    : person.attributeValue;
  const alias = settings.username_as_alias ? person.name : ofEntry;
  if (alias === undefined || !isUsableName(alias)) throw badRequest('missing entity alias attribute value');
  return alias;
}

async function prepareLogin({ view, fields, request }: Call) {
  const { username: name, password = '' } = fields;
  if (name === '') throw badRequest('missing username');
  // A directory treats a bind without a password as anonymous, and reports success.
  if (password === '' || password.startsWith('\0'))
    throw badRequest('password cannot be of zero length when passwordless binds are being denied');
  if (password.length > PASSWORD_LENGTH_MAX)
    throw badRequest(`password length exceeds ${PASSWORD_LENGTH_MAX} characters`);
  const root = await rootForLogins(view);
  checkBoundCidrs(root.connection.token, request);
  return { root, name, password, urls: urlsOf(root.connection) };
}

async function handle({ tx, view, mount, fields, request }: Call, result: AuthResult): Promise<Response> {
  const { person } = result;
  if (person.kind === 'denied') {
    const isKnown =
      person.isKnown ||
      (isUsableName(fields.username) &&
        (await entityByFactors(tx, mount.accessor, fields.username)) !== undefined);
    throw new WrongCredentials('invalid credentials', isKnown);
  }
  const config = await configFor(view, result);
  checkBoundCidrs(config.token, request);
  const alias = aliasOf(config, person);
  // Vault shows the name as it was typed. Here a user can choose only between the entry's spelling and lower case.
  const name = fields.username === storedName(config, person.name) ? fields.username : person.name;
  const { policies, groups } = await rightsOf(view, config, person);
  return {
    data: {},
    warnings: groupWarnings(config.settings, person.groups),
    grant: {
      ...config.token,
      policies,
      displayName: name,
      metadata: { username: name },
      renewable: true,
      alias: { name: alias, metadata: { effectiveUsername: alias, name, rawUsername: name } },
      groupAliases: groups,
      internal: { name: person.name, password: fields.password, urls: urlsOf(config), alias },
    },
  };
}

export const loginRoute = route(ldapAuthLogin, {
  update: withExternalCall({
    prepare: prepareLogin,
    call: ({ root, ...given }, external) => authenticateUser(external, root, given),
    handle,
  }),
});
