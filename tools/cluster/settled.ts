/**
 * Waits until a deployment has settled. It only reads status endpoints, so it also works on a DR secondary and behind a hardened
 * listener. Of the background jobs it waits for those that these endpoints report. The periodic ones, such as backups, are only
 * in `sys/host-info`, which is audited and which a DR secondary refuses.
 */
import assert from 'node:assert/strict';
import { messageOf } from '@holdfast/api/values';
import { type Answer, type AnyJson, isUnavailable } from './api.ts';
import { untilNone } from './node.ts';
import type { Site } from './site.ts';

/** A `Cluster`. */
type Members = {
  readonly servers: readonly Site[];
  readonly isLone: boolean;
  /** A token that a DR secondary accepts. */
  readonly operatorToken?: string | undefined;
};

/** A cluster or its nodes, of which those that were stopped do not count. One node may stand for its whole cluster. */
export type Part = Members | readonly Site[] | Site;

/** The node that answers for a cluster, and the token for a hardened listener. */
type Reader = { readonly site: Site; readonly token: string };
type Serving = Reader & { readonly standbys: readonly Site[] };

/** The first WAL index that a wait has seen on each active node. Its standby nodes can reach that while clients go on writing. */
type Targets = Map<Site, number>;

const REPLICATION = 'sys/replication';
const NO_ACTIVE_NODE = 474;

/** Ends the check that throws it. */
class Unsettled extends Error {}

/**
 * Waits until every node is unsealed and knows the one active node of its cluster, every Raft member is a healthy voter,
 * every standby node and secondary has the writes of `primary`, and no synchronization, reindex, restore or seal migration
 * is running. Stopped nodes do not count, and neither do the voters of a cluster that refuses to list them.
 * Each of `secondaries` is a DR or performance secondary. Fails at once if a server has exited by itself.
 */
export async function settled(primary: Part, ...secondaries: readonly Part[]): Promise<void> {
  const targets: Targets = new Map();
  await untilNone('the deployment has not settled', () => examine([primary, ...secondaries], targets));
}

/** What `settled` would wait for now. */
export function unsettled(primary: Part, ...secondaries: readonly Part[]): Promise<readonly string[]> {
  return examine([primary, ...secondaries], new Map());
}

async function examine(parts: readonly Part[], targets: Targets): Promise<readonly string[]> {
  const clusters = parts.map(membersOf);
  for (const { node } of clusters.flatMap(({ servers }) => servers))
    assert.ok(!node.hasExited, `${node.name} has exited by itself`);
  const reasons: string[] = [];
  const note = (error: unknown): undefined => {
    if (!(error instanceof Unsettled)) throw error;
    reasons.push(error.message);
  };
  const [source, ...followers] = await Promise.all(clusters.map((one) => checkCluster(one).catch(note)));
  if (source === undefined) return reasons;
  // The standby nodes of a secondary come last: the index of its active node is then the primary's.
  await Promise.all([
    checkStandbys(source, targets).catch(note),
    followers.length === 0 && checkReindex(source).catch(note),
    ...followers.map(
      (one) =>
        one &&
        checkReplication(source, one)
          .then(() => checkStandbys(one, targets))
          .catch(note),
    ),
  ]);
  return reasons;
}

function membersOf(part: Part): Members {
  if ('servers' in part) return part;
  const servers = 'node' in part ? [part] : part;
  return { servers, isLone: servers.length === 1 };
}

async function checkCluster(members: Members): Promise<Serving> {
  const { servers, isLone, operatorToken } = members;
  const running = isLone ? servers : servers.filter(({ node }) => node.running);
  assert.ok(running.length > 0, `${namesOf(servers)} are all stopped`);
  const seals = await Promise.all(running.map(checkSeal));
  const site = await (isLone ? checkLoneNode(running[0] ?? assert.fail()) : findActive(running));
  const seal = seals[running.indexOf(site)];
  // A standby node that is prepared for a migration reports one until the operator makes it active.
  demand(!seal.migration, `${site.node.name} is migrating its seal`);
  if (!isLone && seal.storage_type === 'raft') await checkVoters(members, site);
  return {
    site,
    token: operatorToken ?? site.rootToken,
    standbys: running.filter((other) => other !== site),
  };
}

async function checkSeal(site: Site): Promise<AnyJson> {
  const { name } = site.node;
  const status = await read(site, 'sys/seal-status');
  demand(status.initialized, `${name} is not initialized`);
  demand(!status.sealed, `${name} is sealed`);
  demand(status.storage_problem === undefined, `${name} cannot use its storage: ${status.storage_problem}`);
  demand(status.restore === undefined, `${name} is restoring a snapshot: ${status.restore?.message}`);
  return status;
}

async function checkLoneNode(site: Site): Promise<Site> {
  const view = await read(site, 'sys/leader');
  if (view.ha_enabled && !view.is_self && view.leader_address === '') await checkHealth(site);
  return site;
}

async function findActive(sites: readonly Site[]): Promise<Site> {
  const views = await Promise.all(sites.map((site) => read(site, 'sys/leader')));
  const [active, ...rivals] = sites.filter((_, at) => views[at].is_self);
  demand(active !== undefined, `none of ${namesOf(sites)} is active`);
  demand(rivals.length === 0, `${namesOf([active, ...rivals])} are all active`);
  return active;
}

