/**
 * A `Pass` is the state of one request as it runs through its steps, which `matrix.ts` lists for each kind of request. Steps read
 * and update it; nothing else keeps a reference.
 */

import type { Endpoint, NodeState, OperationDeclaration, OperationName, Placement } from '@holdfast/api';
import { AssertionError } from '../../../base/assert.ts';
import type { Release } from '../../../base/shares.ts';
import type { AuditRecord, LineHead } from '../../../model/audit/broker.ts';
import type { Alias } from '../../../model/identity/alias.ts';
import type { IdentityChanged } from '../../../model/identity/change.ts';
import type { SecretLease } from '../../../model/leases/lease.ts';
import type { Caller, Context, Route } from '../../../model/logical/context.ts';
import type { Delegate, Probe } from '../../../model/logical/delegate.ts';
import type { AuthBlock, Json, Request, Response } from '../../../model/logical/request.ts';
import { builtinMount } from '../../../model/mounts/builtin.ts';
import type { MountConfig, MountEntry } from '../../../model/mounts/mount.ts';
import type { AccessRequest, Acl } from '../../../model/policy/acl.ts';
import { clientId } from '../../../model/tokens/client-id.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { DurabilityDemand } from '../../../replication/dr/safety/write-guard.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Store, Tx } from '../../../storage/barrier/store.ts';
import { type TouchedKeys, TrackedTx } from '../../../storage/barrier/tracked-tx.ts';
import type { Attempt } from '../bulkheads/stalls.ts';
import type { ReadSource } from '../consistency/standby-read.ts';
import type { Core, SystemContext } from '../core.ts';
import type { RequestMessage } from '../forwarding/messages.ts';
import { envOf } from '../mounts/env.ts';
import type { NewLease } from '../quotas/lease-quotas.ts';
import { type Admitted, SERVE } from '../routing/route-request.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import type { Validated } from '../validation/fields.ts';
import { markEnded } from './endings.ts';

/** The mount, route and operation that a request was routed to. */
export type Target = {
  readonly mount: MountEntry;
  readonly route: Route;
  readonly declaration: OperationDeclaration;
  readonly parameters: Readonly<Record<string, string>>;
  /** Overrides the declaration: the request needs no token, or asks for path help. */
  readonly kind?: 'open' | 'help';
  /** The path leads to no mount; `mount` stands in for one. */
  readonly unmounted?: true;
  /** Set if the request reads from or recovers from a loaded snapshot. With `read-removed`, `mount` exists only in the snapshot. */
  readonly snapshot?: 'read' | 'read-removed' | 'recover' | 'malformed';
  /** Set for a mount whose requests an external plugin serves: the interface to that plugin. */
  readonly delegate?: Delegate;
  /** What the policies must grant besides the request itself. */
  readonly isGranted?: (acl: Acl) => boolean;
};

/** How far the effects of a request have got. It decides whether a failed request may be forwarded, and what is undone. */
export type Phase =
  | 'no-effect'
  /** Its first effect, a commit, is in progress. */
  | 'committing'
  /** Its handler is calling a system outside the cluster. */
  | 'reaching'
  /** That call has succeeded. */
  | 'reached'
  /** Its handler may have had an effect other than a commit. */
  | 'handled'
  | 'committed';

/** The progress of a request that a performance secondary forwards to the primary. */
export type Forwarding =
  | { readonly kind: 'begun' }
  | { readonly kind: 'described'; readonly message: RequestMessage }
  /** The request was sent to the primary. Its token use is already spent. */
  | { readonly kind: 'sent' }
  /** `index` is where its effects end in the primary's WAL. */
  | { readonly kind: 'answered'; readonly response: Response; readonly index: number };

/** Where a request runs. */
type Site = {
  readonly routing: Admitted;
  readonly isOnWorker: boolean;
  /** Defined for a standby read, whose `store` cannot write. */
  readonly standby: ReadSource | undefined;
  readonly store: Store;
};

