/** auth/token/renew, renew-self and renew-accessor. */
import type { Endpoint } from '@holdfast/api';
import { tokenRenew, tokenRenewAccessor, tokenRenewSelf } from '@holdfast/api/endpoints/auth-token';
import { DURATION_MS_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { lowerLimit } from '../../../base/time.ts';
import { entityOfToken } from '../../../model/identity/entity.ts';
import { presentGroups, syncExternalGroups } from '../../../model/identity/login.ts';
import { renewToken, type TokenRenewal } from '../../../model/leases/renew.ts';
import { authBlock } from '../../../model/logical/auth-block.ts';
import type { Backend, RenewalCall, RenewedTimes } from '../../../model/logical/backend.ts';
import { type Context, type Handler, type Route, route } from '../../../model/logical/context.ts';
import { withExternalCall } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { findMountInCluster } from '../../../model/mounts/table.ts';
import { lookupByAccessor, lookupToken } from '../../../model/tokens/lookup.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { TtlLimits } from '../../../model/tokens/ttl.ts';
import { callerOf, depsOf, inheritedPolicies, limitsOf } from './deps.ts';
import { getRole } from './role.ts';

/** The token to renew, with the mount that issued it. */
type RenewalInput = {
  readonly call: Context;
  readonly entry: TokenEntry;
  readonly text: string;
  readonly increment: number;
  readonly mount: MountEntry | undefined;
};

async function byText(call: Context<typeof tokenRenew>): Promise<RenewalInput> {
  const text = call.fields.token ?? '';
  if (text === '') throw badRequest('missing token ID');
  const entry = await lookupToken(call.tx, depsOf(call), text);
  if (entry === undefined) throw badRequest('token not found');
  return renewalInputOf(call, entry, text, call.fields.increment);
}

async function byCaller(call: Context<typeof tokenRenewSelf>): Promise<RenewalInput> {
  const { token, tokenText } = callerOf(call);
  return renewalInputOf(call, token, tokenText, call.fields.increment);
}

async function byAccessor(call: Context<typeof tokenRenewAccessor>): Promise<RenewalInput> {
  const accessor = call.fields.accessor ?? '';
  if (accessor === '') throw badRequest('missing accessor');
  const entry = await lookupByAccessor(call.tx, depsOf(call), accessor);
  if (entry === undefined) throw badRequest('invalid accessor');
  return renewalInputOf(call, entry, '', call.fields.increment);
}

async function renewalInputOf(
  call: Context,
  entry: TokenEntry,
  text: string,
  increment: number,
): Promise<RenewalInput> {
  const mount = (await findMountInCluster(call.tx, entry.path))?.mount;
  // A closed auth method, listed in sys/closed, accepts no logins. So it cannot check whether the login would still succeed.
  if (mount?.closed) throw badRequest('lease is not renewable: its auth method is closed (see sys/closed)');
  return { call, entry, text, increment, mount };
}

/** Builds a renewal handler. A renewal is one transaction, unless the auth method first calls an external server. */
function renewalHandler<E extends Endpoint>(find: (call: Context<E>) => Promise<RenewalInput>): Handler<E> {
  return withExternalCall({
    prepare: async (call: Context<E>) => externalCheck(await find(call)),
    call: async (check, external) => ({ checked: await check?.(external) }),
    handle: async (call, { checked }) => renewAndRespond(await find(call), checked),
    async tryLocal(call) {
      const input = await find(call);
      return (await externalCheck(input)) === undefined ? renewAndRespond(input) : undefined;
    },
  });
}

/** Returns the auth method's check against an external server, or undefined if the renewal needs none. */
async function externalCheck({ call, mount, entry, increment }: RenewalInput) {
  if (mount === undefined || entry.type === 'batch') return undefined;
  const renewal = { ...renewalAt(call, mount, entry), incrementMs: boundedIncrement(increment) };
  return methodOf(call, mount)?.renewalCheck?.(await renewal.instance.view(call.tx), entry, renewal);
}

function boundedIncrement(ms: number): number {
  return Math.min(Math.max(0, ms), DURATION_MS_MAX);
}

function renewalAt({ tx, env, request, mounts }: Context, mount: MountEntry, entry: TokenEntry): RenewalCall {
  return {
    tx,
    env,
    request,
    instance: mounts.of(mount),
    presentGroups: () => presentGroups(tx, entry, mount.accessor),
  };
}

function methodOf({ backends }: Context, mount: MountEntry): Backend | undefined {
  return backends.find(({ kind, name }) => kind === 'auth' && name === mount.type);
}

async function renewAndRespond(
  { call, entry, text, increment, mount }: RenewalInput,
  checked?: unknown,
): Promise<Response> {
  const { tx } = call;
  const { groupAliases: fresh, ...times } = await (entry.role === ''
    ? timesOfLogin(call, mount, entry, checked)
    : timesOfRole(call, entry));
  const renewal: TokenRenewal = {
    incrementMs: boundedIncrement(increment),
    limits: limitsOfLogin(call, mount),
    ...times,
  };
  const result = await renewToken(tx, depsOf(call), entry, renewal);
  // Without a response from the provider, the entity only leaves groups whose alias was deleted or replaced.
  const groupAliases =
    fresh ?? (mount && entry.groupAliases && (await presentGroups(tx, entry, mount.accessor)));
  const entity = groupAliases === undefined ? undefined : await entityOfToken(tx, entry.entityId);
  if (groupAliases !== undefined && entity !== undefined && mount !== undefined) {
    await syncExternalGroups(call, entity.id, mount.accessor, groupAliases, mount.local);
  }
  const inherited = await inheritedPolicies(tx, result.entry);
  return {
    auth: authBlock(text, result.entry, inherited, result.ttlMs),
    warnings: result.warnings,
  };
}

/** The limits of the mount the token came from; those of auth/token when that one is gone or sets none. */
function limitsOfLogin(call: Context, mount: MountEntry | undefined): TtlLimits {
  const own = limitsOf(call);
  if (mount === undefined || mount.uuid === call.mount.uuid) return own;
  const maxTtlMs = mount.config.maxLeaseTtlMs || own.maxTtlMs;
  return { maxTtlMs, defaultTtlMs: Math.min(mount.config.defaultLeaseTtlMs || own.defaultTtlMs, maxTtlMs) };
}

/** Returns the current TTLs of the user or role that logged in. Batch tokens and root tokens are refused because of their type. */
async function timesOfLogin(
  call: Context,
  mount: MountEntry | undefined,
  entry: TokenEntry,
  checked: unknown,
): Promise<RenewedTimes> {
  if (mount === undefined || entry.type === 'batch') return {};
  const renewal = { ...renewalAt(call, mount, entry), checked };
  return methodOf(call, mount)?.renewedTimes?.(await renewal.instance.view(call.tx), entry, renewal) ?? {};
}

/** Returns the token role's current TTLs, within the maximum that the token's creator requested. */
async function timesOfRole(call: Context, entry: TokenEntry): Promise<RenewedTimes> {
  const role = await getRole(call.tx, entry.role);
  if (role === undefined) {
    throw badRequest(`original token role "${entry.role}" could not be found, not renewing`);
  }
  return {
    periodMs: role.periodMs,
    explicitMaxTtlMs: lowerLimit(
      entry.askedExplicitMaxTtlMs ?? entry.explicitMaxTtlMs,
      role.explicitMaxTtlMs,
    ),
  };
}

export const renewRoutes: readonly Route[] = [
  route(tokenRenew, { update: renewalHandler(byText) }),
  route(tokenRenewSelf, { update: renewalHandler(byCaller) }),
  route(tokenRenewAccessor, { update: renewalHandler(byAccessor) }),
];
