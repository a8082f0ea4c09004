/** The production shape in a run. Clients go through HAProxy, the runbook's operations use the on-call token, and the rest a login. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import { type Answer, type ApiOptions, keptAlive } from '../../tools/cluster/api.ts';
import type { CliResult } from '../../tools/cluster/cli.ts';
import type { ClusterNode } from '../../tools/cluster/node.ts';
import type { Deployment as Production } from '../../tools/cluster/production.ts';
import { Cluster, type Software } from './cluster.ts';
import type { Deployment } from './deployment.ts';
import { Server } from './server.ts';

/** Not derived from the on-call policy, so that a right that it lacks fails the run. */
const ON_CALL_PATHS =
  /^sys\/(?:replication\/(?!dr\/backup\/config)|storage\/raft\/|recovery\/|step-down|rotate\/root|key-status|rekey)/;
const ON_CALL_COMMANDS = /^(?:operator dr|recover) /;

export function clusterOf(production: Production, at: 0 | 1, software: Software): Cluster {
  const { name, servers } = production.sites[at];
  const create = () => Promise.reject(new Error('the description has no further host'));
  const cluster = new Cluster({
    name,
    isRaft: true,
    seal: 'seal "static" {}',
    software,
    stanzas: '',
    create,
  });
  cluster.isHardened = true;
  cluster.servers = servers.map(({ node }, n) => new Host(production, node, `${name}-${n + 1}`));
  cluster.everyServer.push(...cluster.servers);
  return cluster;
}

export async function bringUp(deployment: Deployment, production: Production): Promise<void> {
  const clusters = deployment.clusters();
  // The logs outlast the hosts.
  for (const { label, node } of clusters.flatMap(({ servers }) => servers))
    symlinkSync(join(deployment.folder, `${label}.log`), node.logFile);
  await Promise.all(clusters.flatMap((cluster) => cluster.servers.map((server) => cluster.start(server))));
  await production.up();
  const [{ keys, token, threshold }] = production.sites;
  for (const cluster of clusters) cluster.use(keys, token, threshold);
  deployment.batchToken = production.onCallToken;
  deployment.other.drToken = production.onCallToken;
  await deployment.clients.populate(await deployment.primary.active());
}

class Host extends Server {
  readonly #production: Production;
  /** Clients keep their connections, also to a node that is no longer active. */
  readonly #balancer: Partial<ApiOptions>;

  constructor(production: Production, node: ClusterNode, label: string) {
    super(node);
    this.label = label;
    this.#production = production;
    const agent = keptAlive(production.caFile);
    this.#balancer = { address: production.publicAddress, agent };
  }

  override call(
    method: string,
    path: string,
    body?: unknown,
    options: Partial<ApiOptions> = {},
  ): Promise<Answer> {
    const isForcedRestore = path.endsWith('/restore') && Object(body).force === true;
    if (ON_CALL_PATHS.test(path) && !isForcedRestore)
      return super.call(method, path, body, { ...options, token: this.#production.onCallToken });
    if (path.startsWith('sys/')) return super.call(method, path, body, options);
    // HAProxy passes TLS through, so it closes the connection where an HTTP proxy would answer 502.
    return super
      .call(method, path, body, { ...this.#balancer, ...options })
      .catch((error: unknown) => ({ status: 502, headers: {}, text: messageOf(error), json: {} }));
  }

  override cli(args: readonly string[]): Promise<CliResult> {
    return this.#production.cli(
      this,
      args,
      ON_CALL_COMMANDS.test(args.join(' ')) ? {} : { token: this.rootToken },
    );
  }

  override configure(): void {
    // The generated files stay unchanged.
  }

  override async wipe(): Promise<void> {
    this.#production.wipe(this);
  }
}