/** The mutable state of one request in the matrix. */
export type Pass = Site & {
  readonly request: Request;
  readonly core: Core;
  readonly state: NodeState;
  /** It is replaced only once a plugin has reported the route of a path, before the first step. */
  target: Target;
  phase: Phase;
  /** Once true, a standby read can no longer be forwarded to the active node. */
  isReadConfirmed: boolean;
  /**
   * Whether the request runs here or on the performance primary. Undefined unless this cluster is a performance secondary and a
   * client sent the request.
   */
  placement: Placement | undefined;
  /** Undefined while the request is served here. */
  forwarding: Forwarding | undefined;
  /** The result of an identity change that the performance primary made for this request. */
  identityChanged: IdentityChanged | undefined;
  /** The alias of a login, as its first attempt found it. */
  firstAlias: Alias | undefined;
  /** The running transaction; undefined outside of one. */
  tx: Tx | undefined;
  /** The storage of the target's mount in that transaction. */
  view: Tx | undefined;
  caller: Caller | undefined;
  /**
   * The caller, once its token use is committed. That may have been the last use, so later transactions do not look the token up
   * again.
   */
  settledCaller: Caller | undefined;
  /** What a plugin reported before the request ran: whether it creates an entry, and which user logs in. */
  probe: Probe | undefined;
  /** The operation and input of the policy check, and its result. */
  operation: AuditRecord['operation'];
  policyInput: AccessRequest | undefined;
  allowed: boolean | undefined;
  /** When the lookup of its token began, on the monotonic clock. */
  checkBegun: number | undefined;
  validated: Validated | undefined;
  /** Input and result of the handler's external call. */
  callInput: unknown;
  callResult: unknown;
  /** The lease of a dynamic secret, stored before the handler creates it. */
  intent: SecretLease | undefined;
  /** The handler has stored something during its external call, such as a password that it is about to set. */
  intended: boolean;
  /** The request has stored something, or its plugin may have. */
  hasWritten: boolean;
  /**
   * How many secondaries must confirm the request's writes, once the write guard has admitted it. `durability` is the level that
   * was reached, for the response header.
   */
  admitted: readonly DurabilityDemand[] | undefined;
  durability: string | undefined;
  /**
   * The storage keys that its transactions have read and written. Undefined unless this cluster is a DR primary, or the request
   * may change a paths filter.
   */
  readonly touched: TouchedKeys | undefined;
  response: Response | undefined;
  auth: AuthBlock | undefined;
  leaseId: string;
  /** The tokens that the running transaction has created. */
  newTokens: TokenEntry[];
  /** Its reservations under the lease count quotas. */
  reserved: readonly NewLease[] | undefined;
  /** Functions that release what the request holds of its tenant's limits: on concurrent requests and on external calls. */
  slot: Release | undefined;
  callShare: Release | undefined;
  attempt: Attempt | undefined;
  /** The response envelope, or undefined for bare and raw responses. */
  envelope: Json | undefined;
  /** Warnings that steps add to the handler's. */
  warnings: string[];
  /** The stored settings of `sys/`, if the request is for that mount and they matter to its audit lines. */
  systemConfig: MountConfig | undefined;
  auditedRequest: boolean;
  /** The request is a login whose request line was written only after its credentials were accepted. */
  isLoginDeferred: boolean;
  /** The pending write of a read's audit request line. Every effect and every response waits for it. */
  requestLine: Promise<void> | undefined;
  readonly lineHeads: LineHead[];
  /** Whether an audit line could not be written. Such a request fails (fail closed). */
  auditFailed: boolean;
};

