/**
 * Vault's consistency headers (X-Vault-Index, X-Vault-Forward, X-Vault-Inconsistent), on clusters with performance replication or
 * performance standby nodes. A client sends the index of a write, and its request waits until that state is here.
 *
 * Only a performance secondary ever has to wait, for replicated data. Within one cluster, a standby node catches up before each
 * response, and the active node has every write.
 */

import { utf8 } from '../../../base/bytes.ts';
import type { Slot } from '../../../base/memory.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { isRead, type Request } from '../../../model/logical/request.ts';
import {
  POSITION_CALL,
  type ReachedPosition,
  reachedPositionOf,
} from '../../../replication/performance/protocol/position.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { HttpResult } from '../answer.ts';
import type { Core } from '../core.ts';
import type { Pass } from '../matrix/pass.ts';
import type { StepAside } from '../routing/gate.ts';
import {
  epochsOf,
  INDEX_HEADER,
  localIndex,
  type Mac,
  readIndex,
  replicatedIndex,
  writeIndex,
} from './index-header.ts';

/** Vault's text, which clients match. */
export const MISSING_STATE = 'required index state not present';

/** How long a secondary waits for a state, ms. Clients retry after a 412. */
const WAIT_MS_MAX = 1000;
/** A state that is on its way has usually arrived by then, ms. */
const QUERY_PRIMARY_AFTER_MS = 200;
const POLL_MS = 10;
/** Go's client sends at most three. */
const STATES_MAX = 16;

const MAC: Slot<{ known?: { readonly setId: string; readonly mac: Mac } }> = { create: () => ({}) };

export function hasConsistencyHeaders({ config, replication }: Core): boolean {
  return config.performanceStandby === true || replication.performance.mode() !== 'disabled';
}

/** Whether the client demands the active node. Throws Refusal 400, as Vault does, if the configuration forbids that. */
export function wantsActiveNode({ config }: Core, { headers }: Request): boolean {
  const forward = headers['x-vault-forward'] ?? '';
  const forwardingHeader =
    forward !== ''
      ? 'X-Vault-Forward'
      : headers['x-vault-inconsistent'] === 'forward-active-node' &&
        'X-Vault-Inconsistent=forward-active-node';
  if (forwardingHeader && !config.forwardsViaHeader)
    throw badRequest(`forwarding via header ${forwardingHeader} disabled in configuration`);
  return forward === 'active-node';
}

/**
 * On the active node: returns undefined if the state that the request requires is present. Otherwise waits briefly for it, and
 * rejects with Refusal 412.
 */
export function awaitRequiredState(
  core: Core,
  request: Request,
  stepAside: StepAside,
): Promise<void> | undefined {
  if (core.nodeState() !== 'active' || request.forwarded !== undefined) return undefined;
  wantsActiveNode(core, request);
  const required = requiredIndex(core, request);
  if (required === undefined) return undefined;
  return core.store
    .read((tx) => reached(core, tx))
    .then((here) =>
      replicatedIndex(here) < required ? stepAside(() => awaitIndex(core, required)) : undefined,
    );
}

/** On a standby node that has caught up: whether the state that the request requires is missing. */
export async function lacksRequiredState(core: Core, request: Request, tx: ReadTx): Promise<boolean> {
  const required = requiredIndex(core, request);
  return required !== undefined && replicatedIndex(await reached(core, tx)) < required;
}

/** Adds X-Vault-Index to the response to a client's write. */
export async function withIndexHeader(
  pass: Pass,
  answer: HttpResult,
  headerOf: (atPrimary: number) => Promise<string | undefined>,
): Promise<HttpResult> {
  const { request, forwarding } = pass;
  const isWrite = !isRead(request) || pass.phase === 'committed' || forwarding?.kind === 'answered';
  const isOfClient = pass.state === 'active' && request.forwarded === undefined;
  if (!isWrite || !isOfClient || pass.target.declaration.outsideTransaction) return answer;
  // The client gets a response even if its forwarded write has not been replicated here yet.
  const value = await headerOf(forwarding?.kind === 'answered' ? forwarding.index : 0);
  return value === undefined ? answer : { ...answer, headers: { ...answer.headers, [INDEX_HEADER]: value } };
}

