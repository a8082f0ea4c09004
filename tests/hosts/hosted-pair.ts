/** A generated deployment under systemd, with an application that keeps writing and a Prometheus that watches it. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { LAYOUT } from '../../server/src/deploy/layout.ts';
import { type AnyJson, successOf } from '../../tools/cluster/api.ts';
import type { Cleanup } from '../../tools/cluster/builder.ts';
import { DR } from '../../tools/cluster/builder.ts';
import type { Cluster } from '../../tools/cluster/cluster.ts';
import { eventually } from '../../tools/cluster/eventually.ts';
import {
  type Software,
  SystemdHosts,
  type SystemdNode,
  systemdNode,
} from '../../tools/cluster/production/systemd.ts';
import { type Deployment, isServed, startProduction } from '../../tools/cluster/production.ts';
import { settled } from '../../tools/cluster/settled.ts';
import type { Site } from '../../tools/cluster/site.ts';
import { Prometheus } from '../acceptance/nodes/prometheus.ts';
import { Writers } from '../production/writers.ts';

/** Every certificate has these, so that HAProxy can be given names for the hosts. */
export const NAMES: readonly string[] = [1, 2, 3, 4, 5, 6].map((number) => `node-${number}.test`);

export class HostedPair {
  readonly deployment: Deployment;
  readonly hosts: SystemdHosts;
  readonly writers: Writers;
  readonly #prometheus: Prometheus;
  primary: Cluster;
  secondary: Cluster;

  private constructor(deployment: Deployment, hosts: SystemdHosts, prometheus: Prometheus) {
    this.deployment = deployment;
    this.hosts = hosts;
    [this.primary, this.secondary] = deployment.sites;
    this.writers = new Writers(deployment, this.primary.token, 'app');
    this.#prometheus = prometheus;
  }

  /** Automatic failover is on. `cli` deploys it. */
  static async start(t: Cleanup, softwareOf: (host: string) => Software, cli?: string): Promise<HostedPair> {
    const hosts = new SystemdHosts(softwareOf);
    const description = `tls { extra_names = ${JSON.stringify(NAMES)} }`;
    let writers: Writers | undefined;
    t.after(async () => writers?.stop());
    const deployment = await startProduction(t, { hosts, witness: true, description, ...(cli && { cli }) });
    const pair = new HostedPair(
      deployment,
      hosts,
      await Prometheus.startWith(t, join(deployment.folder, LAYOUT.prometheus)),
    );
    ({ writers } = pair);
    await pair.must('POST', 'sys/mounts/app', { type: 'kv', options: { version: '2' } });
    await pair.must('POST', `${DR}/auto-failover`, { mode: 'on' });
    writers.start();
    await pair.isProtected();
    return pair;
  }

  get servers(): readonly Site[] {
    return [...this.primary.servers, ...this.secondary.servers];
  }

  get nodes(): readonly SystemdNode[] {
    return this.servers.map(({ node }) => systemdNode(node));
  }

  /** Each is a subtest, and builds on those before it. So the first failure ends them. */
  async steps(t: TestContext, steps: Readonly<Record<string, () => Promise<unknown>>>): Promise<void> {
    for (const [name, step] of Object.entries(steps)) {
      let hasPassed = false;
      await t.test(name, async () => {
        await step();
        hasPassed = true;
      });
      if (!hasPassed) assert.fail(`"${name}" has failed:\n${await this.deployment.logs()}`);
    }
  }

  async active(): Promise<SystemdNode> {
    return systemdNode((await this.primary.active()).node);
  }

  /** As the administrator, through the load balancer. */
  async must(method: string, path: string, body?: object): Promise<AnyJson> {
    const call = () => this.deployment.call(method, path, body, { token: this.writers.token });
    return successOf(path, await eventually(call, isServed));
  }

  /** Waits until the pair has settled, is armed, and has taken a write. */
  async isProtected(): Promise<void> {
    await settled(this.primary, this.secondary);
    await eventually(
      () => this.must('GET', `${DR}/auto-failover`),
      ({ data }) => data.mode === 'on' && data.armed,
    );
    await this.writers.nextWrite();
  }

  /** The doctor, which also compares the hosts with the description. */
  async doctor(): Promise<{ readonly status: number | null; readonly stdout: string }> {
    const args = ['operator', 'dr', 'doctor', '-strict', '-description=deployment.hcl'];
    return this.deployment.cli(this.deployment.publicAddress, args);
  }

  /** Since its boot no server has been started again, no alert has ever fired, and no client has been sent to a node. */
  async assertUneventful(): Promise<void> {
    for (const node of this.nodes) assert.equal(await node.restarts(), 0, await node.log());
    await this.#prometheus.holds(
      'sum(up{job="holdfast"}) == 6 and on() count(vault_audit_disk_free_bytes) > 0',
    );
    assert.deepEqual(await this.#prometheus.query('max_over_time(ALERTS{alertstate="firing"}[1d])'), []);
    assert.ok(!this.writers.statuses.has(307), 'a write was redirected');
    await this.writers.assertNothingLost();
  }
}
