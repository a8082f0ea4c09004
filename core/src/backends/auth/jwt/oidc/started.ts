/**
 * Browser logins in progress, keyed by their OAuth `state`. They are held in memory only, each for one use and a limited time:
 * after a seal or a failover users start again.
 */

import { toBase64Url } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { SharedCache } from '../../../../base/shared-cache.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import { ownerOfMount, type PoolSlot } from '../../../../model/logical/instance.ts';

export type StartedLogin = {
  readonly role: string;
  /** The address of the client that started it. */
  readonly remoteAddress: string;
  readonly redirectUri: string;
  /** The value that the ID token must repeat. */
  readonly nonce: string;
  /** The PKCE secret (RFC 7636); '' if no code is requested. */
  readonly verifier: string;
  /** The value that the client must repeat; '' if it gave none. */
  readonly clientNonce: string;
  /** The user must have authenticated with the issuer after this wall-clock time, ms; 0 for any time. */
  readonly loggedInSince: number;
  /** What the browser posted. */
  readonly posted?: { readonly code: string; readonly idToken: string };
  /** The tokens for a code that was redeemed before an outage ended the request. The issuer accepts a code only once. */
  redeemed?: { readonly code: string; readonly idToken: string; readonly accessToken: string };
};

/** `mount` is a UUID: a state is valid only at the mount that issued it. */
type PendingLogin = StartedLogin & { readonly mount: string; readonly until: number };

type Mount = Pick<ExternalContext, 'env' | 'instance'>;

const LOGIN_MS_MAX = 10 * 60_000;
/** The limit for all mounts together: far more than log in within that time. */
const LOGINS_MAX = 50_000;
/** A longer login counts as several: what a browser posts comes from a caller without a token. */
const LOGIN_CHARACTERS = 1024;

const LOGINS_BY_STATE: PoolSlot<SharedCache<PendingLogin>> = {
  create: () => new SharedCache(LOGINS_MAX),
  evict: (logins, uuid) => logins.deleteOwner(uuid),
};

function storeLogin({ instance }: Mount, state: string, login: PendingLogin): void {
  const text = JSON.stringify([state, login]);
  // Copies, because a string that was cut from a request's body keeps all of that in memory.
  const [key, copy]: [string, PendingLogin] = JSON.parse(text);
  const weight = Math.ceil(text.length / LOGIN_CHARACTERS);
  instance.pool(LOGINS_BY_STATE).set(ownerOfMount(instance, login.remoteAddress), key, copy, weight);
}

function find({ env, instance }: Mount, state: string): PendingLogin | undefined {
  const login = instance.pool(LOGINS_BY_STATE).get(state);
  return login?.mount === instance.uuid && login.until > env.clock.monotonic() ? login : undefined;
}

/** Generates an unpredictable, URL-safe string. */
export function unguessable(env: Env): string {
  return toBase64Url(env.entropy.bytes(32));
}

/** Records a new login, and returns its state. */
export function beginLogin(at: Mount, login: StartedLogin): string {
  const { env, instance } = at;
  const state = `st_${unguessable(env)}`;
  const now = env.clock.monotonic();
  instance.pool(LOGINS_BY_STATE).deleteExpired(({ until }) => until <= now);
  storeLogin(at, state, { ...login, mount: instance.uuid, until: now + LOGIN_MS_MAX });
  return state;
}

/** Attaches what the browser posted to a started login. Returns false if there is none. */
export function attachPosted(at: Mount, state: string, posted: StartedLogin['posted']): boolean {
  const key = stateOf(state);
  const login = find(at, key);
  if (login === undefined || posted === undefined) return false;
  storeLogin(at, key, { ...login, posted });
  return true;
}

/** Removes and returns the login with this `state`. */
export function takeLogin(at: Mount, state: string): PendingLogin | undefined {
  const key = stateOf(state);
  const login = find(at, key);
  if (login === undefined) return undefined;
  at.instance.pool(LOGINS_BY_STATE).delete(key);
  return login;
}

/** Undoes `takeLogin`, for the login's remaining time. */
export function restoreLogin(at: Mount, state: string, login: PendingLogin): void {
  storeLogin(at, stateOf(state), login);
}

/** Strips the namespace that a state may carry. */
function stateOf(given: string): string {
  return given.trim().split(',', 1)[0] ?? '';
}