async function checkStandbys({ site: active, standbys }: Serving, targets: Targets): Promise<void> {
  if (standbys.length === 0) return;
  const leader = await read(active, 'sys/leader');
  demand(leader.is_self, `${active.node.name} is no longer active`);
  const index = Math.min(leader.raft_applied_index ?? leader.last_wal ?? 0, targets.get(active) ?? Infinity);
  targets.set(active, index);
  for (const site of standbys) {
    const { name } = site.node;
    const view = await read(site, 'sys/leader');
    demand(view.leader_address === leader.leader_address, `${name} does not follow ${active.node.name}`);
    if (view.leader_address === '') await checkHealth(site);
    // On a shared storage only a performance standby node has an index of its own.
    const applied =
      view.raft_applied_index ??
      (view.performance_standby ? view.performance_standby_last_remote_wal : index);
    demand(applied >= index, `${name} is at WAL index ${applied}, and ${active.node.name} at ${index}`);
  }
}

/** For a node that names no active node, which may be because its listener redacts addresses. */
async function checkHealth(site: Site): Promise<void> {
  const { status, json } = await ask(site, 'sys/health');
  const isConnected = json.standby ? json.ha_connection_healthy : status !== NO_ACTIVE_NODE;
  demand(isConnected, `${site.node.name} knows no active node`);
}

async function checkVoters({ servers, operatorToken }: Members, active: Site): Promise<void> {
  const token = operatorToken ?? active.rootToken;
  const { mode, fenced } = (await overviewOf({ site: active, token })).dr ?? {};
  // A fenced primary refuses the request, and a DR secondary refuses the root token.
  if (fenced || (mode === 'secondary' && operatorToken === undefined)) return;
  const { data } = await read(active, 'sys/storage/raft/autopilot/state', token);
  const known = Object.keys(data.servers).sort().join(', ');
  demand(known === namesOf(servers), `the Raft members are ${known}, not ${namesOf(servers)}`);
  for (const { name } of servers.map(({ node }) => node).filter(({ running }) => running)) {
    demand(data.voters.includes(name), `${name} is not a voter`);
    demand(data.servers[name].healthy, `${name} is not healthy: ${JSON.stringify(data.servers[name])}`);
  }
}

async function checkReindex(reader: Reader): Promise<void> {
  const { dr, performance } = await overviewOf(reader);
  const isRunning = dr?.reindex_in_progress || performance?.reindex_in_progress;
  demand(!isRunning, `${reader.site.node.name} is reindexing`);
}

async function checkReplication(primary: Reader, secondary: Reader): Promise<void> {
  const [source, name] = [primary.site.node.name, secondary.site.node.name];
  const both = (kind: string) => Promise.all([statusOf(primary, kind), statusOf(secondary, kind)]);
  let [ours, theirs] = await both('dr');
  const isDr = ['secondary', 'bootstrapping'].includes(theirs.mode);
  if (!isDr) [ours, theirs] = await both('performance');
  const { mode, state, connection_state: link, last_error, problem } = theirs;
  demand(mode === 'secondary' || mode === 'bootstrapping', `${name} is not a secondary`);
  demand(
    mode === 'secondary' && state === 'stream-wals' && link === 'ready',
    `${name} does not stream from ${source}: ${JSON.stringify({ mode, state, link, last_error, problem })}`,
  );
  demand(theirs.initial_copy === undefined, `${name} is verifying its initial copy`);
  demand(!ours.reindex_in_progress, `${source} is reindexing`);
  demand(!theirs.reindex_in_progress, `${name} is reindexing`);
  // A performance secondary has a WAL of its own, and receives only the shared entries.
  const [index, applied] = isDr
    ? [ours.last_wal, theirs.last_wal]
    : [ours.last_performance_wal, theirs.last_remote_wal];
  demand(applied >= index, `${name} is at WAL index ${applied}, and ${source} at ${index}`);
  demand(theirs.merkle_root === ours.merkle_root, `the Merkle roots of ${name} and ${source} differ`);
}

/** Empty behind a hardened listener that refuses the token. */
async function overviewOf(reader: Reader): Promise<AnyJson> {
  return (await askForStatus(reader, `${REPLICATION}/status`)).json.data ?? {};
}

async function statusOf(reader: Reader, kind: string): Promise<AnyJson> {
  const path = `${REPLICATION}/${kind}/status`;
  return bodyOf(reader.site, path, await askForStatus(reader, path)).data;
}

/** Sends the token only to a hardened listener. */
async function askForStatus({ site, token }: Reader, path: string): Promise<Answer> {
  const answer = await ask(site, path);
  return answer.status === 404 && token !== '' ? ask(site, path, token) : answer;
}

async function read(site: Site, path: string, token = ''): Promise<AnyJson> {
  return bodyOf(site, path, await ask(site, path, token));
}

/** A refusal is not final either: a new secondary accepts the token only once it has the data of its primary. */
function bodyOf({ node }: Site, path: string, { status, text, json }: Answer): AnyJson {
  demand(status === 200, `${node.name} answers ${path} with ${status} ${text.trim()}`);
  return json;
}

function ask(site: Site, path: string, token = ''): Promise<Answer> {
  return site.call('GET', path, undefined, { token }).catch((error: unknown) => {
    throw isUnavailable(error)
      ? new Unsettled(`${site.node.name} does not answer: ${messageOf(error)}`)
      : error;
  });
}

function demand(condition: unknown, reason: string): asserts condition {
  if (!condition) throw new Unsettled(reason);
}

function namesOf(sites: readonly Site[]): string {
  return sites
    .map(({ node }) => node.name)
    .sort()
    .join(', ');
}
