/**
 * The config and config/rotate-root endpoints of the LDAP auth method. "Root" is the directory account (binddn) with which the
 * mount searches for users.
 */

import { ldapAuthConfig, ldapAuthRotateRoot } from '@holdfast/api/endpoints/ldap-auth';
import { assert } from '../../../base/assert.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { isScheduled } from '../../accounts/schedule.ts';
import { rotationWarnings } from '../../accounts/warnings.ts';
import {
  bindPasswordAfter,
  CONNECTIONS,
  type Connection,
  changedConnection,
  checkKeyPair,
  DEFAULT_SETTINGS,
  DIRECTORY,
  getConnection,
  getRoot,
  ROOT,
  shownConnection,
  storeConnection,
  urlsIn,
} from '../../directory/connection.ts';
import { hasRootAccount, rootAccount, rotate } from '../../directory/rotation.ts';
import { refuseWith } from '../../directory/session.ts';
import { connectionWarnings } from '../../directory/warnings.ts';
import { tokenAfter } from '../old-token-fields.ts';
import { NO_PARAMETERS, shownTokenFields, type TokenParameters } from '../token-parameters.ts';
import { checkFilters } from './filters.ts';
import { GROUPS, USERS } from './mappings.ts';

export type Config = Connection & {
  readonly token: TokenParameters;
  /**
   * Set by a migration from a Vault snapshot whose entity aliases are the DN or UPN that each user binds as, instead of the value
   * of userattr.
   */
  readonly aliasIsBindName?: true;
};

type Call = Context<typeof ldapAuthConfig>;

const ALIASES_MAY_COLLIDE =
  'userfilter configured does not consider userattr and may result in colliding entity aliases on logins';

/** Sets `aliasIsBindName` in the stored configuration. */
export async function nameAliasesByBind(view: Tx): Promise<void> {
  const config = await getConnection<Config>(view);
  assert(config !== undefined, 'the configuration is stored first');
  putJson(view, CONNECTIONS + DIRECTORY, { ...config, aliasIsBindName: true } satisfies Config);
}

/** Returns the stored configuration updated with the request's fields. Throws Refusal 400 for invalid settings. */
async function updatedConfig(call: Call): Promise<Config> {
  const { fields, env } = call;
  const before = await getConnection<Config>(call.view);
  const connection = await changedConnection(call, before);
  const settings = { ...connection.settings, userattr: connection.settings.userattr.toLowerCase() };
  const rotationUrl = (fields.rotation_url ?? before?.rotationUrl ?? '').trim();
  urlsIn('rotation_url', rotationUrl);
  checkFilters(env, settings, before?.settings);
  if (
    isScheduled(connection.schedule) &&
    (settings.binddn === '' || (await bindPasswordAfter(call, connection)) === '')
  )
    throw badRequest('a rotation of the bind password needs binddn and bindpass');
  const token = tokenAfter(before?.token ?? NO_PARAMETERS, fields);
  // Terraform compares the policies as it wrote them.
  return {
    ...connection,
    settings,
    rotationUrl,
    ...(before?.aliasIsBindName && { aliasIsBindName: true }),
    token: { ...token, policies: fields.token_policies ?? token.policies },
  };
}

async function store(call: Call): Promise<Response> {
  const config = await updatedConfig(call);
  const warnings = [...(await connectionWarnings(call, config)), ...(await loginWarnings(call, config))];
  await storeConnection(call, config);
  const { userfilter, userattr } = config.settings;
  const filter = userfilter.toLowerCase();
  const considersAttribute = filter === '' || filter.includes('.userattr') || filter.includes(userattr);
  return warnedWith200(considersAttribute ? [] : [ALIASES_MAY_COLLIDE], warnings);
}

/** Returns warnings about how the change affects users who can log in today. */
async function loginWarnings({ view }: Call, { settings }: Config): Promise<readonly string[]> {
  const before = (await getConnection<Config>(view))?.settings;
  if (before === undefined || before.case_sensitive_names === settings.case_sensitive_names) return [];
  if ((await view.scan(USERS, 1)).length + (await view.scan(GROUPS, 1)).length === 0) return [];
  const applies = settings.case_sensitive_names ? 'spelled as in the directory' : 'in lower case';
  return [
    `case_sensitive_names has changed: existing entries of users/ and groups/ apply only if they are ${applies}.`,
  ];
}

async function read({ view }: Call): Promise<Response> {
  const config = await getConnection<Config>(view);
  return {
    data: {
      ...shownConnection(config ?? { settings: DEFAULT_SETTINGS }),
      rotation_url: config?.rotationUrl ?? '',
      alias_metadata: {},
      ...shownTokenFields(config?.token ?? NO_PARAMETERS),
    },
    warnings: await rotationWarnings(view, ROOT),
  };
}

async function accountToRotate({ view }: Context<typeof ldapAuthRotateRoot>) {
  const root = await getRoot(view);
  if (root === undefined || !hasRootAccount(root))
    throw badRequest('auth is not using authenticated search, no root to rotate');
  return rootAccount(root);
}

export const configRoutes = [
  route(ldapAuthConfig, {
    read,
    update: withExternalCall({ prepare: updatedConfig, call: checkKeyPair, handle: store }),
  }),
  route(ldapAuthRotateRoot, {
    update: withExternalCall({
      prepare: accountToRotate,
      call: (account, external) =>
        rotate(external, account).catch(refuseWith('failed to rotate the bind password')),
      handle: async () => NO_CONTENT,
    }),
  }),
];
