/**
 * Reads the etcd data of a stopped Raft node, for commands such as `operator migrate`. The registry in its `member.json` lists
 * the cluster's nodes, and says which are voters.
 */
import { constants, cp, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Env } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { decodeClaim } from '@holdfast/core/cluster/lease/quorum/claim';
import { EtcdClient } from '../../storage/etcd/client.ts';
import { leaseRecord } from '../lease/record.ts';
import { dataFolder, readState } from './directory.ts';
import { etcdFlags } from './etcd-flags.ts';
import { EtcdRunner, endLeftover, type Run, untilLeading } from './etcd-process.ts';
import { type EtcdProgram, findEtcd } from './find-etcd.ts';
import { votes } from './registry.ts';
import { connectTo, createSocketFolder, SOCKETS } from './sockets.ts';
import { commitLog, logOwner } from './wal.ts';

const COPY_FOLDER = 'etcd.offline';

export type StoppedMember = { readonly client: EtcdClient; close(): Promise<void> };

/** Opens the data of a stopped member. Rejects with Fault while a server uses the folder, or if another node has more writes. */
export async function openStoppedMember(
  folder: string,
  env: Pick<Env, 'log' | 'clock' | 'timers'>,
  program?: EtcdProgram,
): Promise<StoppedMember> {
  const etcd = program ?? (await findEtcd());
  await endLeftover(folder);
  const { data, registry } = await readState(folder);
  const voters = registry.nodes.filter(votes);
  // Only a voter's data will do. That of any other node may be consistent, and still lack any number of writes.
  if (data === undefined || !voters.some(({ member }) => member?.id === data.memberId)) {
    throw new Fault(
      `${folder} does not belong to a voter, and its data may be incomplete: use the directory of a voter, or rebuild the quorum on this node with peers.json first`,
    );
  }
  await using opening = new AsyncDisposableStack();
  const stopped = opening.adopt(await startOnCopy(folder, data.memberId, env, etcd), ({ close }) => close());
  if (voters.length > 1) {
    // Only the holder of the last leader lease is sure to have every write that was acknowledged under it.
    const holder = decodeClaim((await leaseRecord(stopped.client).read()) ?? '')?.node;
    const active = voters.find(({ pin, member }) => pin === holder && member?.id !== data.memberId);
    if (active !== undefined) {
      throw new Fault(
        `${folder} may lack writes, because node "${active.id}" was active after it: use the directory of that node. If that is lost, rebuild the quorum with peers.json first`,
      );
    }
    env.log.write(
      'warn',
      'the source is one node of a Raft cluster; it lacks any writes that the cluster accepted after this node stopped',
      { path: folder },
    );
  }
  opening.move();
  return stopped;
}

/** Like `openStoppedMember`, for a folder that has lost `member.json`. Undefined if it has lost the log too. */
export async function openOrphanedLog(
  folder: string,
  env: Pick<Env, 'log' | 'clock' | 'timers'>,
): Promise<StoppedMember | undefined> {
  const memberId = await logOwner(dataFolder(folder));
  env.log.write(
    'warn',
    `the source is a Raft node without its membership; it lacks any writes that it had not ${memberId === undefined ? 'applied' : 'received'} when it stopped`,
    { path: folder },
  );
  if (memberId === undefined) return undefined;
  await endLeftover(folder);
  return startOnCopy(folder, memberId, env, await findEtcd());
}

/**
 * Starts etcd on a temporary copy of the data, as its only member, because etcd serves nothing without a quorum. The original is
 * not changed. `close` deletes the copy, with anything that was written to it.
 */
export async function startOnCopy(
  folder: string,
  memberId: string,
  env: Pick<Env, 'log' | 'clock' | 'timers'>,
  etcd: EtcdProgram,
): Promise<StoppedMember> {
  const copy = resolve(folder, COPY_FOLDER);
  const sockets = await createSocketFolder(folder);
  const runner = new EtcdRunner(env, folder, sockets);
  const client = new EtcdClient([
    { name: 'local', local: true, open: () => connectTo(join(sockets, SOCKETS.client)) },
  ]);
  let run: Run | undefined;
  const close = async (): Promise<void> => {
    client.close();
    await run?.stop();
    await runner.close();
    await rm(copy, { recursive: true, force: true });
  };
  try {
    await rm(copy, { recursive: true, force: true });
    await cp(dataFolder(folder), copy, { recursive: true, mode: constants.COPYFILE_FICLONE });
    await commitLog(copy, memberId);
    run = runner.start(
      etcd.path,
      etcdFlags(etcd.version, { mode: 'force', data: copy, peerUrl: 'unix://offline:1', others: [] }),
    );
    await untilLeading(run, () => client.status('local').catch(() => undefined), env.timers);
    return { client, close };
  } catch (error) {
    await close();
    throw error;
  }
}
