/**
 * Determines what `operator deploy up -rebuild` has to do. If no site has data, both are restored from a backup (`restore`). If
 * one has, the other is rebuilt from it (`site`). If both have, only empty hosts rejoin their site (`hosts`). It changes nothing.
 */
import { apiAddr, type Site } from '@holdfast/server/deploy/description';
import { Draft } from '@holdfast/server/deploy/draft';
import { LAYOUT } from '@holdfast/server/deploy/layout';
import { readLock } from '@holdfast/server/deploy/lock';
import { Failure, RequestError } from '../../../../../failure.ts';
import { orRefused } from '../../given.ts';
import { checkNodes } from '../checks.ts';
import { healthAt, type NodeHealth, nodesOf } from '../nodes.ts';
import { allOf, Pending } from '../requests.ts';
import type { Run } from '../run.ts';
import type { Rebuild, State } from '../state.ts';

/** A cluster that has just lost a host elects an active node within this time. */
const ELECTION_MS_MAX = 30_000;

/** Inspects the nodes, and returns the state with which the rebuild begins. Throws Failure. */
export async function survey(run: Run): Promise<State> {
  const { description } = run.options;
  const { sites, phase, pgpKeys } = run.state;
  if (phase !== 'finished' && sites.some(({ keys }) => keys))
    throw new Failure(
      1,
      `${run.pathOf(LAYOUT.upState)} records an unfinished first run. Complete it without -rebuild. If the file is an old copy, move it elsewhere, and keep it.`,
    );
  await checkNodes(run);
  const actives = await allOf(description.sites.map((site) => activeOf(run, site)));
  const kind = (['restore', 'site', 'hosts'] as const)[actives.filter(Boolean).length] ?? 'hosts';
  if (kind === 'restore') await requireFormerNodesDown(run);
  const rebuild: Rebuild = { kind, primary: kind === 'restore' ? 0 : primaryAmong(run, actives), time: '' };
  const siteAt = (at: 0 | 1) => {
    const clusterId = actives[at]?.cluster_id;
    return { name: sites[at].name, ...(clusterId && { clusterId }) };
  };
  return {
    sites: [siteAt(0), siteAt(1)],
    phase: 'configuring',
    done: {},
    pgpKeys,
    rebuild,
  };
}

/** Returns a site's active node. Undefined if every node is empty. */
function activeOf(run: Run, site: Site): Promise<NodeHealth | undefined> {
  const { send, timeoutMs } = run.options;
  return run.until(
    async () => {
      const holding = (await nodesOf(send, site)).filter(({ initialized }) => initialized);
      const active = holding.find(({ sealed, standby }) => !sealed && !standby);
      if (holding.length === 0 || active !== undefined) return active;
      const advice =
        2 * holding.length <= site.hosts.length
          ? 'If it is the primary, fail over (docs/runbook.md#the-primary-is-down), or rebuild its quorum (docs/raft-recovery.md#lost-quorum). Empty those data directories only while the other site is the primary, because they may hold writes that it lacks'
          : 'Start and unseal its nodes';
      throw new Pending(
        `${site.name} has no active node. Its data on ${holding.map(({ address }) => address).join(', ')} is left as it is. ${advice}.`,
      );
    },
    Math.min(timeoutMs, ELECTION_MS_MAX),
  );
}

function primaryAmong({ options }: Run, actives: readonly (NodeHealth | undefined)[]): 0 | 1 {
  const { description, call } = options;
  const serves = (node: NodeHealth | undefined) =>
    node?.replication_dr_mode === 'primary' && node.errorStatus === undefined;
  const primary = serves(actives[0]) ? 0 : 1;
  const other = actives[1 - primary];
  if (serves(actives[primary]) && (other === undefined || other.replication_dr_mode === 'secondary'))
    return primary;
  const found = description.sites.map(({ name }, at) => {
    const node = actives[at];
    return node
      ? `${name} has the DR mode "${node.replication_dr_mode}" (health status ${node.errorStatus ?? 200})`
      : `${name} is empty`;
  });
  const held = actives.filter((node) => node !== undefined);
  const next = held.every((node) => node.replication_dr_mode === 'secondary')
    ? `Promote it first: set VAULT_ADDR to ${held[0]?.address}, and run "${call.program} operator dr failover".`
    : `"${call.program} operator dr status" on each names the next step.`;
  throw new Failure(
    2,
    `Nothing was changed: ${found.join(', and ')}. A rebuild needs one serving primary, and changes no role. ${next}`,
  );
}

/**
 * Throws Failure 2 if a node with data still responds at the public address or on a former host. The description may name new
 * hosts while the former ones still serve.
 */
async function requireFormerNodesDown({ options: { description, folder, send } }: Run): Promise<void> {
  const lock = await orRefused(() => readLock(new Draft(folder)));
  const former = description.sites.flatMap(
    (site, at) => lock?.sites[at]?.formerHosts?.map((host) => apiAddr(site, host)) ?? [],
  );
  const answers = await allOf(
    [description.publicAddr, ...former].map((address) =>
      healthAt(send, address).catch((error: unknown) => {
        if (!(error instanceof RequestError)) throw error;
      }),
    ),
  );
  const running = answers.flatMap((health) => (health?.initialized ? [health.address] : []));
  if (running.length > 0)
    throw new Failure(
      2,
      `Nothing was changed: a node with data answers at ${running.join(', ')}. Stop it before you restore the backup beside it.`,
    );
}
