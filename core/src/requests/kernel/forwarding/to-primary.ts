/**
 * Forwards requests and identity changes from a performance secondary to its primary. A call is sent once, outside any
 * transaction and without blocking a seal or role change, and returns when its effects have been replicated here. A `Pass` is the
 * state of one request.
 */

import { assert } from '../../../base/assert.ts';
import { Refusal } from '../../../base/refusal.ts';
import { EntityNeeded, type IdentityWrite } from '../../../model/identity/change.ts';
import { reserveEntity } from '../../../model/identity/reserved-entity.ts';
import type { Json } from '../../../model/logical/request.ts';
import { forwardedQuery } from '../../../model/logical/snapshot-use.ts';
import type { CallResult } from '../../../replication/performance/secondary/secondary-role.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { storeLateWrite } from '../consistency/late-write.ts';
import { contextOf, type Pass } from '../matrix/pass.ts';
import { readmit } from '../routing/admission.ts';
import type { StepAside } from '../routing/gate.ts';
import { describeCaller } from './caller.ts';
import { noteOwnWrite, walWaitMs } from './freshness.ts';
import {
  decodeReply,
  IDENTITY_CALL,
  type IdentityMessage,
  originOf,
  REQUEST_CALL,
  type RequestMessage,
} from './messages.ts';
import { FORWARDING_TEXT as TEXT } from './texts.ts';

/** A token is useless until its entity is here, so a login waits at least this long for it, ms. */
const IDENTITY_WAIT_MS = 10_000;

/** Builds the message for the primary, in the transaction that authorized the request. */
export async function describe(pass: Pass): Promise<void> {
  const { request, target, tx } = pass;
  assert(tx !== undefined, 'a request is described in a transaction');
  const { operation, path, body, wrapTtlMs } = request;
  const caller =
    target.declaration.access === 'login'
      ? undefined
      : pass.caller && (await describeCaller(tx, pass.caller));
  const requestFields = { operation, path, body, query: forwardedQuery(request), wrapTtlMs };
  const client = await target.delegate?.describeClient(contextOf(pass));
  const message: RequestMessage = {
    ...originOf(request),
    ...requestFields,
    mountUuid: target.mount.uuid,
    caller,
    client,
  };
  pass.forwarding = { kind: 'described', message };
}

/** Sends the request to the primary, and throws the primary's refusal, if any. */
export async function forward(pass: Pass, stepAside: StepAside): Promise<void> {
  const { core, request, target, forwarding } = pass;
  assert(forwarding?.kind === 'described', 'a request is described before it is forwarded');
  const waitMs = Math.max(walWaitMs(core), target.declaration.access === 'login' ? IDENTITY_WAIT_MS : 0);
  pass.forwarding = { kind: 'sent' };
  const result = await call(pass, stepAside, REQUEST_CALL, forwarding.message, waitMs);
  if (core.nodeState() !== 'active') throw new Refusal(502, TEXT.interrupted);
  const { response, identity } = decodeReply(result.body);
  const late = result.isApplied ? [] : [TEXT.notArrived];
  const warnings = [...(response.warnings ?? []), ...late];
  // The primary has moved the warnings of a 204 into a header. Any others belong in a body.
  const withBody = warnings.length > 0 &&
    !response.raw &&
    (response.status ?? 204) === 204 && { status: 200 };
  pass.forwarding = {
    kind: 'answered',
    response: { ...response, warnings, ...withBody },
    index: result.index,
  };
  if (result.isApplied) pass.identityChanged = identity;
  else {
    noteOwnWrite(core, request, target.mount, result.hasArrived);
    await storeLateWrite(core, result.index);
  }
}

/**
 * Uses the primary's response as the handler's response. Both clusters have validated the request, so duplicate warnings are
 * removed.
 */
export function takeResponse(pass: Pass): void {
  const { forwarding, validated } = pass;
  assert(forwarding?.kind === 'answered', 'the primary has answered');
  pass.response = forwarding.response;
  const warnings = [
    ...pass.warnings,
    ...(validated?.warnings ?? []),
    ...(forwarding.response.warnings ?? []),
  ];
  pass.warnings = [...new Set(warnings)];
}

/** Asks the primary for the identity change that `needed` names. Throws `needed` if the change is not replicated here in time. */
export async function changeIdentity(pass: Pass, needed: IdentityWrite, stepAside: StepAside): Promise<void> {
  const { core, request } = pass;
  const change =
    needed instanceof EntityNeeded
      ? await core.store.transact((tx) =>
          reserveEntity(inNamespace(tx, request.namespace), core.env, needed.alias),
        )
      : needed.change;
  if (change === undefined) return;
  const message: IdentityMessage = { ...originOf(request), change };
  const result = await call(
    pass,
    stepAside,
    IDENTITY_CALL,
    message,
    Math.max(walWaitMs(core), IDENTITY_WAIT_MS),
  );
  readmit(pass);
  if (!result.isApplied) throw needed;
  pass.identityChanged = decodeReply(result.body).identity;
}

async function call(
  pass: Pass,
  stepAside: StepAside,
  name: string,
  body: Json,
  waitMs: number,
): Promise<CallResult> {
  const { core } = pass;
  const { clock, metrics } = core.env;
  const begun = clock.monotonic();
  try {
    return await stepAside(() => core.replication.performance.call(name, body, waitMs));
  } finally {
    metrics.sample(`vault.replication.rpc.client.${name}`, clock.monotonic() - begun);
  }
}
