/** The clusters of a run in their present roles, and what their operator keeps: tokens, a snapshot and a backup. */

import assert from 'node:assert/strict';
import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type { GivenSettings } from '@holdfast/core/backup/settings';
import { DR, PERFORMANCE } from '../../tools/cluster/builder.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import type { PluginDirectory } from '../../tools/cluster/plugin-directory.ts';
import type { Deployment as Production } from '../../tools/cluster/production.ts';
import { settled } from '../../tools/cluster/settled.ts';
import type { Random } from '../chaos/random.ts';
import type { World } from '../chaos/world.ts';
import type { Clients } from './clients.ts';
import type { Cluster, Software } from './cluster.ts';
import { ABSENT, type Checkpoint, type Holding } from './model.ts';
import type { Server } from './server.ts';
import type { Shape } from './shapes.ts';
import type { ThirdSite } from './third-site.ts';

/** A snapshot or backup file, and what a restore of it brings back. */
export type Saved = {
  readonly file: string;
  readonly checkpoint: Checkpoint;
  readonly keys: readonly string[];
  readonly movingPath: string;
  readonly pluginMounts: Deployment['pluginMounts'];
};

type Parts = Pick<
  Deployment,
  | 'world'
  | 'shape'
  | 'folder'
  | 'software'
  | 'clients'
  | 'primary'
  | 'other'
  | 'performance'
  | 'thirdSite'
  | 'plugins'
> & { readonly production?: Production };

export class Deployment {
  readonly world: World;
  readonly shape: Shape;
  readonly folder: string;
  /** The build under test. */
  readonly software: Software;
  /** What has created the clusters. */
  readonly firstSoftware: Software;
  readonly clients: Clients;
  primary: Cluster;
  /** The DR secondary, or the former primary while it is down. */
  other: Cluster;
  readonly performance: Cluster | undefined;
  readonly thirdSite: ThirdSite | undefined;
  readonly production: Production | undefined;
  /** In a run with that step: the directory that all nodes share, and the built test plugin. */
  readonly plugins: { readonly directory: PluginDirectory; readonly binary: string } | undefined;
  pluginMounts: readonly { readonly name: string; readonly lease_id: string }[] = [];
  /** The settings of automatic failover that were written. */
  autoFailover: Partial<AutoFailoverStatus> | undefined;
  batchToken = '';
  /** The mounts that the paths filter keeps from the performance secondary. */
  withheld: readonly string[] = [];
  /** A failover has stranded a paths filter that no other cluster had. */
  hasUnseenFilter = false;
  /** A restore has changed the key shares. That counts as a rekey, and a later restore can lose it. */
  hasRestoredKeys = false;
  /** The namespaces in which the performance secondary has a local mount. */
  readonly localTenants: string[] = [];
  snapshot: Saved | undefined;
  backup: Saved | undefined;
  /** The settings that name the destination of the backups, once a step has needed them. */
  destination: Promise<GivenSettings> | undefined;

  constructor(parts: Parts) {
    this.world = parts.world;
    this.shape = parts.shape;
    this.folder = parts.folder;
    this.software = parts.software;
    this.firstSoftware = parts.primary.software;
    this.clients = parts.clients;
    this.primary = parts.primary;
    this.other = parts.other;
    this.performance = parts.performance;
    this.thirdSite = parts.thirdSite;
    this.production = parts.production;
    this.plugins = parts.plugins;
  }

  get secondary(): Cluster | undefined {
    return this.other.drToken === undefined ? undefined : this.other;
  }

  clusters(): readonly Cluster[] {
    return [this.primary, this.other, this.performance].filter((cluster) => cluster !== undefined);
  }

  running(): readonly Cluster[] {
    return [this.primary, this.secondary, this.performance].filter((cluster) => cluster !== undefined);
  }

  /** Always includes the primary, so that both steps of a pair meet on one cluster. Each secondary takes part by chance. */
  async onSome(random: Random, action: (cluster: Cluster, random: Random) => Promise<void>): Promise<void> {
    const chosen = this.running().filter((cluster) => cluster === this.primary || random.chance(0.3));
    await Promise.all(chosen.map((cluster) => action(cluster, random.fork())));
  }

  /** Runs a failover command on the other cluster, authorized by the on-call token or by its key shares. */
  async workflow(name: 'switchover' | 'failover' | 'follow', body: object = {}): Promise<void> {
    const server = await this.other.active();
    const token = this.production?.onCallToken ?? (await server.operationToken());
    // The same request continues a command that is waiting or was interrupted.
    await eventually(
      async () => {
        const { json, text } = await server.call('POST', `${DR}/${name}`, body, { token });
        if (this.hasRestoredKeys && text.includes('lost-rekey -confirm')) await this.#confirmShares(server);
        return json;
      },
      ({ data }) => data?.state === 'done',
    );
  }

  async #confirmShares(server: Server): Promise<void> {
    for (const key of this.primary.keys) {
      const { data } = await server.must('POST', `${DR}/lost-rekey/confirm`, { key }, { token: '' });
      if (data.state === 'confirmed') return;
    }
  }

  /** The other cluster has become the primary. */
  swap(): void {
    [this.primary, this.other] = [this.other, this.primary];
    this.primary.drToken = undefined;
  }

  saved(file: string): Saved {
    const { model, movingPath } = this.clients;
    return {
      file,
      checkpoint: model.checkpoint(),
      keys: this.primary.keys,
      movingPath,
      pluginMounts: this.pluginMounts,
    };
  }

  restored({ checkpoint, keys, movingPath, pluginMounts }: Saved): void {
    this.pluginMounts = pluginMounts;
    this.clients.model.restore(checkpoint);
    this.clients.movingPath = movingPath;
    this.hasRestoredKeys ||= `${keys}` !== `${this.primary.keys}`;
    this.primary.use(keys);
  }

  /** Waits until each secondary has the primary's data, and with it the primary's key shares. */
  async settle(): Promise<void> {
    const secondaries = this.running().slice(1);
    await settled(this.primary, ...secondaries);
    for (const cluster of secondaries) cluster.use(this.primary.keys);
    await this.#successorIsKnown();
  }

  /** The performance secondary learns where a new DR secondary listens with its next heartbeat. */
  async #successorIsKnown(): Promise<void> {
    const { performance, secondary } = this;
    if (performance === undefined || secondary === undefined) return;
    await eventually<readonly string[]>(
      async () =>
        (await performance.operate('GET', `${PERFORMANCE}/status`)).data.known_primary_cluster_addrs,
      (known) =>
        secondary.servers.some(({ node }) =>
          known.some((address) => address.endsWith(`:${node.clusterPort}`)),
        ),
    );
  }

  /** The performance secondary has its own data, the shared secrets and keys among `holdings`, and no withheld secret. */
  async verifyPerformance(holdings: readonly Holding[]): Promise<void> {
    if (this.performance === undefined) return;
    const server = await this.performance.active();
    assert.equal((await server.read('own/secret')).value, 'own');
    const hidden = holdings.filter(
      (one) => one.kind === 'secret' && ['local', ...this.withheld].includes(one.mount),
    );
    const shared = holdings.filter(
      (one) => ['secret', 'ciphertext'].includes(one.kind) && !hidden.includes(one),
    );
    await this.clients.verify(server, shared);
    for (const secret of hidden) {
      const state = await this.clients.read(server, secret);
      assert.ok(state === ABSENT, `${server.node.name}: withheld secret ${secret.name} is ${state}`);
    }
  }
}
