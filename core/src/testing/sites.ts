/** Complete servers of one replication set over an in-memory network, driven through their API. They share an account server. */

import assert from 'node:assert/strict';
import type { OperationName } from '@holdfast/api';
import { parseWarnings, WARNINGS_HEADER } from '@holdfast/api/warnings-header';
import { BACKENDS } from '../backends/backends.ts';
import { accountServer, accountsBackend } from '../backends/engines/testing/accounts.ts';
import type { BackupEdge } from '../backup/deps.ts';
import { text } from '../base/bytes.ts';
import type { Outside } from '../base/outside.ts';
import type { Plugins } from '../base/plugins.ts';
import { Fault } from '../base/refusal.ts';
import type { OpenDevice } from '../model/audit/device.ts';
import type { RaftCluster } from '../model/ha/raft.ts';
import type { Json, Request } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { handlersOf } from '../node/handlers.ts';
import { createVault, type Vault } from '../node/vault.ts';
import { SAFETY_DEFAULTS, type SafetySettings } from '../replication/dr/safety/settings.ts';
import type { WitnessStore } from '../replication/dr/witness/store.ts';
import { UnwrapRefused } from '../replication/link/enroll/unwrap.ts';
import type { Prober } from '../replication/operations/doctor/prober.ts';
import type { HookEdge } from '../replication/operations/hooks/edge.ts';
import { World } from '../replication/testing/world.ts';
import type { CoreConfig } from '../requests/kernel/core.ts';
import { DURABILITY_HEADER } from '../requests/kernel/durability/await-secondaries.ts';
import { declaredKeysOnly } from '../requests/system/testing/declared-keys.ts';
import type { StorageEngine } from '../storage/engine/engine.ts';
import type { MemoryDisk } from '../storage/engine/memory.ts';
import { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import { openLedger } from '../storage/ledger/open.ts';
import type { SealSettings } from '../storage/seal/key-wrapper.ts';
import { configOf } from './stage.ts';
import { LAYOUTS, type Layout, openStore } from './stores.ts';
import { SimulatedWorkers, type WorkersOptions } from './workers.ts';

export const DR = 'sys/replication/dr';
export const PERFORMANCE = 'sys/replication/performance';

export type Answer = {
  readonly status: number;
  readonly json: Json;
  /** The header warnings of a 204, joined by spaces. */
  readonly headerWarnings: string;
  readonly durability: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  /** The field of the body at a dotted path. */
  at(path: string): unknown;
  text(path: string): string;
  /** The given fields of each row of a list, joined by spaces. */
  rows(path: string, ...fields: string[]): string[];
};

/** `settings` may be replaced before a restart. */
export type SiteSeal = { settings: SealSettings; readonly strict?: boolean };

export const OPERATION_TOKEN = 'hvs.the-operation-token-of-a-test';

export class Sites extends World {
  readonly accounts = accountServer();
  readonly #sites = new Map<string, Site>();
  outside: Outside = this.accounts;
  openAuditDevice: OpenDevice = () => Promise.reject(new Fault('there is no audit device'));
  /** The write check for sites that start from now on. */
  checkWrite = declaredKeysOnly();
  prober: Prober | undefined;
  raft: RaftCluster | undefined;
  backupEdge: BackupEdge | undefined;
  witness: (site: string) => WitnessStore | undefined = () => undefined;
  pluginsOf: ((site: string) => Plugins) | undefined;
  hookEdgeOf: ((site: string) => HookEdge) | undefined;
  /** The request worker options for sites that are added from now on. */
  workers: WorkersOptions | undefined;
  config: Partial<CoreConfig> = {};
  /** Sites take these in turn, in the order in which they are added. */
  layouts: readonly Layout[] = LAYOUTS;
  #ids = 0;

  /** A primary with `kv/` (version 2) and `accounts/`, and its secondary. Both have `safety`. */
  static async pair(safety: Partial<SafetySettings> = {}, sites = new Sites()) {
    const a = await sites.add('a', safety);
    const b = await sites.add('b', safety);
    await a.write('sys/mounts/kv', { type: 'kv-v2' });
    await a.write('sys/mounts/accounts', { type: 'accounts' });
    await a.write(`${DR}/primary/enable`);
    await sites.enable(a, b);
    return { sites, a, b, clock: sites.env.clock };
  }

  async add(name: string, safety: Partial<SafetySettings> = {}, seal?: SiteSeal): Promise<Site> {
    const volume = new VolumeDisk();
    const layout = this.layouts[this.#sites.size % this.layouts.length] ?? assert.fail('no layout');
    const config = { ...configOf(name), ...this.config, safety: { ...SAFETY_DEFAULTS, ...safety } };
    const workers = this.workers && new SimulatedWorkers(this.env, this.workers);
    let engine: StorageEngine | undefined;
    const start = async (image?: VolumeDisk) => {
      await engine?.close();
      Object.assign(volume, image);
      engine = await openStore(layout, this.env, volume);
      return this.#start(name, config, engine, seal, workers);
    };
    const site = new Site(name, await start(), start, volume);
    site.workers = workers;
    this.#sites.set(config.apiAddress, site);
    const isAuto = (seal?.settings.wrappers.length ?? 0) > 0;
    const made = await site.write(
      'sys/init',
      isAuto
        ? { recovery_shares: 1, recovery_threshold: 1, recovery_strict: seal?.strict === true }
        : { secret_shares: 1, secret_threshold: 1 },
    );
    site.keys = { unseal: made.text(isAuto ? 'recovery_keys.0' : 'keys.0'), root: made.text('root_token') };
    await site.write('sys/unseal', { key: site.keys.unseal });
    return site;
  }

  async #start(
    name: string,
    config: CoreConfig,
    engine: StorageEngine,
    seal?: SiteSeal,
    workers?: SimulatedWorkers,
  ): Promise<Vault> {
    const { env } = this;
    return createVault({
      seals: seal && (() => seal.settings),
      env: { ...env, checkWrite: this.checkWrite },
      ledger: await openLedger(engine, await engine.acquire(), env),
      config,
      workers: workers?.pool,
      outside: this.pluginsOf ? { ...this.outside, plugins: this.pluginsOf(name) } : this.outside,
      witness: this.witness(name),
      ...(this.prober && { prober: this.prober }),
      ...(this.raft && { raft: this.raft }),
      ...(this.backupEdge && { backupEdge: this.backupEdge }),
      hookEdge: this.hookEdgeOf?.(name),
      handlers: handlersOf([...BACKENDS, accountsBackend]),
      network: this.network.at(`${name}.test:8201`),
      unwrapAtPrimary: async ({ apiAddress, token }) => {
        const answer = await this.#sites.get(apiAddress)?.send('update', 'sys/wrapping/unwrap', {}, token);
        if (answer?.status !== 200) throw new UnwrapRefused(answer?.status ?? 0, 'refused');
        return answer.at('data') as Json;
      },
      openAuditDevice: (type, options) => this.openAuditDevice(type, options),
      openLocalRecord: undefined,
      metrics: () => ({ contentType: 'text/plain', text: '' }),
      hostInfo: async () => ({}),
    });
  }

  async enable(primary: Site, secondary: Site): Promise<void> {
    const made = await primary.write(`${DR}/primary/secondary-token`, { id: secondary.name });
    await this.settle(secondary.write(`${DR}/secondary/enable`, { token: made.text('wrap_info.token') }));
    secondary.keys = primary.keys;
    await this.inSync(primary, secondary);
  }

  /** Returns a new DR secondary of `primary`. */
  async addSecondary(primary: Site, name: string): Promise<Site> {
    const secondary = await this.add(name);
    await this.enable(primary, secondary);
    return secondary;
  }

  /** Waits until the secondary has everything, and a heartbeat has told both sides so. */
  async inSync(primary: Site, secondary: Site): Promise<void> {
    const root = ({ vault }: Site) => vault.core.barrier.ledger.head().root;
    await this.until(
      'in sync',
      async () => root(primary) === root(secondary) && (await secondary.status('state')) === 'stream-wals',
    );
    await this.env.clock.advance(1100);
  }

  /** Cuts the link permanently, once the secondary has everything. */
  async part(primary: Site, secondary: Site): Promise<void> {
    await this.inSync(primary, secondary);
    this.network.cut(primary.address, secondary.address);
    await this.env.clock.advance(1);
  }

  /** Heals the link, and waits until the secondary has everything. */
  reconnect(primary: Site, secondary: Site): Promise<void> {
    this.network.heal(primary.address, secondary.address);
    return this.inSync(primary, secondary);
  }

  /** Restarts `site`, over an earlier `image` of its disk if one is given, and unseals it. */
  async reboot(site: Site, image?: VolumeDisk): Promise<void> {
    await this.settle(site.restart(image));
    await this.settle(site.write('sys/unseal', { key: site.keys.unseal }));
  }

  /** Makes `former` follow `primary` under a new id. */
  async rejoin(primary: Site, former: Site): Promise<void> {
    if ((await former.status('mode')) === 'primary') await this.settle(former.write(`${DR}/primary/demote`));
    this.network.heal(primary.address, former.address);
    const made = await primary.write(`${DR}/primary/secondary-token`, { id: `${former.name}${++this.#ids}` });
    await this.settle(former.operate('update-primary', { token: made.text('wrap_info.token') }));
    await this.inSync(primary, former);
  }
}

export class Site {
  readonly name: string;
  readonly address: string;
  readonly volume: VolumeDisk;
  vault: Vault;
  keys = { unseal: '', root: '' };
  workers: SimulatedWorkers | undefined;
  readonly #start: (image?: VolumeDisk) => Promise<Vault>;

  constructor(name: string, vault: Vault, start: (image?: VolumeDisk) => Promise<Vault>, volume: VolumeDisk) {
    this.volume = volume;
    this.name = name;
    this.address = `${name}.test:8201`;
    this.vault = vault;
    this.#start = start;
  }

  get disk(): MemoryDisk {
    assert.equal(this.volume.tables.size, 0, `${this.name} has the embedded store: see Sites.layouts`);
    return this.volume.root;
  }

  /** A new process over the same disk, or over an earlier `image` of it. Nobody submits a key. */
  async restart(image?: VolumeDisk): Promise<void> {
    await this.vault.close();
    await this.vault.core.barrier.ledger.close();
    this.vault = await this.#start(image);
  }

  /** Sends a request without advancing the clock. A call that waits for a timer needs `Sites.settle`. */
  async send(
    operation: OperationName,
    path: string,
    body: Json = {},
    token = this.keys.root,
    wrapTtlMs?: number,
    headers: Readonly<Record<string, string>> = {},
    chroot?: string,
  ): Promise<Answer> {
    const request = testRequest({
      id: `request ${path}`,
      operation,
      path,
      body,
      token,
      mfa: headers['x-vault-mfa']?.split('\n'),
      wrapTtlMs,
      headers,
      listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false, chroot },
    });
    return this.handle(request);
  }

  async handle(request: Request): Promise<Answer> {
    const { handle } = this.vault;
    const answer = await (this.workers?.handle(request, handle) ?? handle(request));
    const json = JSON.parse(text(answer.body) || '{}');
    const at = (dotted: string) => dotted.split('.').reduce((value, name) => value?.[name], json);
    return {
      status: answer.status,
      headers: answer.headers,
      json,
      headerWarnings: parseWarnings(answer.headers[WARNINGS_HEADER]).join(' '),
      durability: answer.headers[DURABILITY_HEADER],
      at,
      text: (dotted) => String(at(dotted)),
      rows: (dotted, ...fields) => at(dotted).map((row: Json) => fields.map((field) => row[field]).join(' ')),
    };
  }

  read(path: string): Promise<Answer> {
    return this.send('read', path);
  }

  /** A write that must succeed. */
  async write(path: string, body: Json = {}, token = this.keys.root): Promise<Answer> {
    const answer = await this.send('update', path, body, token);
    assert.ok(answer.status < 300, `${path}: ${answer.status} ${answer.text('errors')}`);
    return answer;
  }

  async status(member: string): Promise<unknown> {
    return (await this.read(`${DR}/status`)).at(`data.${member}`);
  }

  /** Runs a DR secondary command. */
  async operate(command: string, body: Json = {}): Promise<Answer> {
    await this.vault.core.replication.storeOperationToken(OPERATION_TOKEN);
    return this.write(`${DR}/secondary/${command}`, body, OPERATION_TOKEN);
  }
}
