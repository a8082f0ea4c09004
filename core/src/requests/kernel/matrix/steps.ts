/**
 * The individual steps of request processing, such as authenticate, authorize, handle and audit. Each reads and updates the state
 * of one request (`Pass`). `matrix.ts` defines which run, and in what order.
 */

import type { Endpoint } from '@holdfast/api';
import { AssertionError, assert } from '../../../base/assert.ts';
import { anonymous } from '../../../base/charge.ts';
import { inRanges } from '../../../base/cidr.ts';
import { Jobs } from '../../../base/jobs.ts';
import { isWithin, relativeTo } from '../../../base/namespace.ts';
import {
  badRequest,
  deniedByPolicy,
  invalidToken,
  permissionDenied,
  Refusal,
} from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import { OverShare } from '../../../base/shares.ts';
import { stepMeter } from '../../../base/step-meter.ts';
import { seconds } from '../../../base/time.ts';
import type { AuditRecord } from '../../../model/audit/broker.ts';
import { countEntity, countLease } from '../../../model/leases/creation-metrics.ts';
import { confirmLease, extendUnconfirmed, registerLease } from '../../../model/leases/register.ts';
import { authBlock, noteFirstLogin } from '../../../model/logical/auth-block.ts';
import { callerOf } from '../../../model/logical/caller.ts';
import type { Caller, Handler } from '../../../model/logical/context.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { grantToSpec } from '../../../model/logical/grant.ts';
import { isScan } from '../../../model/logical/request.ts';
import { withoutSnapshot } from '../../../model/logical/snapshot-use.ts';
import { engineNamed } from '../../../model/mounts/catalog.ts';
import { mountPrefix, mountRequestPath, publicType } from '../../../model/mounts/mount.ts';
import { createToken } from '../../../model/tokens/create.ts';
import { countCreation } from '../../../model/tokens/creation-metric.ts';
import { storedToken } from '../../../model/tokens/lookup.ts';
import { consumeUse } from '../../../model/tokens/use.ts';
import { wrapResponse } from '../../../model/wrapping/wrap.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { accessQuestion } from '../authorization/access-question.ts';
import { handleStream } from '../authorization/streams.ts';
import { EXTERNAL_CALL_MS_MAX } from '../bulkheads/external-runner.ts';
import { chargeAnonymous, ownerOfToken } from '../bulkheads/request-charge.ts';
import { takeCall } from '../bulkheads/request-shares.ts';
import { confirmRead, confirmSharedData } from '../consistency/standby-read.ts';
import { clusterState, tokenDeps } from '../core.ts';
import { awaitKeys } from '../durability/await-keys.ts';
import { awaitSecondaries } from '../durability/await-secondaries.ts';
import { confirmConsistent } from '../forwarding/freshness.ts';
import { adoptCaller, writeIdentity } from '../forwarding/from-secondary.ts';
import { admitForwarded, confirmReplicated, enforcePlacement } from '../forwarding/placement.ts';
import { describe, takeResponse } from '../forwarding/to-primary.ts';
import { reserveAhead, reserveLeases } from '../quotas/lease-steps.ts';
import { envelope, wrappedEnvelope } from '../response/envelope.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import { type Validated, validateFields } from '../validation/fields.ts';
import { checkRequestSyntax } from '../validation/strict-parsing.ts';
import { markDeleted } from './endings.ts';
import { forgetFailures, refuseLocked } from './lockout.ts';
import { refuseCommitted, requireMfa } from './mfa.ts';
import { auditedRequest, auditRecord, contextOf, effectiveTtls, type Pass } from './pass.ts';

/**
 * If the node fails while it creates a dynamic secret, the secret is revoked after this time. A running request extends the time
 * at each interval.
 */
const UNCONFIRMED_MS = 2 * EXTERNAL_CALL_MS_MAX;
const EXTENSION_INTERVAL_MS = 40_000;

function txOf(pass: Pass): Tx {
  assert(pass.tx !== undefined, 'this step runs inside a transaction');
  return pass.tx;
}