export function newPass(core: Core, state: NodeState, request: Request, target: Target, site?: Site): Pass {
  return {
    routing: site?.routing ?? SERVE,
    isOnWorker: site?.isOnWorker ?? false,
    standby: site?.standby,
    store: site?.store ?? core.store,
    request,
    core,
    state,
    target,
    phase: 'no-effect',
    isReadConfirmed: false,
    placement: site?.routing.placement,
    forwarding: undefined,
    identityChanged: undefined,
    firstAlias: undefined,
    tx: undefined,
    view: undefined,
    caller: undefined,
    settledCaller: undefined,
    probe: undefined,
    operation: undefined,
    policyInput: undefined,
    allowed: undefined,
    checkBegun: undefined,
    validated: undefined,
    callInput: undefined,
    callResult: undefined,
    intent: undefined,
    intended: false,
    hasWritten: false,
    admitted: undefined,
    durability: undefined,
    touched:
      core.replication.drMode() === 'primary' ||
      (target.mount.type === 'system' && core.replication.performance.mode() === 'primary')
        ? { read: [], written: [] }
        : undefined,
    response: undefined,
    auth: undefined,
    leaseId: '',
    newTokens: [],
    reserved: undefined,
    slot: undefined,
    callShare: undefined,
    attempt: undefined,
    envelope: undefined,
    warnings: [...(request.warnings ?? [])],
    systemConfig: undefined,
    auditedRequest: request.handedOver?.isAudited === true,
    isLoginDeferred: false,
    requestLine: undefined,
    lineHeads: [],
    auditFailed: false,
  };
}

/** Whether the request may have had an effect, whatever happens next. */
export function hasEffect({ phase }: Pass): boolean {
  return phase !== 'no-effect' && phase !== 'committing';
}

/** The target of requests that match no declared endpoint. */
const UNKNOWN_TARGET: Target = {
  mount: SYSTEM_MOUNT,
  route: {
    endpoint: { backend: 'sys', path: '', synopsis: '', description: '', fields: {}, operations: {} },
    handlers: {},
  },
  declaration: { summary: '', access: 'token' },
  parameters: {},
};

/** Builds a target that `handler` serves instead of an endpoint. `mount` is undefined if the path leads to none. */
export function undeclaredTarget(
  operation: OperationName,
  mount: MountEntry | undefined,
  handler: (context: Context) => Promise<Response>,
): Target {
  return {
    ...UNKNOWN_TARGET,
    route: { ...UNKNOWN_TARGET.route, handlers: { [operation]: handler } },
    ...(mount === undefined ? { unmounted: true } : { mount }),
  };
}

/** Builds the target for a mount that a plugin serves. */
export function delegatedTarget(
  operation: OperationName,
  mount: MountEntry,
  delegate: Delegate,
  route: Route,
): Target {
  const declaration = route.endpoint.operations[operation];
  if (declaration === undefined) throw new AssertionError('the route of a delegate has every operation');
  return { mount, route, declaration, parameters: {}, delegate };
}

/** The mount that audit lines name. */
export function auditedMount({
  request: { namespace },
  target: { mount, unmounted },
  systemConfig,
}: Pass): MountEntry | undefined {
  if (unmounted) return undefined;
  if (mount !== SYSTEM_MOUNT) return mount;
  const system = namespace === undefined ? mount : builtinMount(namespace, 'system');
  return systemConfig === undefined ? system : { ...system, config: systemConfig };
}

/** Builds the audit record of a pass, including its response if `answer` is given. */
export function auditRecord(pass: Pass, answer?: Pick<Pass, 'response' | 'auth' | 'envelope'>): AuditRecord {
  const { core, caller, operation, allowed } = pass;
  const mount = auditedMount(pass);
  return {
    request: auditedRequest(pass),
    caller,
    mount,
    running:
      mount?.plugin && core.mounts.plugins.status(mount.uuid).find(({ isRunning }) => isRunning)?.entry,
    operation,
    asked: pass.policyInput,
    allowed,
    clientId: caller && (() => clientId(core.env.crypto, caller.token)),
    heads: pass.lineHeads,
    isDeferred: pass.isLoginDeferred,
    response: answer?.response,
    granted: answer?.auth,
    envelope: answer?.envelope,
  };
}

/** Returns the request without the body fields that must not appear in the audit log. */
export function auditedRequest({ request, target }: Pass): Request {
  const { unauditedFields } = target.declaration;
  if (unauditedFields === undefined) return request;
  const kept = Object.entries(request.body).filter(([name]) => !unauditedFields.includes(name));
  return { ...request, body: Object.fromEntries(kept) };
}

