/**
 * The storage checks of `operator diagnose`. They also read the seal entries (the stored seal configuration and wrapped root
 * key), for the seal check. The embedded store is copied and opened as at startup, or only read if it cannot be copied. A Raft
 * member keeps its etcd files, and its own copy of the seal entries, beside the data. The store's root database names the current
 * generation.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import type { Env } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import {
  EmbeddedStore,
  hasUncommittedMember,
  savedSealEntries,
} from '@holdfast/core/cluster/raft/embedded-store';
import {
  isMemberAfterRepair,
  MEMBER_FILES_MISSING,
  UNKNOWN_MEMBER,
} from '@holdfast/core/cluster/raft/first-state';
import { DamagedData, type StorageEngine } from '@holdfast/core/storage/engine/engine';
import type { Volume } from '@holdfast/core/storage/engine/volume';
import { HEAD } from '@holdfast/core/storage/ledger/folder/frame';
import { GENERATIONS_FOLDER, GenerationStore } from '@holdfast/core/storage/ledger/folder/generation-store';
import { hasFormatMarker, rootRow } from '@holdfast/core/storage/ledger/folder/root-rows';
import { isMovedToRaft, readCurrent, readHead } from '@holdfast/core/storage/ledger/layout/generations';
import { COPY_ROW, keyClassOf, RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import type { EntryReader } from '@holdfast/core/storage/seal/seal-config';
import { readSealEntries, type SealEntries } from '@holdfast/core/storage/seal/seal-entries';
import { isUnfinished, UNFINISHED } from '@holdfast/core/storage/seal/self-init-marker';
import type { PostgresqlConfig } from '../config/database-stanza.ts';
import type { EtcdConfig } from '../config/etcd-stanza.ts';
import type { ServerConfig } from '../config/server-config.ts';
import { sha256 } from '../crypto/symmetric.ts';
import { hasMember } from '../raft/member/directory.ts';
import { openStore } from '../raft/open.ts';
import { openDiskVolume } from '../storage/disk-volume.ts';
import { DATABASE_FOLDER, isSwapUnfinished, openStandaloneStore } from '../storage/embedded.ts';
import { ALARMS } from '../storage/etcd/api.ts';
import { openExternalEtcd } from '../storage/etcd/external.ts';
import { SpareFile } from '../storage/free-space.ts';
import { openLevelView } from '../storage/level-view.ts';
import { MEMBER_FOLDER } from '../storage/open-storage.ts';
import { openPostgresqlEngine } from '../storage/postgresql/open.ts';
import { isMissingTable } from '../storage/postgresql/tables.ts';
import type { Check } from './check.ts';
import { checkDisk, checkPermissions } from './folder.ts';
import { copyOfStore } from './store-copy.ts';

/** `entries` is undefined in a storage that is not initialized. */
export type StoredSeals = { readonly entries: SealEntries | undefined };

type Rows = Pick<StorageEngine, 'get'>;

/** Runs the checks. Calls `checkNewNode` if the storage is not initialized. Returns undefined if it could not be read. */
export async function checkStorage(
  parent: Check,
  { storage }: ServerConfig,
  env: Env,
  checkNewNode: (check: Check) => void,
): Promise<StoredSeals | undefined> {
  if (storage.kind === 'embedded') {
    await parent.child('Check Folder Permissions', (check) => checkPermissions(check, storage.path));
    await parent.child('Check Disk Usage', (check) => checkDisk(check, storage.path));
  }
  return parent.child('Check Storage Access', async (check) => {
    let entries: SealEntries | undefined;
    if (storage.kind === 'memory') check.warn('the storage is in memory: a restart loses all data');
    else if (storage.kind === 'postgresql') entries = await readPostgresql(check, storage);
    else if (storage.kind === 'etcd') entries = await readEtcd(check, storage);
    else entries = await checkFolder(check, storage.path, storage.type, env);
    check.note(`storage "${storage.type}" is ${entries === undefined ? 'not ' : ''}initialized`);
    if (entries === undefined) checkNewNode(check);
    return { entries };
  });
}

async function readPostgresql(check: Check, storage: PostgresqlConfig): Promise<SealEntries | undefined> {
  const address = { ...storage.address, applicationName: 'holdfast operator diagnose' };
  try {
    const reading = { ...storage, address, createTables: false, connectRetriesMax: 1, connections: 1 };
    const engine = await openPostgresqlEngine(reading, { log: check.log });
    return await readRows(engine).finally(() => engine.close());
  } catch (error) {
    if (!storage.createTables || !isMissingTable(error)) throw error;
    check.warn('a table is missing: a start creates it, if the role may');
    return storage.haTable === undefined
      ? undefined
      : readPostgresql(check, { ...storage, haTable: undefined });
  }
}

async function readEtcd(check: Check, storage: EtcdConfig): Promise<SealEntries | undefined> {
  const { client, engine, close } = await openExternalEtcd(storage, { log: check.log });
  try {
    // With authentication, some versions of etcd list alarms only for its root user.
    const alarms = await client.alarms().catch(() => check.note('the alarms of etcd are unknown'));
    for (const { alarm } of alarms ?? [])
      check.fail(
        `etcd has the alarm ${alarm === ALARMS.noSpace ? 'NOSPACE' : 'CORRUPT'}, and refuses writes`,
      );
    return await readRows(engine);
  } finally {
    await close();
  }
}

