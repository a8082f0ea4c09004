/** The directory of a stopped Raft member as the source of a migration. The member is not modified. */
import { constants, cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Env } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { lastReachableCommit } from '@holdfast/core/cluster/membership/recovery-plan';
import { storeKindOf } from '@holdfast/core/cluster/raft/embedded-store';
import { applyLog, summarizeLog, summarizeStore } from '@holdfast/core/cluster/replica/stopped';
import type { StorageEngine } from '@holdfast/core/storage/engine/engine';
import { openMemberStore } from '@holdfast/core/storage/ledger/folder/member-store';
import { etcdCommitLog } from '../raft/log/commit-log.ts';
import { formatOf } from '../raft/log/format.ts';
import { hasMember } from '../raft/member/directory.ts';
import { openOrphanedLog, openStoppedMember } from '../raft/member/offline.ts';
import { openEmbeddedStore, STORE_FOLDERS } from '../storage/embedded.ts';
import { openEtcdEngine } from '../storage/etcd/open.ts';
import { MEMBER_FOLDER } from '../storage/open-storage.ts';

const COPY_FOLDER = 'store.offline';

/**
 * Opens the member's data. Everything that has to be closed is added to `opened`. That includes the embedded store, whose lock
 * keeps a server out, even one in another container.
 */
export async function openRaftSource(
  path: string,
  env: Env,
  opened: AsyncDisposableStack,
): Promise<StorageEngine> {
  const { sha256 } = env.crypto;
  const open = (folder: string) => openEmbeddedStore(folder, { type: 'raft', log: env.log });
  const close = (resource: { close(): Promise<void> }) => resource.close();
  const lock = opened.use(new AsyncDisposableStack());
  const embedded = lock.adopt(await open(path), close);
  const kind = await storeKindOf(embedded, sha256);
  // The store of a standalone node has all the data. That includes a node whose first join was interrupted before its data became
  // the cluster's.
  if (kind === 'lone') return embedded;
  const folder = join(path, MEMBER_FOLDER);
  // A folder that has lost `member.json` may still have its log.
  const member = await ((await hasMember(folder)) ? openStoppedMember : openOrphanedLog)(folder, env);
  if (member === undefined) {
    if (kind !== 'member' || (await summarizeStore(embedded, sha256))?.isDamaged !== false)
      throw noCopy(path);
    return embedded;
  }
  const { client } = opened.adopt(member, close);
  // Version 0.2.0 keeps the storage entries themselves in etcd, and later versions a log of commits.
  const hasLog = (await formatOf(client)) === 'log';
  if (!hasLog && kind !== 'member')
    return opened.adopt(openEtcdEngine(client, { type: 'raft', log: env.log }), close);
  const log = etcdCommitLog(client);
  const store = kind === 'member' ? await summarizeStore(embedded, sha256) : undefined;
  const tail = hasLog ? await summarizeLog(log, sha256) : undefined;
  if (store === undefined || store.isDamaged || lastReachableCommit(store, tail) < (tail?.last ?? 0))
    throw noCopy(path);
  if (tail === undefined || store.applied >= tail.last) return embedded;

  // The cluster may yet replace the last commits of this log, so they are applied to a copy of the store. The store is closed for
  // the copy, because its files would change while it is open.
  const copy = join(folder, COPY_FOLDER);
  const remove = () => rm(copy, { recursive: true, force: true });
  env.log.write('info', 'applying the end of the Raft log to a copy of the data', {
    commits: tail.last - store.applied,
  });
  await remove();
  opened.defer(remove);
  await lock.disposeAsync();
  for (const name of STORE_FOLDERS)
    await cp(join(path, name), join(copy, name), { recursive: true, mode: constants.COPYFILE_FICLONE });
  if ((await summarizeStore(opened.adopt(await open(path), close), sha256))?.applied !== store.applied)
    throw new Fault('the source was modified during the copy: stop its server, and run it again');
  const engine = opened.adopt(await open(copy), close);
  await applyLog({ env, log, store: await openMemberStore(engine, await engine.acquire(), env) }, tail.last);
  return engine;
}

function noCopy(path: string): Fault {
  return new Fault(
    `${path} has no complete and intact copy of the data: use the directory of another voter, or rebuild the quorum on this node with peers.json first`,
  );
}
