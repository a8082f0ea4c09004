/** A scratch server: a complete server in isolation, over a temporary storage. Drills and restore tests use it. */

import { EMPTY, text, utf8, wipe } from '../base/bytes.ts';
import type { Signal } from '../base/env.ts';
import { uuid } from '../base/ids.ts';
import { Fault } from '../base/refusal.ts';
import type { AuditSink } from '../model/audit/broker.ts';
import { createRootToken } from '../model/tokens/create.ts';
import type { StorageEngine, Write } from '../storage/engine/engine.ts';
import type { Ledger } from '../storage/ledger/ledger.ts';
import { openLedger } from '../storage/ledger/open.ts';
import { type BackupDeps, type IsolatedCopy, requireBackupIo } from './deps.ts';
import { isolationOf } from './isolation.ts';

/** The approximate rate at which a scratch server writes or verifies rows. */
const ROW_BYTES_PER_MS = 8 * 1024;

export type Scratch = {
  /** Empty at first, and to be filled before `open`. */
  readonly ledger: Ledger;
  /** Starts a server over the ledger, and unseals it with the current or a retired root key of this cluster. */
  open(): Promise<IsolatedCopy>;
};

export type ScratchOptions = {
  /** The approximate size of the data. */
  readonly bytes: number;
  /** Ends the work at its next use of the storage. */
  readonly signal: Signal;
  /** Throttles the work: it is awaited with the cost of the rows that are written and scanned, until the server starts. */
  readonly pause: (workMs: number) => Promise<void>;
  /** Called for each outbound call that the scratch server attempts. All of them are refused. */
  readonly blocked?: () => void;
  /** Receives the audit entries of the scratch server. Without it they are discarded. */
  readonly audit?: AuditSink;
};

/** Runs `work` with a scratch server, and discards that afterwards. */
export async function withScratch<T>(
  deps: BackupDeps,
  { bytes, signal, pause, blocked = () => undefined, audit }: ScratchOptions,
  work: (scratch: Scratch) => Promise<T>,
): Promise<T> {
  const isolation = isolationOf(deps.env, blocked);
  const storage = await requireBackupIo(deps).scratch(bytes);
  let ledger: Ledger | undefined;
  let copy: IsolatedCopy | undefined;
  let isOver = false;
  const engine = watched(storage.engine, async (used) => {
    if (isOver || signal.aborted) throw new Error('the scratch server was stopped');
    if (copy === undefined) await pause(used / ROW_BYTES_PER_MS);
  });
  try {
    // Replayed WAL entries would count as client load, and a restore test would throttle itself.
    const { budget: _ofNode, ...ledgerEnv } = isolation.env;
    const opened = await openLedger(engine, await engine.acquire(), ledgerEnv);
    ledger = opened;
    const staged = await opened.stage();
    const open = async () => {
      await opened.adopt(staged);
      // The clock of the primary may be ahead.
      const copiedAt = Math.max(deps.env.clock.now(), opened.head().time + 1);
      copy = await deps.createCopy(opened, { ...isolation, env: { ...isolation.env, copiedAt } }, audit);
      const rootKey = await deps.barrier.rootKeyOf(opened);
      if (rootKey !== undefined) await copy.reopen(rootKey).finally(() => wipe(rootKey));
      if (copy.core.barrier.sealed()) throw new Fault('the root key of this cluster cannot decrypt the copy');
      return copy;
    };
    return await work({ ledger: staged, open });
  } finally {
    // A seal wipes the keys even if it fails, and the rest of the copy is discarded anyway.
    await copy?.close().catch(() => undefined);
    isOver = true;
    await ledger?.close();
    await storage.discard();
  }
}

/**
 * A smoke test: writes a secret through the copy's whole request pipeline and reads it back. Its token never leaves this
 * function.
 */
export async function mustServe(deps: BackupDeps, copy: IsolatedCopy): Promise<void> {
  const { env } = deps;
  const { barrier } = copy.core;
  const silentEnv = isolationOf(env, () => undefined).env;
  const token = await barrier.transact((tx) =>
    createRootToken(tx, { env: silentEnv, cipher: barrier.cipher }),
  );
  const value = uuid(env.entropy);
  const send = async (method: string, body = EMPTY) => {
    const request = { method, target: '/v1/cubbyhole/probe', headers: { 'x-vault-token': token }, body };
    const response = await copy.handleUnlimited(await requireBackupIo(deps).readRequest(request, undefined));
    if (response.status >= 300) throw new Fault(`the copy refuses to serve: ${text(response.body).trim()}`);
    return text(response.body);
  };
  await send('POST', utf8(JSON.stringify({ value })));
  if (!(await send('GET')).includes(value))
    throw new Fault('the copy lost a secret that it had acknowledged');
}

function watched(engine: StorageEngine, uses: (bytes: number) => Promise<void>): StorageEngine {
  const sizeOf = (rows: readonly Write[]) =>
    rows.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
  return {
    type: engine.type,
    limits: engine.limits,
    folders: engine.folders,
    get: (key) => engine.get(key),
    async range(range) {
      const rows = await engine.range(range);
      await uses(sizeOf(rows));
      return rows;
    },
    acquire: () => engine.acquire(),
    async commit(writes, fence, need) {
      await uses(sizeOf(writes));
      await engine.commit(writes, fence, need);
    },
    close: () => engine.close(),
  };
}
