/** Builds the sites of every test: starts real servers, initializes, unseals and pairs them, and removes them when the test ends. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needEtcd } from '../need.ts';
import type { AnyJson } from './api.ts';
import { Cluster, type KeyShares } from './cluster.ts';
import { ClusterNode, type NodeOptions } from './node.ts';
import { createRaftNodes, type RaftOptions } from './raft.ts';
import { settled } from './settled.ts';
import { insist, KV, Site } from './site.ts';
import type { Cleanup } from './workspace.ts';

export { type Cleanup, Site };

export const DR = 'sys/replication/dr';
export const PERFORMANCE = 'sys/replication/performance';

export type SiteOptions = Partial<NodeOptions> &
  KeyShares & {
    /** The stanza of an auto seal. The site's keys are then recovery keys. */
    readonly seal?: string;
  };

type RaftSiteOptions = Pick<RaftOptions, 'retryJoin' | 'authority' | 'node'> & {
  /** The etcd that the nodes run; Debian's by default. */
  readonly etcd?: string;
  /** Called for each node before any is started. */
  readonly created?: (node: ClusterNode, at: number) => void;
};

/** A `static` seal with a new key. */
export function staticSeal(keyId = 'one'): string {
  return `seal "static" {\n  current_key_id = "${keyId}"\n  current_key    = "${randomBytes(32).toString('hex')}"\n}`;
}

/** A `transit` seal with a new key on `service`. */
export async function transitSeal(service: Site): Promise<string> {
  await service.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await service.must('POST', 'transit/keys/unseal', {});
  return `seal "transit" {
  address     = "${service.node.address}"
  token       = "${service.rootToken}"
  tls_ca_cert = "${service.node.tls.caFile}"
  mount_path  = "transit/"
  key_name    = "unseal"
}`;
}

/** A node that is configured, and not started. */
export async function createSite(
  t: Cleanup,
  name: string,
  options: Partial<NodeOptions> = {},
): Promise<Site> {
  const folder = mkdtempSync(join(tmpdir(), `holdfast-${name}-`));
  const node = await ClusterNode.create({ name, folder, ...options });
  removeWith(t, folder, [node]);
  return new Site(node);
}

export async function startUninitialized(...args: Parameters<typeof createSite>): Promise<Site> {
  const site = await createSite(...args);
  await site.node.start();
  return site;
}

/** A started, initialised, unsealed site. */
export async function startSite(t: Cleanup, name: string, options: SiteOptions = {}): Promise<Site> {
  const shape = process.env['HOLDFAST_TEST_SHAPE'];
  if (shape) {
    assert.equal(shape, 'production', 'HOLDFAST_TEST_SHAPE names an unknown shape');
    const site = await (await import('./production/as-one-site.ts')).startProductionSite(t, name, options);
    if (site !== undefined) return site;
  }
  const extraConfig = [options.extraConfig, options.seal].join('\n');
  const site = await startUninitialized(t, name, { ...options, extraConfig });
  await new Cluster(name, [site]).initialize(options);
  return site;
}

/** Started nodes with Raft storage, none of them initialized. */
export async function startRaftNodes(
  t: Cleanup,
  cluster: string,
  count: number,
  { etcd = needEtcd(), created, ...options }: RaftSiteOptions = {},
): Promise<Cluster> {
  const folder = mkdtempSync(join(tmpdir(), `holdfast-${cluster}-`));
  const nodes = await createRaftNodes({ cluster, folder, count, ...options });
  removeWith(t, folder, nodes);
  for (const [at, node] of nodes.entries()) {
    node.launch = { ...node.launch, env: { HOLDFAST_ETCD: etcd, ...node.launch.env } };
    created?.(node, at);
  }
  await Promise.all(nodes.map((node) => node.start()));
  const sites = nodes.map((node) => new Site(node));
  return new Cluster(cluster, sites);
}