async function checkFolder(
  check: Check,
  path: string,
  type: 'raft' | 'file',
  env: Env,
): Promise<SealEntries | undefined> {
  const copyOrReason = await copyOfStore(path);
  if (typeof copyOrReason === 'string') {
    check.note(`the store was read, but not opened as by a start: ${copyOrReason}`);
    return readFolder(path, type);
  }
  await using copy = copyOrReason;
  const inOriginal = (text: string) => text.replaceAll(copy.path, path);
  const log = check.logAs((text) => `a start would report: ${inOriginal(text)}`);
  return await openAsStart(copy.path, join(path, MEMBER_FOLDER), type, { ...env, log }).catch(
    (error: unknown) => {
      throw new Fault([inOriginal(messageOf(error)), lostRoot(path)].filter(Boolean).join(': '));
    },
  );
}

/** Opens the store as a start would. It modifies `copy`, and only reads `memberFolder`. */
async function openAsStart(
  copy: string,
  memberFolder: string,
  type: 'raft' | 'file',
  env: Env,
): Promise<SealEntries | undefined> {
  const options = { type, log: env.log };
  const engine = await (type === 'raft'
    ? openStore(copy, options, memberFolder)
    : openStandaloneStore(copy, options));
  try {
    const store = await EmbeddedStore.open(env, engine);
    const host = { hasMember: () => hasMember(memberFolder), discardMember: async () => undefined };
    if (type === 'raft' && (await isMemberAfterRepair(env, host, store))) return await readMember(store, env);
    const ledger = await openLedger(engine, store.fence, env);
    return await entriesOf(ledger).finally(() => ledger.close());
  } finally {
    await engine.close();
  }
}

async function readMember(store: EmbeddedStore, { log }: Env): Promise<SealEntries> {
  const saved = await store.sealEntries();
  if ((await store.kind()) !== 'member') return saved;
  try {
    return (await readRows(store.engine)) ?? saved;
  } catch (error) {
    if (!(error instanceof DamagedData)) throw error;
    log.write('warn', 'this node needs a copy of the data from another node', { reason: error.message });
    return saved;
  }
}

async function entriesOf(reader: EntryReader): Promise<SealEntries | undefined> {
  if (await isUnfinished(reader)) throw new Fault(UNFINISHED);
  return readSealEntries(reader);
}

function lostRoot(path: string): string | undefined {
  const isLost = existsSync(join(path, GENERATIONS_FOLDER)) && !existsSync(join(path, DATABASE_FOLDER));
  return isLost ? `${path} has data, but its "${DATABASE_FOLDER}" folder is missing` : undefined;
}

async function readFolder(path: string, type: 'raft' | 'file'): Promise<SealEntries | undefined> {
  const folder = join(path, DATABASE_FOLDER);
  const isSwapping = isSwapUnfinished(folder);
  if (!isSwapping) {
    const lost = lostRoot(path);
    if (lost !== undefined) throw new Fault(lost);
    if (!existsSync(folder)) return undefined;
  }
  await using database = await openLevelView(isSwapping ? `${folder}.next` : folder);
  if (!(await hasFormatMarker(database, sha256))) return await readRows(database);
  const root: Rows = { get: (key) => database.get(rootRow(key)) };
  const ofMember = await savedSealEntries(root);
  const hasMemberFiles = type === 'raft' && (await hasMember(join(path, MEMBER_FOLDER)));
  if (ofMember !== undefined) {
    if (type !== 'raft') throw new Fault(`${path} belongs to a member of a Raft cluster: use storage "raft"`);
    if (!hasMemberFiles) throw new Fault(MEMBER_FILES_MISSING);
    if (await isMovedToRaft(root, sha256)) return ofMember;
  }
  const generation = await currentOf(root);
  if (generation === undefined) return ofMember;
  if (hasMemberFiles && ofMember === undefined && !(await hasUncommittedMember(root)))
    throw new Fault(UNKNOWN_MEMBER);
  const volume = await openDiskVolume(path, new SpareFile(path));
  // A member starts with a damaged WAL, and copies the data from another node.
  if (ofMember === undefined) await GenerationStore.checkWal(volume, generation);
  return (await readGeneration(path, volume, generation)) ?? ofMember;
}

async function readGeneration(
  path: string,
  volume: Volume,
  generation: number,
): Promise<SealEntries | undefined> {
  const recent = await GenerationStore.peek(volume, generation);
  await readHead({ get: async () => recent.get(HEAD) }, new RowKeys(generation), sha256);
  const folder = join(path, GENERATIONS_FOLDER, String(generation));
  await using data = await openLevelView(join(folder, 'data'));
  await using own = await openLevelView(join(folder, 'own'));
  const get = async (key: string) =>
    (recent.has(key) ? recent : keyClassOf(key) === 'own' ? own : data).get(key);
  return await entriesOf({ begin: () => ({ get }) });
}

async function readRows(engine: Rows): Promise<SealEntries | undefined> {
  const generation = await currentOf(engine);
  if (generation === undefined) return undefined;
  const rows = new RowKeys(generation);
  // Throws if the data has a format or feature that this version does not support.
  await readHead(engine, rows, sha256);
  return entriesOf({ begin: () => ({ get: (key) => engine.get(rows.dataRow(key)) }) });
}

async function currentOf(engine: Rows): Promise<number | undefined> {
  if ((await engine.get(COPY_ROW)) !== undefined)
    throw new Fault('"operator migrate" has not finished its copy into this storage: run it again');
  return readCurrent(engine, sha256);
}
