/** What a member of a Raft cluster does in the background. Each task retries until its signal is aborted. */
import type { Env, Signal } from '../base/env.ts';
import { orAborted } from '../base/scope.ts';
import type { ClusterNode } from '../cluster/cluster-node.ts';
import type { Ledger } from '../ledger/ledger.ts';
import type { Seen } from '../ledger/reader.ts';
import { CURRENT_ROW } from '../ledger/rows.ts';
import { SEAL_RETRY_MS } from '../seal/seal-checks.ts';
import { readSealEntries } from '../seal/seal-entries.ts';
import type { EmbeddedStore } from './embedded-store.ts';
import type { HeldKeys } from './held-keys.ts';
import type { Member, RaftHost } from './host.ts';
import { CONNECTING_MS, type EmptyVault, type LocalVaultDeps } from './local-vault.ts';
import { RepeatedProblem } from './repeated-problem.ts';

const OPEN_RETRY_MS = 200;
const SEAL_ENTRIES_MS = 2000;

/** Opens the cluster's storage as a sealed standby. `seen` spares a converted node reading its Merkle index again. */
export async function openMemberNode(
  deps: {
    readonly env: Env;
    readonly host: RaftHost;
    readonly vault: LocalVaultDeps;
    readonly member: Member;
    readonly seen: Seen | undefined;
    readonly loading: EmptyVault['loading'];
  },
  signal: Signal,
): Promise<ClusterNode> {
  const { env, host, member, seen } = deps;
  const { engine, leaser } = member;
  const { apiAddress, clusterAddress, apiLevel: version } = deps.vault.config;
  const info = { id: member.cluster.nodeId, hostname: host.hostname, apiAddress, clusterAddress, version };
  const vault = { ...deps.vault, raft: member.cluster, standIn: undefined };
  const problem = new RepeatedProblem(env, 'warn', 'waiting for a quorum of the Raft cluster');
  for (const since = env.clock.monotonic(); ; await env.timers.sleep(OPEN_RETRY_MS, signal)) {
    try {
      // A new member that is still catching up must not look like an uninitialized cluster.
      if ((await orAborted(engine.get(CURRENT_ROW), signal)) === undefined) continue;
      deps.loading(true);
      return await host.createClusterNode({ env, engine, leaser, info, vault, consensus: member, seen });
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      deps.loading(false);
      if (env.clock.monotonic() - since >= CONNECTING_MS) problem.note(error);
    }
  }
}

export async function untilQuorum(env: Env, member: Member, signal: Signal): Promise<void> {
  const confirm = () =>
    member.confirmQuorum().then(
      () => true,
      () => false,
    );
  do await env.timers.sleep(OPEN_RETRY_MS, signal);
  while (!(await orAborted(confirm(), signal)));
}

/** The automatic unseal of a node that starts without a quorum. The status reports its failures. */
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
  const problem = new RepeatedProblem(env, 'debug', 'could not refresh the local copy of the seal entries');
  for (; ; await env.timers.sleep(SEAL_ENTRIES_MS, signal)) {
    try {
      const entries = await orAborted(readSealEntries(ledger()), signal);
      if (entries !== undefined) await store.saveSealEntries(entries);
    } catch (error) {
      if (!signal.aborted) problem.note(error);
    }
  }
}

/** Frees the disk space of the data that the node had before its conversion. */
export async function reclaimLoneData(
  env: Env,
  host: RaftHost,
  store: EmbeddedStore,
  signal: Signal,
): Promise<void> {
  try {
    if (await store.deleteLoneData(signal)) await host.compactEmbedded();
  } catch (error) {
    env.log
      .named('raft')
      .write('warn', 'could not delete the data of the embedded engine; the next start retries', {
        reason: String(error),
      });
  }
}
