/** Members with real etcd processes, all in the process of the test. */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { until } from '../../../../../tools/cluster/node.ts';
import { freePort } from '../../../../../tools/cluster/ports.ts';
import { clusterPort } from '../../../cluster/port.ts';
import { systemEnv } from '../../../testing/system-env.ts';
import type { EtcdProgram } from '../find-etcd.ts';
import { foundCluster, joinCluster, type MemberOptions, type RaftMember, resumeMember } from '../member.ts';

const WAIT_MS_MAX = 60_000;

export class TestNode {
  readonly id: string;
  readonly folder: string;
  readonly env = systemEnv();
  etcd: EtcdProgram;
  host = '127.0.0.1';
  port: number;
  seeds: readonly string[] = [];
  /** Its `cluster_addr`, where that is not the address at which it listens. */
  advertised: string | undefined;
  embedded: MemberOptions['embedded'];
  #member: RaftMember | undefined;

  constructor(id: string, folder: string, etcd: EtcdProgram, port: number) {
    this.id = id;
    this.folder = folder;
    this.etcd = etcd;
    this.port = port;
  }

  get member(): RaftMember {
    if (this.#member === undefined) throw new Error(`${this.id} is stopped`);
    return this.#member;
  }

  get address(): string {
    return this.advertised ?? `${this.host}:${this.port}`;
  }

  get etcdPid(): number {
    return Number.parseInt(readFileSync(join(this.folder, 'etcd.pid'), 'utf8'), 10);
  }

  async found(): Promise<void> {
    this.#member = await foundCluster(this.#options());
  }

  async join(via: TestNode, role: 'voter' | 'non-voter' = 'voter'): Promise<void> {
    const options = this.#options();
    const candidate = { ...options.self, nonVoter: role === 'non-voter', etcdVersion: this.etcd.version };
    this.#member = await joinCluster(options, await via.member.cluster.admit(candidate));
    if (role === 'voter') await via.member.cluster.setVoter(this.id, true);
  }

  async resume(): Promise<void> {
    this.#member = await resumeMember(this.#options());
  }

  async recover(listed: readonly TestNode[], acceptLossAfter?: number): Promise<void> {
    const entries = listed.map(({ id, address }) => ({
      id,
      address,
      non_voter: false,
      accept_loss_after: acceptLossAfter,
    }));
    writeFileSync(join(this.folder, 'peers.json'), JSON.stringify(entries));
    await this.resume();
  }

  async stop(): Promise<void> {
    await this.#member?.close();
    this.#member = undefined;
  }

  /** Replaces its folder with a copy of that of a stopped node. */
  copyFrom(other: TestNode): this {
    rmSync(this.folder, { recursive: true, force: true });
    // etcd reserves 128 MB for its log.
    execFileSync('cp', ['-a', '--sparse=always', other.folder, this.folder]);
    return this;
  }

  async put(key: string): Promise<void> {
    const put = { key: Buffer.from(key), value: Buffer.from('value') };
    await this.member.client.txn({ success: [{ put }] }, { repeatable: true, timeoutMs: WAIT_MS_MAX });
  }

  async has(key: string): Promise<boolean> {
    return (
      (await this.member.client.range({ key: Buffer.from(key) }, { timeoutMs: WAIT_MS_MAX })).count === 1
    );
  }

  /** Waits until the nodes whose members answer are these, as in `a:voter b:learner`. `c:waiting` has none. */
  async sees(expected: string): Promise<void> {
    let seen = '';
    const matches = async () => {
      const servers = await this.member.cluster.servers();
      seen = servers
        .map(
          ({ id, voter, raft, hasMember }) =>
            `${id}:${!hasMember ? 'waiting' : !raft ? 'down' : voter ? 'voter' : 'learner'}`,
        )
        .sort()
        .join(' ');
      return seen === expected;
    };
    await until(() => `${this.id} sees "${seen}", not "${expected}"`, matches);
  }

  async leads(): Promise<boolean> {
    const status = await this.member.client.status(this.id).catch(() => undefined);
    return status !== undefined && status.leader === status.header?.memberId;
  }

  logged(pattern: RegExp): boolean {
    return this.env.log.lines.some(({ message }) => pattern.test(message));
  }

  #options(): MemberOptions {
    const { env, folder, etcd, id, address } = this;
    const self = { id, address, nonVoter: false, version: '0.5.0', upgradeVersion: '', zone: '' };
    const port = clusterPort([{ host: this.host, port: this.port }], env.log);
    return { env, folder, etcd, self, port, embedded: this.embedded, seeds: async () => this.seeds };
  }
}

/** Gives a function that creates a stopped node with an empty folder. All are stopped when the test ends. */
export function testNodes(
  t: TestContext,
  etcd: EtcdProgram,
): (id: string, name?: string) => Promise<TestNode> {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-member-'));
  const nodes: TestNode[] = [];
  t.after(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    rmSync(root, { recursive: true, force: true });
  });
  return async (id, name = id) => {
    const node = new TestNode(id, join(root, name), etcd, await freePort());
    nodes.push(node);
    return node;
  };
}

export async function form(first: TestNode, ...others: readonly TestNode[]): Promise<void> {
  await first.found();
  await Promise.all(others.map((node) => node.join(first)));
  await first.sees([first, ...others].map(({ id }) => `${id}:voter`).join(' '));
}

export function isRecovered(node: TestNode): boolean {
  return !existsSync(join(node.folder, 'peers.json'));
}