async function findCaller(pass: Pass): Promise<Caller | undefined> {
  const { token, remoteAddress, charge } = pass.request;
  if (token === undefined) return chargeAnonymous(pass.request);
  const tx = txOf(pass);
  const { clock, metrics } = pass.core.env;
  const begun = clock.monotonic();
  pass.checkBegun = begun;
  const entry = await storedToken(inNamespace(tx, undefined), tokenDeps(pass.core), token);
  const found = clock.monotonic();
  metrics.sample('vault.token.lookup', found - begun);
  if (entry === undefined) return chargeAnonymous(pass.request);
  charge?.identify(ownerOfToken(entry));
  if (entry.boundCidrs.length > 0 && !inRanges(remoteAddress, entry.boundCidrs, stepMeter(charge))) {
    charge?.identify(anonymous('responses', remoteAddress));
    return undefined;
  }
  const caller = await callerOf(tx, pass.core.memory, entry, token, pass.core.env, charge);
  const loaded = clock.monotonic();
  // Policies are loaded together, so each gets an equal share of the time.
  const { length } = caller.policies;
  if (length > 0) metrics.sample('vault.policy.get_policy', (loaded - found) / length, undefined, length);
  metrics.sample('vault.core.fetch_acl_and_token', loaded - begun);
  return caller;
}

/** Returns the operation for the policy check. Whether a write finds an existing entry decides between `create` and `update`. */
async function policyOperation(pass: Pass): Promise<NonNullable<Pass['operation']>> {
  if (pass.target.snapshot === 'recover') return 'recover';
  if (isScan(pass.request)) return 'scan';
  const { operation } = pass.request;
  if (pass.probe?.creates) return 'create';
  const exists = pass.target.route.exists;
  if (exists === undefined || operation !== 'update') return operation;
  pass.validated = fieldsOf(pass);
  return (await exists(contextOf(pass))) ? 'update' : 'create';
}

/** Returns the request without the name of a snapshot, which is not a parameter of the endpoint for validation or for policies. */
function ownRequest({ target, request }: Pass): Pass['request'] {
  return target.snapshot === undefined ? request : { ...request, query: withoutSnapshot(request.query) };
}

function fieldsOf(pass: Pass): Validated {
  const { target } = pass;
  const { operation, body, query } = ownRequest(pass);
  return validateFields(target.route.endpoint, operation, target.parameters, body, query);
}

function validate(pass: Pass): void {
  checkRequestSyntax(pass.core.config, pass.request);
  // A refusal after the credential check would reveal whether the credentials were right.
  if (pass.request.wrapTtlMs && (pass.target.declaration.access === 'login' || pass.target.delegate))
    checkWrapTtl(pass.request.wrapTtlMs);
  pass.validated ??= fieldsOf(pass);
  pass.warnings.push(...pass.validated.warnings);
}

/** Identifies the caller if the request has a valid token. Endpoints of this kind do not require one. */
async function identify(pass: Pass): Promise<void> {
  const caller = await findCaller(pass);
  if (caller === undefined && pass.request.token && pass.target.declaration.refusesEndedToken)
    throw invalidToken();
  pass.caller = caller && mayEnter(caller, pass) ? caller : undefined;
  pass.allowed = true;
}

async function authenticate(pass: Pass): Promise<void> {
  pass.caller = pass.settledCaller ?? (await findCaller(pass));
  if (pass.caller === undefined) throw unauthenticated(pass.request);
  if (!mayEnter(pass.caller, pass)) throw deniedByPolicy();
}

/**
 * Whether the token may be used in the request's namespace. It is valid in its own namespace and its descendants, and wherever a
 * group of its entity is.
 */
function mayEnter({ token, memberships }: Caller, { request }: Pass): boolean {
  return isWithin(request.namespace, token.namespace) || memberships !== undefined;
}

/** The refusal for a request without a valid token. */
function unauthenticated({ token }: Pass['request']): Refusal {
  return token === undefined || token === '' ? permissionDenied() : invalidToken();
}

async function authorize(pass: Pass): Promise<void> {
  const { caller, target } = pass;
  if (caller === undefined) throw permissionDenied();
  const operation = await policyOperation(pass);
  decide(pass, caller, operation);
  // Only the performance primary knows whether the entry exists, and it authorizes again.
  if (
    !pass.allowed &&
    pass.forwarding !== undefined &&
    target.route.exists &&
    pass.request.operation === 'update'
  )
    decide(pass, caller, operation === 'create' ? 'update' : 'create');
  // The same for a plugin: the request is authorized again after its probe.
  if (!pass.allowed && target.delegate && pass.probe === undefined && operation === 'update')
    decide(pass, caller, 'create');
  const { clock, metrics } = pass.core.env;
  if (pass.checkBegun !== undefined && pass.settledCaller === undefined)
    metrics.sample('vault.core.check_token', clock.monotonic() - pass.checkBegun);
  if (!pass.allowed) throw deniedByPolicy();
}

