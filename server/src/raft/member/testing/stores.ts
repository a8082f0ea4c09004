/** The embedded stores of members, in real folders. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { Env } from '@holdfast/core/base/env';
import { createScope } from '@holdfast/core/base/scope';
import type { CommitLog } from '@holdfast/core/cluster/replica/commit-log';
import { Replica } from '@holdfast/core/cluster/replica/replica';
import { MemoryMembers } from '@holdfast/core/cluster/replica/testing/memory-peers';
import { becomeMemberStore, openMemberStore } from '@holdfast/core/storage/ledger/folder/member-store';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { write } from '@holdfast/core/storage/ledger/testing/world';
import { openEmbeddedStore, STORE_FOLDERS } from '../../../storage/embedded.ts';

/** What the stores of `writeStores` hold, after the commits 2 and 4. */
export const BEHIND: Readonly<Record<string, string>> = { 'shared/lone': '0', 'shared/early': '1' };
export const CURRENT: Readonly<Record<string, string>> = { ...BEHIND, 'shared/late': '2' };

/** Appends four commits to an empty log, and trims none. */
export async function writeStores(
  env: Env,
  log: CommitLog,
  paths: { readonly behind: string; readonly current: string },
): Promise<void> {
  await lead(env, log, paths.behind, { 'shared/early': '1' });
  for (const name of STORE_FOLDERS)
    cpSync(join(paths.behind, name), join(paths.current, name), { recursive: true });
  await lead(env, log, paths.current, { 'shared/late': '2' });
}

async function lead(env: Env, log: CommitLog, path: string, entries: Record<string, string>): Promise<void> {
  await using opened = new AsyncDisposableStack();
  const engine = await openEmbeddedStore(path, { type: 'raft', log: env.log });
  opened.defer(() => engine.close());
  const fence = await engine.acquire();
  if (!engine.isMember) {
    const lone = await openLedger(engine, fence, env);
    await write(lone, { 'shared/lone': '0' });
    await lone.close();
    await becomeMemberStore(engine, fence, env);
  }
  const members = new MemoryMembers();
  members.votes.set('a voter for which the log is kept', true);
  const store = await openMemberStore(engine, fence, env);
  const replica = Replica.start({ env, log, store, peers: members.handle('writer') });
  opened.defer(() => replica.close());
  const ledger = await replica.openLedger(createScope().signal);
  await ledger.write(await replica.acquire());
  await write(ledger, entries);
}
