/**
 * Serves, on a performance primary, the requests and identity changes that a secondary forwards. An identity change is the
 * entity, group memberships or MFA enrollment that a login on the secondary needs, and that only the primary may write. Each runs
 * as a request, with the same admission, durability and audit steps as any other. It creates no token, lease or wrapping token
 * here, and counts no failed login: the secondary does that.
 */

import { isObject } from '@holdfast/api/values';
import { assert } from '../../../base/assert.ts';
import { text } from '../../../base/bytes.ts';
import { Charge } from '../../../base/charge.ts';
import { readJsonExact } from '../../../base/json.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { badRequest, permissionDenied, Refusal } from '../../../base/refusal.ts';
import type { IdentityChange } from '../../../model/identity/change.ts';
import { namesLocalAliases } from '../../../model/identity/group.ts';
import { applyIdentityChange } from '../../../model/identity/login.ts';
import type { Forwarded } from '../../../model/logical/forwarded.ts';
import { loginOf } from '../../../model/logical/grant.ts';
import type { Json, Request } from '../../../model/logical/request.ts';
import { mountByAccessor } from '../../../model/mounts/table.ts';
import type { PeerCall } from '../../../replication/performance/deps.ts';
import type { HttpResult } from '../answer.ts';
import { ownerOfToken } from '../bulkheads/request-charge.ts';
import type { Core } from '../core.ts';
import { DURABILITY_HEADER } from '../durability/await-secondaries.ts';
import type { Pass } from '../matrix/pass.ts';
import { callerFrom } from './caller.ts';
import { encodeReply, originOf, readIdentityMessage, readRequestMessage } from './messages.ts';
import { isReplicatedIn } from './placement.ts';
import { FORWARDING_TEXT as TEXT } from './texts.ts';

export type Handle = (request: Request) => Promise<HttpResult>;

/** The path under which the audit log shows an identity change. No client can request it. */
const IDENTITY_PATH = 'identity/replicated-login';

const UNSET = {
  token: undefined,
  wrapFormat: 'token',
  headers: {},
  listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
} as const;

/** Runs a forwarded client request through `handle`, and returns the reply for the secondary. */
export async function serveRequestCall(core: Core, call: PeerCall, handle: Handle): Promise<Json> {
  const message = readRequestMessage(call.body);
  const { operation, path, body, query, wrapTtlMs, mountUuid, caller, client } = message;
  const { secondaryId, mounts } = call;
  const forwarded: Forwarded = { kind: 'request', secondaryId, mounts, mountUuid, caller, client };
  // The secondary has charged the body. The primary charges what the handler reads, evaluates and returns.
  const charge = core.env.charges && new Charge(core.env.charges, secondaryId);
  const requestFields = { operation, path, body, query, wrapTtlMs, charge };
  charge?.hold();
  try {
    if (caller !== undefined) charge?.identify(ownerOfToken({ ...caller, id: secondaryId }));
    return await replyTo(core, handle({ ...UNSET, ...originOf(message), ...requestFields, forwarded }));
  } finally {
    charge?.release();
  }
}

/** Runs a forwarded identity change through `handle`, and returns the reply for the secondary. */
export function serveIdentityCall(core: Core, call: PeerCall, handle: Handle): Promise<Json> {
  const message = readIdentityMessage(call.body);
  const { change } = message;
  const forwarded: Forwarded = {
    kind: 'identity',
    secondaryId: call.secondaryId,
    mounts: call.mounts,
    change,
  };
  const requestFields = {
    operation: 'update',
    path: IDENTITY_PATH,
    body: change,
    query: {},
    wrapTtlMs: undefined,
  } as const;
  return replyTo(core, handle({ ...UNSET, ...originOf(message), ...requestFields, forwarded }));
}

/** Sets the caller to the one that the secondary has authenticated. */
export async function adoptCaller(pass: Pass): Promise<void> {
  const { tx, core, request } = pass;
  assert(tx !== undefined, 'a caller is adopted in a transaction');
  const caller = request.forwarded?.kind === 'request' ? request.forwarded.caller : undefined;
  if (caller === undefined) throw permissionDenied();
  pass.caller = await callerFrom(tx, core, caller, pass.request.charge);
}

/** Writes what an identity call asks for, or the entity of a forwarded login. */
export async function writeIdentity(pass: Pass): Promise<void> {
  const { tx, core, request, target, response } = pass;
  const { forwarded } = request;
  assert(tx !== undefined && forwarded !== undefined, 'identity is written for a secondary in a transaction');
  const login = response?.grant && loginOf(response.grant, target.mount);
  const change: IdentityChange | undefined =
    forwarded.kind === 'identity' ? forwarded.change : login && { ...login, kind: 'login' };
  if (change === undefined) return;
  if (change.kind === 'login' || change.kind === 'groups') {
    const mount = await mountByAccessor(tx, change.mountAccessor);
    // A mount that the primary lacks is a local one of the secondary.
    const isOfSecondary =
      mount === undefined && change.kind === 'groups' && (await namesLocalAliases(tx, change));
    if (!isOfSecondary && (mount?.table !== 'auth' || !isReplicatedIn(forwarded.mounts, mount)))
      throw badRequest(TEXT.notReplicated);
  }
  pass.identityChanged = await applyIdentityChange(tx, core.env, change);
}

/** The body of the response to a forwarded request. */
export function forwardedResponseBody(
  { envelope, durability, identityChanged }: Pass,
  response: Pass['response'],
): Json {
  assert(response !== undefined, 'the handler has answered');
  const composed = envelope?.['warnings'];
  return encodeReply({
    response: {
      ...response,
      ...(Array.isArray(composed) && { warnings: composed }),
      ...(durability !== undefined && { headers: { ...response.headers, [DURABILITY_HEADER]: durability } }),
    },
    identity: identityChanged,
  });
}

async function replyTo({ env }: Core, answering: Promise<HttpResult>): Promise<Json> {
  const { status, body } = await answering;
  const document = await runPaced(readJsonExact(text(body)), paceOf(env));
  assert(isObject(document), 'the answer to a forwarded request is a JSON object');
  if (status === 200) return document;
  const { errors, ...more } = document;
  throw new Refusal(status, Array.isArray(errors) ? errors : [], more);
}
