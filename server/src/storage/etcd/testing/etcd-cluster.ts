/** Real etcd members on unix sockets in a temporary folder, for tests. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdClient } from '../client.ts';
import type { Endpoint } from '../link.ts';

const START_MS_MAX = 60_000;

export type TestCluster = {
  /** Has `data-<index>` of each member. */
  readonly folder: string;
  /** Named by the member's index. */
  readonly endpoints: readonly Endpoint[];
  readonly client: EtcdClient;
  signal(member: number, signal: NodeJS.Signals): void;
  stop(): Promise<void>;
};

export async function startEtcd(
  program: string,
  size = 1,
  flags: readonly string[] = [],
): Promise<TestCluster> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-etcd-'));
  const names = Array.from({ length: size }, (_, i) => String(i));
  // etcd wants a host and a port even in the URL of a socket, and uses both as the file name.
  const peer = (name: string) => `unix://peer:${name}`;
  const members = names.map((name): ChildProcess => {
    const settings = [
      `--name=${name}`,
      `--data-dir=data-${name}`,
      `--listen-client-urls=unix://client:${name}`,
      `--advertise-client-urls=unix://client:${name}`,
      `--listen-peer-urls=${peer(name)}`,
      `--initial-advertise-peer-urls=${peer(name)}`,
      `--initial-cluster=${names.map((other) => `${other}=${peer(other)}`).join(',')}`,
    ];
    return spawn(program, [...settings, ...flags], { cwd: folder, stdio: 'ignore' });
  });
  const exits = members.map((member) => once(member, 'exit'));
  const endpoints = names.map((name) => ({
    name,
    async open() {
      const socket = connect(join(folder, `client:${name}`));
      await once(socket, 'connect');
      return socket;
    },
  }));
  const client = new EtcdClient(endpoints);
  const stop = async () => {
    client.close();
    for (const member of members) member.kill('SIGKILL');
    await Promise.all(exits);
    await rm(folder, { recursive: true, force: true });
  };
  await client
    .range({ key: Buffer.from('ready') }, { timeoutMs: START_MS_MAX })
    .catch(async (error: unknown) => {
      await stop();
      throw error;
    });
  return { folder, endpoints, client, signal: (member, signal) => void members[member]?.kill(signal), stop };
}