/** Binds the pass to a transaction, and clears the response of an earlier attempt. */
export function enterTransaction(pass: Pass, tx: Tx): Tx {
  const tracked = pass.touched === undefined ? tx : new TrackedTx(tx, pass.touched);
  pass.tx = inNamespace(tracked, pass.request.namespace);
  pass.response = undefined;
  pass.auth = undefined;
  pass.leaseId = '';
  pass.newTokens = [];
  pass.envelope = undefined;
  pass.warnings = [...(pass.request.warnings ?? [])];
  return pass.tx;
}

/** As `enterTransaction`, and also clears the caller and the fields. The request's audit line has already been written. */
export async function restartTransaction(pass: Pass, tx: Tx): Promise<void> {
  pass.caller = undefined;
  pass.operation = undefined;
  pass.policyInput = undefined;
  pass.allowed = undefined;
  pass.validated = undefined;
  pass.view = await pass.core.mounts.of(pass.target.mount).view(enterTransaction(pass, tx));
}

function outside(): never {
  throw new AssertionError('a handler declared outsideTransaction used the transaction');
}

const NO_TX: Tx = {
  get: outside,
  parsed: outside,
  put: outside,
  delete: outside,
  list: outside,
  scan: outside,
  afterCommit: outside,
};

/** The effective TTLs of a mount: its own tuning, within the system's limits. */
export function effectiveTtls(
  core: Core,
  mount: MountEntry,
): { defaultLeaseTtlMs: number; maxLeaseTtlMs: number } {
  const maxLeaseTtlMs = mount.config.maxLeaseTtlMs || core.config.maxLeaseTtlMs;
  const defaultLeaseTtlMs = Math.min(
    mount.config.defaultLeaseTtlMs || core.config.defaultLeaseTtlMs,
    maxLeaseTtlMs,
  );
  return { defaultLeaseTtlMs, maxLeaseTtlMs };
}

/** The handler's view of the pass. */
export function contextOf(
  pass: Pick<Pass, 'core' | 'request' | 'tx' | 'view' | 'validated' | 'caller' | 'identityChanged'> & {
    readonly target: Pick<Target, 'mount' | 'route'>;
    readonly probe?: Pass['probe'];
    readonly policyInput?: Pass['policyInput'];
  },
): SystemContext<Endpoint> {
  const { core, target, request } = pass;
  const tx = pass.tx ?? NO_TX;
  const { mounts } = core;
  const instance = mounts.of(target.mount);
  const { defaultLeaseTtlMs, maxLeaseTtlMs } = effectiveTtls(core, target.mount);
  return {
    request,
    fields: (pass.validated?.fields ?? {}) as SystemContext<Endpoint>['fields'],
    given: pass.validated?.given ?? new Set<string>(),
    tx,
    view: (pass.tx && pass.view) ?? NO_TX,
    mount: target.mount,
    instance,
    mounts,
    caller: pass.caller,
    creates: pass.probe?.creates,
    identityChanged: pass.identityChanged,
    env:
      target.route.endpoint.backend === 'sys' || target.route.serving?.usesNoThreads
        ? core.env
        : envOf(core.env, instance),
    cipher: core.barrier.cipher,
    defaultLeaseTtlMs,
    maxLeaseTtlMs,
    apiAddress: core.config.apiAddress,
    apiLevel: core.config.apiLevel,
    sharesCredentials: core.config.sharesCredentials,
    isConversion: core.config.isConversion,
    async isGrantedByRoot() {
      const { caller, policyInput } = pass;
      if (caller === undefined || policyInput === undefined || caller.token.namespace !== undefined)
        return false;
      const { allowed, sudo } = caller.acl.grantedFrom(undefined).decide(policyInput);
      return allowed && (sudo || target.route.endpoint.operations[request.operation]?.access !== 'sudo');
    },
    epochs: core.epochs,
    node: `${core.identity()?.clusterId ?? ''}/${core.config.raftNodeId ?? ''}`,
    backends: core.backends,
    useFeature: (feature) => core.replication.versionGate.use(tx, feature),
    markEnded: (item, other = tx) => markEnded(core, other, item),
    core,
  };
}
