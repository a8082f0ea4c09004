/**
 * The background tasks of a Raft member. Each task retries until its signal is aborted. A node is connecting until it has caught
 * up with a quorum. Meanwhile it unseals with its own copy of the seal entries: the seal configuration and the encrypted root
 * key.
 */
import type { Env, Signal } from '../../base/env.ts';
import { FailureLog } from '../../base/failure-log.ts';
import { trackerOf } from '../../base/jobs.ts';
import { orAborted } from '../../base/scope.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';
import { SEAL_RETRY_MS } from '../../storage/seal/seal-checks.ts';
import { readSealEntries } from '../../storage/seal/seal-entries.ts';
import type { ClusterNode, ClusterNodeDeps } from '../election/cluster-node.ts';
import type { EmbeddedStore } from './embedded-store.ts';
import type { HeldKeys } from './held-keys.ts';
import type { Member, RaftHost } from './host.ts';
import { CONNECTING_MS, type EmptyVault, type LocalVaultDeps } from './local-vault.ts';
import { retryUntilSuccess } from './retried.ts';

const OPEN_RETRY_MS = 200;
/** A restarted member hears from the leader within a heartbeat, so the first retries come sooner. */
const FIRST_RETRY_MS = 25;
const SEAL_ENTRIES_MS = 2000;
const PROGRESS_MS = 500;

export const NO_QUORUM_YET = 'waiting for a quorum of the Raft cluster';

/** Opens the cluster's data as a sealed standby. */
export async function openMemberNode(
  deps: Pick<ClusterNodeDeps, 'storage'> & {
    readonly env: Env;
    readonly host: RaftHost;
    readonly vault: LocalVaultDeps;
    readonly member: Member;
  },
  signal: Signal,
): Promise<ClusterNode> {
  const { env, host, member, storage } = deps;
  const { apiAddress, clusterAddress, apiLevel: version } = deps.vault.config;
  const info = { id: member.cluster.nodeId, hostname: host.hostname, apiAddress, clusterAddress, version };
  const vault = { ...deps.vault, raft: member.cluster, standIn: undefined };
  const problem = new FailureLog(env.clock, env.log.named('raft'));
  const track = trackerOf(env, 'open the Raft data', signal);
  const since = env.clock.monotonic();
  const pauseMs = () =>
    Math.min(OPEN_RETRY_MS, Math.max(FIRST_RETRY_MS, (env.clock.monotonic() - since) / 4));
  for (; ; await env.timers.sleep(pauseMs(), signal)) {
    try {
      return await track(() =>
        host.createClusterNode({
          env,
          storage,
          leaser: member.leaser,
          info,
          vault,
          consensus: member,
          signal,
        }),
      );
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      if (env.clock.monotonic() - since >= CONNECTING_MS)
        problem.failed('warn', 'could not open the data of the Raft cluster; retrying', error);
    }
  }
}

/** Keeps the status of a connecting node current: it lacks a quorum, or `progress` reports what it is doing. */
export async function showProgress(
  env: Env,
  { member, local, progress }: { readonly member: Member; readonly local: EmptyVault; progress(): string },
  signal: Signal,
): Promise<void> {
  for (; ; await env.timers.sleep(PROGRESS_MS, signal)) {
    await retryUntilSuccess(env, 'confirm the Raft quorum', NO_QUORUM_YET, signal, () =>
      member.confirmQuorum().catch((error: unknown) => {
        local.loading(undefined);
        throw error;
      }),
    );
    local.loading(progress());
  }
}

/** Waits until a quorum of the Raft cluster responds. */
export async function untilQuorum(env: Env, member: Member, signal: Signal): Promise<void> {
  const confirm = () =>
    member.confirmQuorum().then(
      () => true,
      () => false,
    );
  do await env.timers.sleep(OPEN_RETRY_MS, signal);
  while (!(await orAborted(confirm(), signal)));
}

/**
 * Gets the root key from the auto seal for a node that starts without a quorum, and retries until it has it. The seal status
 * reports the failures.
 */
export async function unwrapUntilHeld(env: Env, keys: HeldKeys, signal: Signal): Promise<void> {
  while (keys.isCollecting() && keys.opensByItself()) {
    await keys.unwrap(signal).catch(() => env.timers.sleep(SEAL_RETRY_MS, signal));
  }
}

/** Keeps the node's own copy of the seal entries current, through rekeys and seal migrations. */
export async function keepSealEntries(
  env: Env,
  store: EmbeddedStore,
  ledger: () => Ledger,
  signal: Signal,
): Promise<void> {
  const problem = new FailureLog(env.clock, env.log.named('raft'));
  const track = trackerOf(env, 'copy the seal entries', signal);
  for (; ; await env.timers.sleep(SEAL_ENTRIES_MS, signal)) {
    try {
      await track(async () => {
        const entries = await orAborted(readSealEntries(ledger()), signal);
        if (entries !== undefined) await store.saveSealEntries(entries);
      });
    } catch (error) {
      if (!signal.aborted)
        problem.failed('debug', 'could not refresh the local copy of the seal entries', error);
    }
  }
}
