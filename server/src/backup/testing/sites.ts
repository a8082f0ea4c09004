/** Complete servers in memory with the real backup adapter, one folder for their files, and a wall clock that can jump. */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { BackupRow } from '@holdfast/api/backup';
import type { BackupEdge } from '@holdfast/core/backup/deps';
import { text, utf8 } from '@holdfast/core/base/bytes';
import { unreachableOutside } from '@holdfast/core/base/testing/outside';
import { HANDLERS } from '@holdfast/core/node/handlers';
import { createVault, type VaultDeps } from '@holdfast/core/node/vault';
import { MemoryNetwork } from '@holdfast/core/replication/testing/memory-network';
import { memoryEngine } from '@holdfast/core/storage/engine/memory';
import { VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import { openFolderEngine } from '@holdfast/core/storage/ledger/folder/testing/store';
import { openLedger } from '@holdfast/core/storage/ledger/open';
import { configOf } from '@holdfast/core/testing/stage';
import { LAYOUTS, type Layout, openStore } from '@holdfast/core/testing/stores';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import { until } from '../../../../tools/cluster/node.ts';
import type { Cleanup } from '../../../../tools/cluster/workspace.ts';
import { systemEntropy } from '../../process/system-env.ts';
import { systemEnv } from '../../testing/system-env.ts';
import { backupEdge } from '../edge.ts';

export const DR = 'sys/replication/dr';
export const OPERATION_TOKEN = 'operation-token-of-the-standby';

/** A full backup has the time of the incremental backup that ends with it, and sorts after that. */
const rankOf = (name: string) => `${/\d{8}T\d{9}Z/.exec(name)} ${name.endsWith('.snap')} ${name}`;

export type Site = Awaited<ReturnType<ReturnType<typeof sites>['start']>>;

/** Sites take `layouts` in turn, so that a backup of one is restored into the other. */
export function sites(t: Cleanup, layouts: readonly Layout[] = LAYOUTS) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-backup-'));
  const cleanup = new AsyncDisposableStack();
  // The timers of a server keep no process alive.
  cleanup.use(setInterval(() => undefined, 1000));
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));
  t.after(() => cleanup.disposeAsync());
  const env = { ...systemEnv(), entropy: systemEntropy() };
  const { clock } = env;
  clock.setNow(Date.UTC(2026, 2, 1));
  const network = new MemoryNetwork(env.timers);
  const edge: BackupEdge = {
    ...backupEdge(env, { kind: 'memory', type: 'inmem' }),
    // The embedded store, as in every server with a disk.
    async scratch(_bytes, content) {
      const engine = content === 'rows' ? memoryEngine() : await openFolderEngine(new VolumeDisk(), env);
      return { engine, discard: () => engine.close() };
    },
  };

  let started = 0;

  async function start(name: string, more: Partial<VaultDeps> = {}, init = {}) {
    const volume = new VolumeDisk();
    const engine = await openStore(layouts[started++ % layouts.length] ?? assert.fail(), env, volume);
    const ledger = await openLedger(engine, await engine.acquire(), env);
    const vault = await createVault({
      handlers: HANDLERS,
      env,
      ledger,
      config: configOf(name, name),
      network: network.at(`${name}.test:8201`),
      unwrapAtPrimary: () => Promise.reject(new Error('nobody is there')),
      outside: unreachableOutside,
      openAuditDevice: () => Promise.reject(new Error('there is no audit device')),
      openLocalRecord: undefined,
      metrics: () => ({ contentType: 'text/plain', text: '' }),
      hostInfo: async () => ({}),
      backupEdge: edge,
      ...more,
    });
    cleanup.defer(() => vault.close());
    const keys = { key: '', token: '' };
    /** Returns `data`, or the whole response if it has none. Rejects with the status and the errors. */
    const call = async (method: string, path: string, body = {}, token = keys.token): Promise<AnyJson> => {
      const question = {
        method,
        target: `/v1/${path}`,
        headers: { 'x-vault-token': token },
        body: utf8(JSON.stringify(body)),
      };
      const answer = await vault.handle(await edge.readRequest(question, undefined));
      const json = JSON.parse(text(answer.body) || '{}');
      if (answer.status >= 300) throw new Error(`${answer.status} ${json.errors}`);
      return json.data ?? json;
    };
    const numbers = more.seals
      ? { recovery_shares: 1, recovery_threshold: 1 }
      : { secret_shares: 1, secret_threshold: 1 };
    const made = await call('POST', 'sys/init', { ...numbers, ...init });
    Object.assign(keys, { key: made.keys[0] ?? made.recovery_keys[0], token: made.root_token });
    await call('POST', 'sys/unseal', { key: keys.key });
    await call('POST', 'sys/mounts/secret', { type: 'kv' });
    const row = async (): Promise<BackupRow> => (await call('GET', `${DR}/backup/status`)).backups[0];
    /** Starts a task of the backup, and waits until none is left. */
    const task = async (verb: 'run' | 'verify', body = {}) => {
      await call('POST', `${DR}/backup/${verb}/main`, body);
      while ((await row()).running !== null) await pause(5);
      return row();
    };
    const configure = (settings = {}) =>
      call('POST', `${DR}/backup/config/main`, { path_prefix: folder, verify_interval: 0, ...settings });
    return { vault, volume, ledger, keys, call, row, task, configure };
  }

  /** A primary, and a DR secondary that follows it and takes OPERATION_TOKEN. */
  async function pair(ofPrimary: Partial<VaultDeps> = {}, ofStandby: Partial<VaultDeps> = {}) {
    const a = await start('a', ofPrimary);
    const b = await start('b', {
      ...ofStandby,
      unwrapAtPrimary: ({ token }) => a.call('POST', 'sys/wrapping/unwrap', {}, token),
    });
    await a.call('POST', `${DR}/primary/enable`);
    const { wrap_info } = await a.call('POST', `${DR}/primary/secondary-token`, { id: 'b' });
    await b.call('POST', `${DR}/secondary/enable`, { token: wrap_info.token });
    const inSync = () =>
      until('the standby follows', async () => {
        const { state } = await b.call('GET', `${DR}/status`);
        return state === 'stream-wals' && a.ledger.head().hash === b.ledger.head().hash;
      });
    await inSync();
    assert.equal(b.vault.core.nodeState(), 'dr-secondary');
    await b.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
    Object.assign(b.keys, a.keys);
    return { a, b, inSync };
  }

  return {
    folder,
    edge,
    network,
    metrics: env.metrics,
    start,
    pair,
    /** The full and incremental backups, without the files of reports, oldest first. */
    files: (ending = '') =>
      readdirSync(folder)
        .filter((name) => name.endsWith(ending) && !name.includes('.report-'))
        .sort((a, b) => (rankOf(a) < rankOf(b) ? -1 : 1)),
    /** Sets the system time back, and skips the seconds that `site` takes to follow it. */
    setBack(site: Awaited<ReturnType<typeof start>>, ms: number): void {
      clock.setNow(clock.now() - ms);
      site.vault.core.env.clock.now();
      clock.skip(4000);
    },
    /** Advances the time, and returns the midpoint of that interval. */
    pass(ms = 1000): string {
      clock.setNow(clock.now() + ms);
      return new Date(clock.now() - ms / 2).toISOString();
    },
  };
}