/** A cluster of unsealed voters, formed by `retry_join`, with `secret` mounted. Its seal may be Shamir or auto. */
export async function startRaftCluster(...args: Parameters<typeof startRaftNodes>): Promise<Cluster> {
  const raft = await startRaftNodes(...args);
  await raft.initialize();
  await settled(raft);
  await insist(await raft.serving(), 'sys/mounts/secret', KV);
  return raft;
}

/** Initializes started nodes through the first, unseals all, and mounts `secret`. */
export async function initialize(sites: readonly Site[]): Promise<Cluster> {
  const first = sites[0] ?? assert.fail('a cluster needs a node');
  const cluster = new Cluster(first.node.name, sites);
  await cluster.initialize();
  await insist(first, 'sys/mounts/secret', KV);
  return cluster;
}

/** Enables `b` as a DR secondary with an activation token of `a`. Does not wait for the initial sync. */
export async function activate(a: Site, b: Site, token: string, fields = {}): Promise<void> {
  const request = { token, ca_file: a.node.tls.caFile, ...fields };
  await b.must('POST', 'sys/replication/dr/secondary/enable', request);
}

/** Makes `b` a DR secondary of `a` and waits until it follows. From then on `b` has the keys and token of `a`. */
export async function follow(a: Site, b: Site, id = 'secondary', fields = {}): Promise<void> {
  await activate(a, b, await a.activationToken(id), fields);
  b.useKeysOf(a);
  await settled(a, b);
}

export async function startPair(t: Cleanup, options: SiteOptions = {}): Promise<{ a: Site; b: Site }> {
  const [a, b] = await Promise.all([startSite(t, 'a', options), startSite(t, 'b', options)]);
  await a.mountSecrets();
  await follow(a, b);
  return { a, b };
}

/** Kills `a` once `b` has all its writes, and promotes `b`. */
export async function failOver(a: Site, b: Site): Promise<void> {
  await settled(a, b);
  await a.node.stop('SIGKILL');
  await b.promote();
}

/** Demotes `a`, points it at `b` by update-primary, and waits until it follows. */
export async function rejoin(a: Site, b: Site, id: string): Promise<AnyJson> {
  if ((await a.drStatus()).mode === 'primary') await a.must('POST', 'sys/replication/dr/primary/demote', {});
  const token = await b.activationToken(id);
  const answer = await a.must(
    'POST',
    'sys/replication/dr/secondary/update-primary',
    { dr_operation_token: await a.operationToken(), token, ca_file: b.node.tls.caFile },
    { token: '' },
  );
  a.rootToken = b.rootToken;
  await settled(b, a);
  return answer;
}

/** Demotes `primary`. Throws unless `standby` then has every write, and knows it. */
export async function demoteDrained(primary: Site, standby: Site): Promise<void> {
  await primary.must('POST', 'sys/replication/dr/primary/demote', {});
  assert.equal((await standby.drStatus()).primary_sealed, true, 'the demotion has not reached the secondary');
}

/** Enables `secondary` as a performance secondary of `primary`. Does not wait for the initial sync. Its root token ends with that. */
export async function activatePerformance(
  primary: Site,
  secondary: Site,
  id = 'us',
  filter?: object,
): Promise<void> {
  await primary.must('POST', `${PERFORMANCE}/primary/enable`, {});
  if (filter !== undefined) await primary.must('POST', `${PERFORMANCE}/primary/paths-filter/${id}`, filter);
  const { token } = (await primary.must('POST', `${PERFORMANCE}/primary/secondary-token`, { id })).wrap_info;
  await secondary.must('POST', `${PERFORMANCE}/secondary/enable`, {
    token,
    ca_file: primary.node.tls.caFile,
  });
}

/** Makes `secondary` the performance secondary `us`, and waits until it follows. */
export async function joinPerformanceSet(primary: Site, secondary: Site, filter?: object): Promise<void> {
  await activatePerformance(primary, secondary, 'us', filter);
  await settled(primary, secondary);
}

function removeWith(t: Cleanup, folder: string, nodes: readonly ClusterNode[]): void {
  t.after(async () => {
    await Promise.all(nodes.map((node) => node.retire()));
    // A Raft member outlives its node by a moment.
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });
}