function decide(pass: Pass, caller: Caller, operation: NonNullable<Pass['operation']>): void {
  const { target } = pass;
  const question = accessQuestion(target.route.endpoint, target.parameters, ownRequest(pass), operation);
  const answer = caller.acl.decide(question);
  pass.policyInput = question;
  pass.operation = operation;
  pass.allowed = answer.allowed && (target.declaration.access !== 'sudo' || answer.sudo);
  if (target.isGranted?.(caller.acl) === false) pass.allowed = false;
}

async function authorizeDrOperation(pass: Pass): Promise<void> {
  const { request, core, target } = pass;
  const field = request.body['dr_operation_token'];
  const token = typeof field === 'string' && field !== '' ? field : request.token;
  const { path, body, remoteAddress } = request;
  const sudo = target.declaration.access === 'sudo' || target.declaration.sudo === true;
  const question = accessQuestion(target.route.endpoint, target.parameters, request);
  const caller = await core.replication.authorizeDrOperation(token, path, body, {
    question,
    sudo,
    remoteAddress,
    memory: core.memory,
  });
  if (caller !== 'operation-token') pass.caller = caller;
}

async function spendUse(pass: Pass): Promise<void> {
  if (pass.caller === undefined || pass.settledCaller !== undefined) return;
  const left = await consumeUse(txOf(pass), tokenDeps(pass.core), pass.caller.token);
  if (left === 'exhausted') throw invalidToken();
}

/** Spends the token use before a plugin is called, because that call cannot be rolled back. */
function spendAhead(pass: Pass): Promise<void> | undefined {
  return pass.target.delegate && spendUse(pass);
}

function auditRequest(pass: Pass): Promise<void> | undefined {
  // A request that is retried after a conflict wrote its audit line in the first attempt.
  if (pass.auditedRequest || pass.requestLine !== undefined || pass.target.declaration.unaudited) return;
  if (mayRunUnaudited(pass)) {
    const isRecorded = pass.state === 'active' || (pass.state === 'fenced' && pass.caller !== undefined);
    return isRecorded ? recordLocally(pass) : undefined;
  }
  const record = auditRecord(pass);
  if (mayDeferLine(pass)) {
    if (pass.core.audit.omitsRefusal(record)) return undefined;
    return writeRequestLine(pass, record).catch((failure: unknown) => {
      if (!(failure instanceof OverShare)) throw failure;
    });
  }
  if (!isPlainRead(pass) || !pass.core.audit.takesAtOnce(record)) return writeRequestLine(pass, record);
  // Do not wait for the line: the handler runs meanwhile, so that the request and response lines can share one file write.
  pass.requestLine = writeRequestLine(pass, record);
  // A failure is handled where the pass awaits the line.
  pass.requestLine.catch(() => undefined);
  return undefined;
}

/**
 * Whether the request line may wait for `auditDeferred` while the audit log has no room for refusals. Anybody can call these
 * endpoints, and only the handler knows whether it refuses them. What a plugin does cannot be rolled back.
 */
function mayDeferLine({ target: { declaration, kind, delegate }, standby }: Pass): boolean {
  if (standby !== undefined || kind === 'help' || declaration.outsideTransaction) return false;
  if (declaration.access === 'login') return true;
  return (kind === 'open' || declaration.access === 'unauthenticated') && !delegate;
}

/** Writes a request line that has waited, before the commit of a request that is served. */
function auditDeferred(pass: Pass): Promise<void> | undefined {
  const { auditedRequest: isAudited, target, response, identityChanged } = pass;
  if (isAudited || target.declaration.unaudited || response?.refusal || mayRunUnaudited(pass)) return;
  const proof = response?.grant ?? response?.mfaRequirement ?? response?.envelope ?? identityChanged;
  pass.isLoginDeferred = proof !== undefined;
  return writeRequestLine(pass, auditRecord(pass));
}

/**
 * Whether the request may run although the audit devices are closed. That holds for a command about the node itself during a role
 * change, and for the few requests that a node which serves no clients answers about itself. Any other request fails then.
 */
function mayRunUnaudited(pass: Pass): boolean {
  if (!pass.core.audit.isStopped || pass.standby !== undefined) return false;
  return pass.state !== 'active' || pass.target.declaration.outsideTransaction === true;
}

