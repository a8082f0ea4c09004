/**
 * auth/<mount>/login/{username}.
 *
 * An unknown user costs a comparison with a hash that no password has, so that neither the response nor its timing reveals which
 * users exist (CVE-2025-6011).
 */

import { userpassLogin } from '@holdfast/api/endpoints/userpass';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type ExternalContext, withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { WrongCredentials } from '../lockout/wrong-credentials.ts';
import { checkBoundCidrs } from '../token-parameters.ts';
import { checkNewName, DUMMY_HASH, getUser, passwordWhitespaceWarning, userName } from './user.ts';

type Call = Context<typeof userpassLogin>;

type LoginInput = { readonly password: string; readonly hash: string; readonly remoteAddress: string };
/** Whether the password matches this particular hash. */
type PasswordCheck = { readonly hash: string; readonly matches: boolean };

async function prepareLogin({ view, fields, request }: Call): Promise<LoginInput> {
  const name = userName(fields.username);
  const { password = '' } = fields;
  if (password === '') throw badRequest('missing password');
  const user = await getUser(view, name);
  // The lockout keeps unknown names in memory.
  if (user === undefined) checkNewName(name);
  // Only a new password is limited to the 72 bytes that bcrypt reads. Old versions of Vault hashed the start of a longer one.
  return { password, hash: user?.passwordHash ?? DUMMY_HASH, remoteAddress: request.remoteAddress };
}

async function comparePassword(
  { password, hash, remoteAddress }: LoginInput,
  { env, signal }: ExternalContext,
): Promise<PasswordCheck> {
  return { hash, matches: await env.crypto.passwordMatches(password, hash, remoteAddress, signal) };
}

async function handle({ view, fields, request }: Call, { hash, matches }: PasswordCheck): Promise<Response> {
  const name = userName(fields.username);
  const user = await getUser(view, name);
  // The password may have been changed since it was compared.
  if (!matches || user?.passwordHash !== hash) {
    const whitespaceWarning = passwordWhitespaceWarning(fields.password ?? '');
    const errors = [
      'invalid username or password',
      ...(whitespaceWarning === undefined ? [] : [whitespaceWarning]),
    ];
    throw new WrongCredentials(errors, user !== undefined);
  }
  const { token } = user;
  checkBoundCidrs(token, request);
  return {
    grant: {
      ...token,
      displayName: name,
      metadata: { username: name },
      renewable: true,
      alias: { name },
    },
  };
}

export const loginRoute = route(userpassLogin, {
  update: withExternalCall({ prepare: prepareLogin, call: comparePassword, handle }),
});
