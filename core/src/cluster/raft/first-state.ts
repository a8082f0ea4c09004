/**
 * Decides from the storage directory whether a starting node is a member of a Raft cluster or a lone node, which runs without
 * etcd. It also cleans up after a crash during a join, or during the conversion of a lone node to a member. A member starts as
 * `connecting`: it serves only its status, and collects unseal keys, until it has caught up with a quorum.
 */
import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { uuid } from '../../base/ids.ts';
import { Fault } from '../../base/refusal.ts';
import { prefixEnd, type StorageEngine } from '../../storage/engine/engine.ts';
import { CURRENT_ROW, GENERATIONS, generationOf, RowKeys } from '../../storage/ledger/layout/rows.ts';
import { readSealEntries } from '../../storage/seal/seal-entries.ts';
import { readApplied } from '../replica/local-store.ts';
import { type EmbeddedStore, hasUncommittedMember } from './embedded-store.ts';
import { HeldKeys } from './held-keys.ts';
import type { RaftHost } from './host.ts';
import type { LifecycleDeps } from './lifecycle.ts';
import { openEmptyVault, openLocalVault } from './local-vault.ts';
import { MemberData } from './member-data.ts';
import { describeSelf, type RaftSettings } from './self.ts';
import type { RaftState } from './state.ts';

export const UNKNOWN_MEMBER =
  'the storage directory has the files of a Raft member, but its "db" folder is not that member\'s: restore the whole directory from one backup, or empty it to join the cluster again';

export const MEMBER_FILES_MISSING =
  'the storage directory has the data of a Raft member, but "raft/member.json" is missing: put the "raft" folder back. If the other nodes have a quorum, empty the whole directory instead, and join the cluster again. If this is the last copy of the data, "operator migrate" copies it into a new directory';

/** Returns the initial state of the node: `connecting` for a cluster member, and otherwise `lone`. */
export async function firstState(deps: LifecycleDeps, settings: RaftSettings): Promise<RaftState> {
  const { env, host, store, vault } = deps;
  if (await isMemberAfterRepair(env, host, store)) return resume(deps, settings);
  const local = await openLocalVault(env, vault, store);
  // A node that has data and no ID has always reported its cluster ID, and keeps that.
  if (host.nodeId() === undefined && local.vault.core.nodeState() === 'uninitialized') {
    await host.saveNodeId(uuid(env.entropy));
  }
  return { kind: 'lone', local };
}

/**
 * Cleans up after a crash, and returns whether the node is a member. Throws Fault for a directory with which the node cannot
 * start.
 */
export async function isMemberAfterRepair(
  env: Env,
  host: Pick<RaftHost, 'hasMember' | 'discardMember'>,
  store: EmbeddedStore,
): Promise<boolean> {
  const log = env.log.named('raft');
  const kind = await store.kind();
  if (kind !== 'lone') {
    if (await host.hasMember()) return true;
    if (kind === 'member') throw new Fault(MEMBER_FILES_MISSING);
    log.write('warn', 'the files of the Raft member were deleted; this node starts uninitialized');
    await store.reset();
  } else if (await hasUncommittedMember(store.engine)) {
    log.write('warn', 'a join or a conversion to a Raft cluster was interrupted; discarding its files');
    await host.discardMember();
    await store.setUncommittedMember(false);
  } else if (await host.hasMember()) {
    if (await rebuildStoreRoot(env, store)) return true;
    throw new Fault(UNKNOWN_MEMBER);
  }
  return false;
}

async function resume(deps: LifecycleDeps, settings: RaftSettings): Promise<RaftState> {
  const { env, host, store, vault } = deps;
  const keys = new HeldKeys(env, vault, await store.sealEntries());
  const local = await openEmptyVault(env, vault, 'connecting');
  const member = await host.resumeMember(await describeSelf(host, vault.config, settings));
  return { kind: 'connecting', local, member, data: new MemberData(deps, member), keys };
}

/**
 * Repairs a Raft member's embedded store after its "db" folder was lost. That folder holds the store's *root*, a small database
 * that says which generation is current. (It is unrelated to the root key and the Merkle root.) The data itself is in the
 * generations, each a separate copy on disk, so the root can be written again from them. Rebuilds the store's root if it names no
 * current generation, and returns whether it did. It chooses the generation that has applied the most of the Raft commit log, and
 * copies the seal entries from it. A generation that has applied none of the log may be half written, and is never chosen.
 */
async function rebuildStoreRoot(env: Env, store: EmbeddedStore): Promise<boolean> {
  const { engine } = store;
  if ((await engine.get(CURRENT_ROW)) !== undefined) return false;
  const rows = await newestGeneration(engine, env.crypto.sha256);
  const entries =
    rows && (await readSealEntries({ begin: () => ({ get: (key) => engine.get(rows.dataRow(key)) }) }));
  if (rows === undefined || entries === undefined) return false;
  await store.keepData(rows.generation, entries);
  env.log
    .named('raft')
    .write('warn', 'the "db" folder of this node was lost, and has been rebuilt from its data');
  return true;
}

async function newestGeneration(
  engine: StorageEngine,
  sha256: (message: Bytes) => Bytes,
): Promise<RowKeys | undefined> {
  let best: { readonly rows?: RowKeys; readonly sequence: number } = { sequence: 0 };
  for (let from = GENERATIONS; ;) {
    const [first] = await engine.range({ from, to: prefixEnd(GENERATIONS), limit: 1, keysOnly: true });
    const generation = first && generationOf(first.key);
    if (generation === undefined) return best.rows;
    const rows = new RowKeys(generation);
    const { sequence } = (await readApplied({ engine, sha256 }, { rows })).position;
    if (sequence > best.sequence) best = { rows, sequence };
    from = prefixEnd(rows.prefix);
  }
}