/** A read of an engine or an auth method, whose handler can touch nothing but its transaction. */
function isPlainRead(pass: Pass): boolean {
  const { mount, declaration } = pass.target;
  if (pass.request.operation !== 'read' || mount === SYSTEM_MOUNT) return false;
  return (
    declaration.access === 'token' &&
    !declaration.outsideTransaction &&
    handlerOf(pass).externalSteps === undefined
  );
}

async function writeRequestLine(pass: Pass, record: AuditRecord): Promise<void> {
  try {
    await pass.core.audit.request(record);
  } catch (failure) {
    pass.auditFailed = !(failure instanceof OverShare);
    throw failure;
  }
  pass.auditedRequest = true;
}

/** Returns the handler for the target and operation of a pass. */
export function handlerOf({ target, request }: Pass): Handler<Endpoint> {
  const handler = target.route.handlers[request.operation];
  if (handler === undefined) throw new AssertionError(`no handler for ${target.route.endpoint.path}`);
  return handler;
}

async function prepareExternalCall(pass: Pass): Promise<void> {
  pass.callInput = await handlerOf(pass).externalSteps?.prepare(contextOf(pass));
}

async function handle(pass: Pass): Promise<void> {
  const handler = handlerOf(pass);
  const context = contextOf(pass);
  pass.response = await (pass.target.declaration.stream === undefined
    ? handler(context, pass.callResult)
    : handleStream(pass, tokenDeps(pass.core), (request) =>
        handler({ ...context, request }, pass.callResult),
      ));
  pass.warnings.push(...(pass.response.warnings ?? []));
  if (
    pass.request.operation === 'delete' &&
    pass.target.kind !== 'help' &&
    (pass.response.status ?? 200) < 300
  )
    await markDeleted(context, pass.target.declaration.outsideTransaction ? undefined : pass.tx);
}

/** Creates the token of a login. */
async function grantToken(pass: Pass): Promise<void> {
  const { core, response } = pass;
  pass.auth = response?.auth;
  if (response?.created !== undefined) pass.newTokens.push(response.created);
  if (response?.grant === undefined) return;
  const { grant, admitted } = response;
  assert(admitted !== undefined, 'no login gets a token past the step requireMfa');
  const tx = txOf(pass);
  const { mount, path, identity: entity } = admitted;
  const now = core.env.clock.now();
  const ttls = effectiveTtls(core, mount);
  const granted = grantToSpec(grant, {
    mount,
    path,
    limits: { defaultTtlMs: ttls.defaultLeaseTtlMs, maxTtlMs: ttls.maxLeaseTtlMs },
    entityId: entity?.entityId ?? '',
    identityPolicies: entity?.policies ?? [],
    groupAliases: grant.groupAliases && entity?.groupAliases,
    now,
  });
  const { text, entry } = await createToken(tx, tokenDeps(core), granted.spec);
  pass.newTokens.push(entry);
  countCreation(tx, core.env.metrics, entry, publicType(mount));
  pass.auth = authBlock(text, entry, entity?.policies ?? []);
  if (entity?.isNew) {
    noteFirstLogin(pass.auth);
    countEntity(tx, core.env.metrics, mount);
  }
  pass.warnings.push(...granted.warnings);
}

/** The mount, path and token for which a secret's lease is created. */
function leaseOrigin({ core, request, caller, target }: Pass) {
  if (caller === undefined) throw new AssertionError('a secret with a lease needs a caller');
  const { mount } = target;
  if (engineNamed(core.backends, mount.type)?.secrets === undefined) {
    throw new AssertionError(`nobody could revoke a secret of type ${mount.type}`);
  }
  return {
    path: request.path,
    token: caller.token,
    mountPath: mountRequestPath(mount),
    mountType: mount.type,
    storage: mountPrefix(mount),
  };
}

/** Stores the lease of a secret before the secret is created. The lease expires unless it is confirmed. */
async function intend(pass: Pass): Promise<void> {
  const leaseDataOf = handlerOf(pass).externalSteps?.leaseData;
  if (leaseDataOf === undefined) return;
  pass.intent = await registerLease(txOf(pass), tokenDeps(pass.core), {
    ...leaseOrigin(pass),
    ttlMs: UNCONFIRMED_MS,
    maxTtlMs: 0,
    renewable: false,
    internal: leaseDataOf(pass.callInput),
    unconfirmed: true,
  });
}

/**
 * Extends the lease that `intend` stored while the handler's external call runs. If this fails, `confirmLease` refuses the
 * request.
 */