/**
 * Returns the X-Vault-Index value for the state of this cluster, with at least the index `atPrimary` of the performance primary's
 * WAL. Undefined while sealed.
 */
export async function indexHeader(core: Core, atPrimary: number): Promise<string | undefined> {
  const clusterId = core.identity()?.clusterId;
  if (clusterId === undefined) return undefined;
  const { epoch, index } = core.barrier.ledger.head();
  let replicated = 0n;
  if (core.replication.performance.setId() !== '') {
    const here = await core.store.read((tx) => reached(core, tx));
    replicated = replicatedIndex({ ...here, index: Math.max(here.lastShared, atPrimary) });
  }
  const state = { clusterId, local: localIndex(epoch.counter, index), replicated };
  return writeIndex(state, macOf(core));
}

/**
 * Returns the greatest replicated index that the request names, on a secondary. A value that no cluster of this set has written
 * requires nothing: a client sends its last value with every request, and could never get a new one.
 */
function requiredIndex(core: Core, { headers }: Request): bigint | undefined {
  const given = headers[INDEX_HEADER];
  if (given === undefined || core.replication.performance.mode() !== 'secondary') return undefined;
  const mac = macOf(core);
  const indexes = given.split(',', STATES_MAX).map((value) => readIndex(value.trim(), mac)?.replicated ?? 0n);
  // biome-ignore lint/complexity/useMathMinMax: Math.max throws on a bigint
  return indexes.reduce((greatest, index) => (index > greatest ? index : greatest)) || undefined;
}

/**
 * Waits for a replicated index. After a restore on the primary the index may never come, so it is enough to have everything that
 * the primary has now.
 */
async function awaitIndex(core: Core, required: bigint): Promise<void> {
  const { performance } = core.replication;
  const { clock, timers, metrics } = core.env;
  const begun = clock.monotonic();
  let primary: 'not-asked' | 'asked' | 'reached' = 'not-asked';
  const note = ({ isApplied }: { readonly isApplied: boolean }) => {
    if (isApplied) primary = 'reached';
  };
  const suffices = (here: bigint) =>
    here >= required || (primary === 'reached' && epochsOf(here) === epochsOf(required));
  // After a role change the request is routed anew.
  while (core.nodeState() === 'active' && performance.mode() === 'secondary') {
    if (suffices(replicatedIndex(await core.store.read((tx) => reached(core, tx))))) return;
    const waitedMs = clock.monotonic() - begun;
    if (waitedMs >= WAIT_MS_MAX) {
      metrics.increment('vault.replication.performance.missing_state');
      throw new Refusal(412, MISSING_STATE);
    }
    if (primary === 'not-asked' && waitedMs >= QUERY_PRIMARY_AFTER_MS) {
      primary = 'asked';
      // Without a connection the wait times out.
      performance.call(POSITION_CALL, {}, WAIT_MS_MAX).then(note, () => undefined);
    }
    await timers.sleep(POLL_MS);
  }
}

function reached({ barrier, replication }: Core, tx: ReadTx): Promise<ReachedPosition> {
  return reachedPositionOf(tx, barrier, replication.performance.roles.running());
}

/**
 * Returns the MAC function for the header. Its key is derived for this purpose and this replication set, so a value reveals no
 * MAC under the barrier's key.
 */
function macOf(core: Core): Mac {
  const { env, barrier, memory } = core;
  const setId = core.replication.performance.setId();
  const slot = memory.of(MAC);
  if (slot.known?.setId !== setId)
    slot.known = { setId, mac: env.crypto.textMac(barrier.setMac(utf8(`holdfast index header ${setId}`))) };
  return slot.known.mac;
}
