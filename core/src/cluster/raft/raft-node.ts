/**
 * Wires a node with Raft storage, and passes each request to the `Vault` instance of its current state. `lifecycle.ts` has the
 * states. A lone node runs without etcd. A connecting one is a cluster member that cannot read its data yet, and answers from an
 * empty instance.
 */
import type { Env } from '../../base/env.ts';
import { ACTIVE_NODE_WAIT_MS_MAX } from '../../base/limits.ts';
import { Refusal } from '../../base/refusal.ts';
import type { RaftLifecycle } from '../../model/ha/raft-lifecycle.ts';
import type { Request } from '../../model/logical/request.ts';
import type { Vault } from '../../node/vault.ts';
import type { ForwardTarget, HttpResult, RequestHead } from '../../requests/kernel/answer.ts';
import type { StorageEngine } from '../../storage/engine/engine.ts';
import { QuorumSubmissions } from '../../storage/seal/key-proofs.ts';
import { SealMemory } from '../../storage/seal/seal-memory.ts';
import { EmbeddedStore } from './embedded-store.ts';
import { firstState } from './first-state.ts';
import type { RaftHost } from './host.ts';
import { JoinAdmission } from './join/admission.ts';
import { JoinRequests } from './join/join-requests.ts';
import { Lifecycle } from './lifecycle.ts';
import type { LocalVaultDeps } from './local-vault.ts';
import type { RaftSettings } from './self.ts';
import { standInOf } from './stand-in.ts';

export type RaftNodeDeps = {
  readonly env: Env;
  readonly host: RaftHost;
  /** The embedded engine. It stays open when the node is closed. */
  readonly engine: StorageEngine;
  readonly settings: RaftSettings;
  readonly vault: LocalVaultDeps;
  /** Reports that the node cannot continue, and the process must end. */
  failed(reason: string): void;
};

export interface RaftNode extends Vault {
  /** Whether its etcd member runs, and so holds the cluster port. */
  isMember(): boolean;
  /** For a node that is stopping: resolves when too few voters respond. Undefined without a member. */
  quorumLost(): Promise<void> | undefined;
}

export async function createRaftNode(deps: RaftNodeDeps): Promise<RaftNode> {
  const { env, host, settings, failed } = deps;
  let life: Lifecycle | undefined;
  const raftLifecycle: RaftLifecycle = {
    join: (request) => joins.join(request),
    challenge: (serverId) => admission.challenge(serverId),
    answer: (answer) => admission.answer(answer),
    isRemoved: () => life?.state.kind === 'removed',
  };
  const vault: LocalVaultDeps = {
    keyProofs: new QuorumSubmissions(),
    sealMemory: new SealMemory(),
    ...deps.vault,
    raftLifecycle,
    standIn: () => life && standInOf(life),
    joinProblem: () => life && joins.reason(),
  };
  const parts = { env, host, vault, failed, store: await EmbeddedStore.open(env, deps.engine) };
  life = new Lifecycle(parts, await firstState(parts, settings));
  const joins = new JoinRequests({ env, host, vault, settings, life });
  const admission = new JoinAdmission({ env, host, vault, settings, life });
  life.start();
  joins.start();
  return facadeOf(life, joins);
}

function facadeOf(life: Lifecycle, joins: JoinRequests): RaftNode {
  const elsewhere = (head: RequestHead) => findDestination(life, head);
  return {
    isMember: () => life.state.kind !== 'lone',
    quorumLost: () => ('member' in life.state ? life.state.member.quorumLost() : undefined),
    withoutJoin: (work) => life.initialize(work),
    get core() {
      return life.vault.core;
    },
    // Finds where to forward a request. A lone node forwards nothing, so it skips this step.
    get elsewhere() {
      return life.state.kind === 'lone' ? undefined : elsewhere;
    },
    handle: (request) =>
      request.path === 'sys/unseal' && life.state.kind === 'lone'
        ? joins.searchNow().then(() => handle(life, request))
        : handle(life, request),
    forwardedBy: () => life.vault.forwardedBy?.(),
    nodeMaterial: () => life.vault.nodeMaterial?.(),
    commitVersion: () => life.vault.commitVersion?.(),
    isPredecessor: async (certificate) => (await life.vault.isPredecessor?.(certificate)) === true,
    refreshHeaders: async () => life.vault.refreshHeaders?.(),
    cors: () => life.vault.cors?.(),
    uiHeaders: () => life.vault.uiHeaders?.(),
    close: () => life.close(),
  };
}

async function handle(life: Lifecycle, request: Request): Promise<HttpResult> {
  if (life.pause.ended !== undefined) await life.pause.ended;
  const { vault, state } = life;
  const isWrite = request.operation === 'update';
  if (isWrite && request.path === 'sys/init' && state.kind === 'lone') {
    return life.initialize(() => life.vault.handle(request));
  }
  const answer = await vault.handle(request);
  if (vault === life.vault && life.pause.ended === undefined) return answer;
  // The vault was replaced meanwhile. A request that it refused for that reason goes to its successor.
  // So does one that waited for its handler in the empty vault of a connecting node, which then looked uninitialized.
  if (answer.misdirected || (state.kind === 'connecting' && answer.status >= 400))
    return handle(life, request);
  if (request.path !== 'sys/unseal' || answer.status !== 200) return answer;
  // An unseal reports the status of the vault that has its keys now.
  return handle(life, { ...request, operation: 'read', path: 'sys/seal-status', body: {} });
}

/**
 * Returns where to forward a request. An unsealed node that cannot read its storage yet knows no active node. A request waits for
 * that as on any standby.
 */
async function findDestination(life: Lifecycle, head: RequestHead): Promise<ForwardTarget | undefined> {
  if (life.pause.ended !== undefined) await life.pause.ended;
  const { state } = life;
  if (state.kind === 'connecting' && state.keys.rootKey !== undefined) {
    if (state.local.vault.routeHead(head) === 'about-node') return undefined;
    if (!(await life.until(() => life.state !== state, ACTIVE_NODE_WAIT_MS_MAX * state.member.multiplier)))
      throw new Refusal(503, state.local.vault.core.ha.database.problem);
  }
  return life.vault.elsewhere?.(head);
}