export function keepIntent({ core: { env }, intent }: Pass, { signal, writeAll }: ExternalContext): void {
  if (intent === undefined) return;
  new Jobs(env, undefined, createScope(signal)).every(EXTENSION_INTERVAL_MS, {
    name: 'extend the leases of pending secrets',
    run: () => writeAll((tx) => extendUnconfirmed(tx, intent, env.clock.now())),
    failure: ['warn', 'extending the lease of a pending secret failed; retrying'],
  });
}

/** Stores the lease of a secret that expires by itself. */
async function registerSecretLease(pass: Pass): Promise<void> {
  const { core, response, intent } = pass;
  if (response?.lease === undefined) {
    if (intent !== undefined) throw new AssertionError('a secret was made and got no lease');
    return;
  }
  const deps = tokenDeps(core);
  if (pass.settledCaller !== undefined) await confirmHolder(pass, pass.settledCaller);
  countLease(txOf(pass), core.env, pass.target.mount, response.lease.ttlMs);
  const lease =
    intent === undefined
      ? await registerLease(txOf(pass), deps, { ...leaseOrigin(pass), ...response.lease })
      : await confirmLease(txOf(pass), deps, intent, response.lease);
  pass.leaseId = relativeTo(lease.namespace, lease.id);
}

/**
 * Checks that the caller's token still exists. Nothing would revoke the lease of a token that has ended since the request was
 * authorized.
 */
async function confirmHolder(pass: Pass, { token, tokenText }: Caller): Promise<void> {
  if (await storedToken(inNamespace(txOf(pass), undefined), tokenDeps(pass.core), tokenText)) return;
  if (token.numUses !== 1) throw invalidToken();
  throw badRequest(
    'Secret cannot be returned; token had one use left, so leased credentials were immediately revoked.',
  );
}

/** Composes the response, applying Vault's rules for 404 and 204. */
function compose(pass: Pass): void {
  const { request, target } = pass;
  const { operation } = request;
  const response = pass.response;
  if (response === undefined) throw new AssertionError('nothing to answer');
  if ((response.bare ?? response.raw ?? response.refusal) !== undefined) return;
  // Only the kernel's warnings about the request can turn a 204 into a 200, never those of a handler.
  const ofHandler = new Set(response.warnings);
  const ofKernel = pass.warnings.filter((warning) => !ofHandler.has(warning));
  if (response.status === 204) {
    // Clients repeat the path's name and send fields of other versions, and Vault still answers 204.
    const routine = pass.validated?.isMisspelt === false ? pass.validated.warnings : [];
    if (ofKernel.every((warning) => routine.includes(warning))) return;
    pass.response = { ...response, status: 200 };
  }
  if (response.envelope !== undefined) {
    // An unwrapped response keeps the ID of the request that created it, as in Vault.
    pass.envelope = response.envelope;
    return;
  }
  const keys = response.data?.['keys'];
  if (operation === 'list' && Array.isArray(keys) && keys.length === 0) throw new Refusal(404, []);
  const hasContent = response.data !== undefined || (pass.auth ?? response.mfaRequirement) !== undefined;
  const bodiless = !hasContent && (response.status === undefined ? ofKernel : pass.warnings).length === 0;
  if (bodiless && operation === 'read') throw new Refusal(404, []);
  if (bodiless) {
    pass.response = { ...response, status: response.status ?? 204 };
    return;
  }
  pass.envelope = envelope({
    requestId: request.id,
    response,
    auth: pass.auth,
    leaseId: pass.leaseId || (response.leaseId ?? ''),
    leaseSeconds:
      response.lease === undefined ? (response.leaseDurationSeconds ?? 0) : seconds(response.lease.ttlMs),
    renewable: response.lease?.renewable ?? response.renewable ?? false,
    warnings: pass.warnings,
    mountType: publicType(target.mount),
  });
}

const SECOND_MS = 1000;

/** On the performance primary: refuses, before the commit, a response that the secondary could not complete. */
function composeForwarded(pass: Pass): void {
  const { response, request } = pass;
  // Only a plugin's secret gets its lease on the secondary.
  const lease = pass.target.delegate ? undefined : response?.lease;
  assert(!(lease ?? response?.auth ?? response?.raw?.archive ?? response?.raw?.feed), 'it can be forwarded');
  if (response?.grant === undefined) compose(pass);
  if (request.wrapTtlMs && (pass.envelope ?? response?.grant)) checkWrapTtl(request.wrapTtlMs);
}

