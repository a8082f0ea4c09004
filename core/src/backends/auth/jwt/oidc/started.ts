/**
 * Browser logins in progress. They are held in memory only, each for one use and a limited time: after a seal or a
 * failover users start again.
 */

import { toBase64Url } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { SharedCache } from '../../../../base/shared-cache.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import { ownerOfMount, type PoolSlot } from '../../../../model/logical/instance.ts';

export type StartedLogin = {
  readonly role: string;
  /** Of the client that began it. */
  readonly remoteAddress: string;
  readonly redirectUri: string;
  /** What the token of the issuer has to repeat. */
  readonly nonce: string;
  /** The secret of PKCE (RFC 7636); '' when no code is asked for. */
  readonly verifier: string;
  /** What the client has to repeat; '' when it gave nothing. */
  readonly clientNonce: string;
  /** Wall clock, ms: the person has to have logged in to the issuer since; 0 at any time. */
  readonly loggedInSince: number;
  /** What the browser posted. */
  readonly posted?: { readonly code: string; readonly idToken: string };
  /** What the issuer gave for a code before an outage ended the request. It takes a code only once. */
  redeemed?: { readonly code: string; readonly idToken: string; readonly accessToken: string };
};

/** `mount` is a UUID: a state is valid only at the mount that issued it. */
type Kept = StartedLogin & { readonly mount: string; readonly until: number };

type Mount = Pick<ExternalContext, 'env' | 'instance'>;

const LOGIN_MS_MAX = 10 * 60_000;
/** Of all mounts together: far more than log in within that time. */
const LOGINS_MAX = 50_000;

const LOGINS_BY_STATE: PoolSlot<SharedCache<Kept>> = {
  create: () => new SharedCache(LOGINS_MAX),
  evict: (logins, uuid) => logins.deleteOwner(uuid),
};

function keep({ instance }: Mount, state: string, login: Kept): void {
  instance.pool(LOGINS_BY_STATE).set(ownerOfMount(instance, login.remoteAddress), state, login);
}

function find({ env, instance }: Mount, state: string): Kept | undefined {
  const login = instance.pool(LOGINS_BY_STATE).get(state);
  return login?.mount === instance.uuid && login.until > env.clock.monotonic() ? login : undefined;
}

/** An unpredictable text for an address. */
export function unguessable(env: Env): string {
  return toBase64Url(env.entropy.bytes(32));
}

/** Keeps a login that begins, and gives its state. */
export function begin(at: Mount, login: StartedLogin): string {
  const { env, instance } = at;
  const state = `st_${unguessable(env)}`;
  const now = env.clock.monotonic();
  instance.pool(LOGINS_BY_STATE).deleteExpired(({ until }) => until <= now);
  keep(at, state, { ...login, mount: instance.uuid, until: now + LOGIN_MS_MAX });
  return state;
}

/** Keeps what the browser posted with a login that has begun; false when there is none. */
export function post(at: Mount, state: string, posted: StartedLogin['posted']): boolean {
  const key = stateOf(state);
  const login = find(at, key);
  if (login === undefined || posted === undefined) return false;
  keep(at, key, { ...login, posted });
  return true;
}

/** The login of `state`, which is then over. */
export function end(at: Mount, state: string): Kept | undefined {
  const key = stateOf(state);
  const login = find(at, key);
  if (login === undefined) return undefined;
  at.instance.pool(LOGINS_BY_STATE).delete(key);
  return login;
}

/** Takes back `end`, for the rest of the login's time. */
export function resume(at: Mount, state: string, login: Kept): void {
  keep(at, stateOf(state), login);
}

/** A state may come with the namespace that travelled in it. */
function stateOf(given: string): string {
  return given.trim().split(',', 1)[0] ?? '';
}
