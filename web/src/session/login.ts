/** Starting, renewing and ending a session. */

import type { Endpoint } from '@holdfast/api';
import { tokenLookupSelf, tokenRenewSelf, tokenRevokeSelf } from '@holdfast/api/endpoints/auth-token';
import { sysInternalUiMounts } from '@holdfast/api/endpoints/sys-internal';
import type { MfaRequirement } from '@holdfast/api/mfa';
import { type ApiResponse, call, type Json } from '../api/call.ts';
import { isDenied } from '../api/denied.ts';
import { hasStatus, ServerError } from '../api/server-error.ts';
import { list, object } from '../cluster/json-fields.ts';
import { chrootStore, isWithin, learnChroot, namespaceStore, parseNamespace } from './namespace.ts';
import {
  beginSession,
  forgetSession,
  type Session,
  sessionStore,
  storedToken,
  updateSession,
} from './session.ts';

/** The result of a login: a token, or the MFA requirement that must be met to get one. */
export type LoginOutcome = string | MfaRequirement;

/**
 * Requests about the token itself go to the root namespace. The server finds the token's namespace by itself, and the current one
 * may have been deleted.
 */
const OF_TOKEN = { namespace: '' } as const;

/** Looks the token up and starts a session. Throws ServerError when it is not valid. */
export async function loginWithToken(token: string, keep: boolean): Promise<void> {
  beginSession(await lookUp(token), keep);
}

/**
 * Logs in at an auth method. `mount` is its path with `auth/` and a trailing slash, such as `auth/userpass/`, and `endpoint` is
 * the login endpoint of its type.
 */
export async function loginAt(
  mount: string,
  endpoint: Endpoint,
  values: Readonly<Record<string, string>>,
): Promise<LoginOutcome> {
  return outcomeOf(await call(endpoint, 'update', values, { mount, token: null }));
}

/** Extracts the token or the MFA requirement from a login response. Throws if it has neither. */
export function outcomeOf({ auth, status }: ApiResponse): LoginOutcome {
  const { client_token: token, mfa_requirement: requirement } = auth ?? {};
  // The server's own response has this shape.
  if (requirement) return requirement as MfaRequirement;
  if (typeof token !== 'string')
    throw new ServerError(status, []).withAdvice(
      'The login response contains no token. Check the method and its path.',
    );
  return token;
}

/** Resumes the session after a reload with the token that the user asked to keep, if it is still valid. */
export async function resumeSession(): Promise<void> {
  const token = storedToken();
  if (token === undefined) return;
  try {
    beginSession(await lookUp(token), true);
  } catch (error) {
    // A server that does not answer yet is no reason to throw the token away.
    if (hasStatus(error, 403)) forgetSession('expired');
  }
}

async function lookUp(token: string): Promise<Session> {
  try {
    return sessionOf(token, (await call(tokenLookupSelf, 'read', {}, { token, ...OF_TOKEN })).data);
  } catch (error) {
    if (!isDenied(error)) throw error;
    // A token without the default policy may not look itself up, but can be valid. Accept it if it can access a secrets engine:
    // the server shows mount accessors only to a valid token.
    const { data } = await call(sysInternalUiMounts, 'read', {}, { token });
    const mounts = Object.values(object(data['secret']) ?? {}).map(object);
    if (!mounts.some((mount) => mount?.['accessor'] && !/cubbyhole$|system$/.test(String(mount['type']))))
      throw error;
    return {
      token,
      isOpaque: true,
      displayName: 'token',
      identity: identityOf({}, token),
      namespace: namespaceStore.get(),
      policies: [],
      expires: undefined,
      renewable: false,
    };
  }
}

function sessionOf(token: string, data: Json): Session {
  learnChroot(data);
  const own = parseNamespace(String(data['namespace_path'] ?? ''));
  return {
    token,
    displayName: typeof data['display_name'] === 'string' ? data['display_name'] : 'token',
    identity: identityOf(data, token),
    namespace: isWithin(own, chrootStore.get()) ? own : chrootStore.get(),
    policies: [...new Set([...list(data['policies']), ...list(data['identity_policies'])].map(String))],
    expires: typeof data['expire_time'] === 'string' ? Date.parse(data['expire_time']) : undefined,
    renewable: data['renewable'] === true,
  };
}

/**
 * Identifies the user of a token: by the entity, or else by the login path and name. A token that was created directly is
 * identified only by itself, whatever its name.
 */
export function identityOf(data: Json, token: string): string {
  const { entity_id: entity, path, display_name: name } = data;
  // Include the namespace, because its administrator can choose entity IDs that equal those of another namespace.
  const where = data['namespace_path'] ? `${String(data['namespace_path'])} ` : '';
  if (typeof entity === 'string' && entity !== '') return `${where}entity ${entity}`;
  const named = name !== undefined && name !== '';
  if (!named || String(path).startsWith('auth/token/')) return `token ${token}`;
  return `${where}login ${String(path)} ${String(name)}`;
}

export async function renewSession(): Promise<ApiResponse> {
  const answer = await call(tokenRenewSelf, 'update', {}, OF_TOKEN);
  const { session } = sessionStore.get();
  if (session !== undefined) {
    const { token: _, ...facts } = await lookUp(session.token);
    updateSession(facts);
  }
  return answer;
}

/** Forgets the token here; it stays valid for all others who hold it. */
export function logOut(): void {
  forgetSession('logout');
}

/** Revokes the token and everything created with it, then forgets it here. */
export async function revokeSession(): Promise<void> {
  await call(tokenRevokeSelf, 'update', {}, OF_TOKEN);
  forgetSession('logout');
}