function checkWrapTtl(ttlMs: number): void {
  if (ttlMs < SECOND_MS) throw badRequest('wrap TTL must be at least one second');
}

/** Wraps the response to a command about the node itself. If the node can no longer store a token, the response is sent unwrapped. */
async function wrapLate(pass: Pass): Promise<void> {
  // The command has already run, so an invalid TTL is no reason to report a failure.
  if ((pass.request.wrapTtlMs ?? 0) < SECOND_MS || pass.core.nodeState() !== 'active') return;
  await wrap(pass);
}

async function wrap(pass: Pass): Promise<void> {
  const { request, response, core, envelope: unwrapped } = pass;
  const forced = response?.wrap;
  const requestedTtlMs = request.wrapTtlMs || forced?.ttlMs;
  if (requestedTtlMs === undefined || unwrapped === undefined) return;
  const ttlMs = Math.min(requestedTtlMs, forced?.ttlMs ?? requestedTtlMs);
  checkWrapTtl(ttlMs);
  // Otherwise anybody could fill the storage by wrapping a public response. An unwrap has spent the token that it replaces.
  const proof = pass.caller ?? pass.auth ?? response?.mfaRequirement ?? response?.envelope ?? forced;
  if (proof === undefined)
    throw new Refusal(403, 'response wrapping needs a valid token, except for a login');
  const wrappedAccessor = pass.auth?.accessor ?? response?.wrappedAccessor;
  const write = (tx: Tx) =>
    wrapResponse(tx, tokenDeps(core), {
      envelope: unwrapped,
      ttlMs,
      format: forced?.format ?? request.wrapFormat,
      creationPath: request.path,
      apiAddress: core.config.apiAddress,
      created: (token) => pass.newTokens.push(token),
      ...(wrappedAccessor !== undefined && { wrappedAccessor }),
    });
  const info = await (pass.tx === undefined ? core.store.transact(write) : write(pass.tx));
  pass.envelope = wrappedEnvelope(info, forced === undefined ? [] : pass.warnings);
}

async function auditResponse(pass: Pass): Promise<void> {
  if (pass.target.declaration.unaudited || mayRunUnaudited(pass)) return;
  const { core } = pass;
  const record = auditRecord(pass, pass);
  try {
    if (!pass.auditFailed) await core.audit.response(record);
    await pass.requestLine;
  } catch (failure) {
    // A fenced cluster has no audit devices in use. A command that ends the fence brings them back, but has completed by then. So
    // it goes to this node's local record, and the response reports its result.
    if (pass.state === 'fenced') return core.audit.localRecord(record);
    pass.auditFailed = !(failure instanceof OverShare);
    throw failure;
  }
}

/** Records a command in this node's local record, because a DR secondary has no audit devices in use. */
async function recordLocally(pass: Pass): Promise<void> {
  const { core, caller, target } = pass;
  const isOrdinary = pass.state === 'standby' && clusterState(core) === 'active';
  const ofActive = pass.state === 'active' && target.declaration.access !== 'dr-operation';
  const what = isOrdinary
    ? 'operation on a standby node'
    : ofActive
      ? 'operation during a role change'
      : undefined;
  try {
    await core.audit.localRecord({ request: auditedRequest(pass), caller, mount: target.mount }, what);
  } catch {
    throw new Refusal(500, 'internal error: no record of the operation could be written, so it was not run');
  }
}

export type Step = keyof typeof STEPS;

export const STEPS = {
  validate,
  identify,
  authenticate,
  confirmReplicated,
  adoptCaller,
  authorize,
  authorizeDrOperation,
  spendUse,
  spendAhead,
  auditRequest,
  auditDeferred,
  refuseLocked,
  place: enforcePlacement,
  admitForwarded,
  describe,
  ask: prepareExternalCall,
  intend,
  takeCall,
  reserveAhead,
  handle,
  takeResponse,
  confirmWhole: confirmConsistent,
  confirmSharedData,
  confirmRead,
  writeIdentity,
  forgetFailures,
  requireMfa,
  grantToken,
  registerLease: registerSecretLease,
  compose,
  composeForwarded,
  wrap,
  reserveLeases,
  wrapLate,
  refuseCommitted,
  awaitSecondaries,
  awaitKeys,
  auditResponse,
  recordLocally,
} as const satisfies Record<string, (pass: Pass) => Promise<void> | void>;
