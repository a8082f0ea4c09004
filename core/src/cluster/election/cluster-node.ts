/**
 * Wires one node of an HA cluster, whose nodes share a storage. `leader-loop.ts` has its life cycle. A `Vault` instance is the
 * object that wires the storage, barrier and request handling. The node opens a new one after each step-down, and the returned
 * `ClusterNode` passes every call to the current one.
 */

import type { Env, Signal } from '../../base/env.ts';
import { createScope } from '../../base/scope.ts';
import { Wakeup } from '../../base/wakeup.ts';
import { Fitness } from '../../model/ha/fitness.ts';
import type { NodeInfo } from '../../model/ha/nodes.ts';
import { createVault, type Vault, type VaultDeps } from '../../node/vault.ts';
import { leasedNetwork } from '../../replication/link/leased-network.ts';
import type { StandbyLedger } from '../../storage/ledger/standby-ledger.ts';
import { QuorumSubmissions } from '../../storage/seal/key-proofs.ts';
import { SealMemory } from '../../storage/seal/seal-memory.ts';
import { Autopilot } from '../autopilot/autopilot.ts';
import type { Leaser } from '../lease/lease.ts';
import { Candidacy } from './candidacy.ts';
import { ClusterMode } from './cluster-mode.ts';
import { commitVersionOf, type FetchCommitVersion } from './commit-version.ts';
import type { Consensus } from './consensus.ts';
import { DatabaseMonitor } from './database-monitor.ts';
import { type ClusterParts, Election } from './election.ts';
import { ExclusiveUse } from './exclusive-use.ts';
import { activeClusterPort, findDestination } from './forwarding.ts';
import { KeyHandover } from './key-handover.ts';
import { LeaderLoop } from './leader-loop.ts';
import { Membership } from './membership.ts';
import { readFailures } from './polling.ts';
import { handleRequest } from './requests.ts';
import { leadershipOf, type VaultInstance } from './state.ts';
import type { ClusterStorage } from './storage.ts';
import { VersionCheck } from './version-check.ts';

export type ClusterNodeDeps = {
  readonly env: Env;
  readonly storage: ClusterStorage;
  readonly leaser: Leaser;
  /** What this node advertises to the others. */
  readonly info: NodeInfo;
  /** `ha_enabled` is off: while another node uses the storage, this one refuses requests instead of forwarding them. */
  readonly alone?: boolean;
  readonly consensus?: Consensus;
  /** Ends the wait for the first ledger. */
  readonly signal?: Signal;
  /** Asks the active node whether anything was committed. Without it a performance standby reads the storage for every catch-up. */
  readonly askVersion?: FetchCommitVersion | undefined;
  readonly vault: Omit<VaultDeps, 'env' | 'ledger' | 'ha'>;
};

export interface ClusterNode extends Vault {
  /** Reports that the storage shows an older state than this node wrote. The node restarts from what is stored. */
  storeWentBack(reason: string): void;
}

/** Opens the storage and starts as a sealed standby. The storage stays open when the node is closed. */
export async function createClusterNode(deps: ClusterNodeDeps): Promise<ClusterNode> {
  const { env, storage, leaser, consensus, askVersion: ask } = deps;
  const database = new DatabaseMonitor(env, leaser, consensus);
  const handover: KeyHandover = new KeyHandover({
    env,
    barrier: () => vault().core.barrier,
    members: () => leaser.members(),
  });
  const common: Omit<ClusterParts, 'candidacy'> = {
    env,
    storage,
    leaser,
    database,
    consensus,
    handover,
    membership: new Membership(
      env,
      leaser,
      deps.info,
      handover,
      () => {
        const [backups, plugins] = [vault().core.backups.access(), vault().pluginBinaries.report()];
        return { ...(backups && { backups }), ...(plugins && { plugins }) };
      },
      () => parts.candidacy.fields(),
    ),
    fitness: new Fitness(env),
    exclusiveUse: deps.alone ? new ExclusiveUse(env.clock, env.log.named('core')) : undefined,
    failures: readFailures(env, database),
    timer: new Wakeup(env.timers),
  };
  const parts: ClusterParts = { ...common, candidacy: new Candidacy(common, () => loop.state) };
  const election = new Election(parts);
  const { keyProofs = new QuorumSubmissions(), sealMemory = new SealMemory() } = deps.vault;

  async function openInstance(signal: Signal, previous?: StandbyLedger): Promise<VaultInstance> {
    const ledger = await storage.openLedger(signal, previous);
    const activeNode = () => activeClusterPort(parts, loop.state.instance);
    const follower = ask === undefined ? ledger : new VersionCheck({ env, ledger, activeNode, ask });
    const ha = new ClusterMode(parts, election, follower, () => loop.state);
    const network = leasedNetwork(deps.vault.network, ha);
    try {
      const vault = await createVault({
        ...deps.vault,
        env,
        ledger,
        ha,
        keyProofs,
        sealMemory,
        network,
        handOver: async (rootKey) => [await handover.entryFor(rootKey)],
        createAutopilot: (given) => new Autopilot(given),
      });
      return { ledger, ha, vault };
    } catch (error) {
      await ledger.close();
      throw error;
    }
  }

  const first = await openInstance(deps.signal ?? createScope().signal);
  const loop: LeaderLoop = new LeaderLoop({ ...parts, election, openInstance }, first);
  const vault = () => loop.state.instance.vault;
  loop.start();

  return {
    get core() {
      return vault().core;
    },
    handle: (request) => handleRequest(parts, loop.state, request),
    elsewhere: (head) => findDestination(parts, () => loop.state.instance, head),
    forwardedBy: () =>
      leadershipOf(loop.state)?.isCertain() && vault().node.isServing()
        ? vault().node.cluster()?.tls
        : undefined,
    nodeMaterial: () => vault().node.cluster()?.tls,
    commitVersion: () => commitVersionOf(loop.state),
    isPredecessor: async (certificate) => (await vault().isPredecessor?.(certificate)) === true,
    refreshHeaders: async () => vault().refreshHeaders?.(),
    cors: () => vault().cors?.(),
    uiHeaders: () => vault().uiHeaders?.(),
    storeWentBack: (reason) => loop.storeWentBack(reason),
    close: () => loop.close(),
  };
}
