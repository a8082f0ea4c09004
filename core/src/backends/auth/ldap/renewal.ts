/** A renewal repeats the login with the password that the token keeps, as in Vault. */
import { assert } from '../../../base/assert.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import { checkPolicies } from '../role-renewal.ts';
import { type AuthResult, aliasOf, authenticateUser, configFor, rootForLogins, urlsOf } from './login.ts';
import { rightsOf } from './mappings.ts';
import type { Credentials } from './person.ts';

/** The LDAP login data that a token stores for its renewals. */
export type LdapLogin = Credentials & { readonly alias: string };

/** Returns the check that authenticates the user against the directory again before a renewal. */
export const ldapRenewalCheck: NonNullable<Backend['renewalCheck']> = async (view, token, { instance }) => {
  const root = await rootForLogins(view);
  const login = loginOf(token);
  // Send the password only to servers that the login used. Otherwise an administrator of the mount could collect the passwords of
  // past logins.
  const urls = urlsOf(root.connection).filter((url) => login.urls.includes(url));
  if (urls.length === 0)
    throw badRequest('failed to renew entry: url has changed since the login, not renewing');
  // Use this mount's external context: that of the request belongs to auth/token.
  return () =>
    instance.runExternal((external) => authenticateUser(external, root, { ...login, urls }), {
      isReadOnly: true,
    });
};

/** Returns the TTLs and group aliases of a renewal. Throws Refusal 400 if the password, the alias or the policies no longer match. */
export const ldapRenewal: NonNullable<Backend['renewedTimes']> = async (view, token, { checked }) => {
  assert(checked !== undefined, 'the directory is asked before each renewal');
  // `ldapRenewalCheck` has returned it.
  const result = checked as AuthResult;
  const { person } = result;
  if (person.kind === 'denied') throw badRequest('failed to renew entry: invalid credentials');
  const config = await configFor(view, result);
  // The groups of one person must not reach the entity of another.
  if (aliasOf(config, person).toLowerCase() !== loginOf(token).alias.toLowerCase())
    throw badRequest('failed to renew entry: the user has another entity alias now, not renewing');
  const { policies, groups } = await rightsOf(view, config, person);
  checkPolicies(policies, token);
  const { ttlMs, maxTtlMs, periodMs } = config.token;
  return { ttlMs, maxTtlMs, periodMs, groupAliases: groups };
};

function loginOf({ internal }: TokenEntry): LdapLogin {
  if (internal === undefined) throw badRequest('failed to renew entry: the token has no login to repeat');
  // This auth method's login stored it.
  return internal as LdapLogin;
}
