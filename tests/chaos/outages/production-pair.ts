/** The production deployment on a network of namespaces, with a distant link, a witness and a key service. HAProxy runs on the clients' host. */
import assert from 'node:assert/strict';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { DR, startSite, transitSeal } from '../../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { type Deployment, startProduction } from '../../../tools/cluster/production.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist, type Site } from '../../../tools/cluster/site.ts';
import { needEtcd, needPrograms } from '../../../tools/need.ts';
import { CLIENTS } from '../inside.ts';
import type { Lan } from '../namespaces.ts';
import { Wan } from '../wan.ts';
import { Wire, type WireOptions } from '../wire.ts';
import { EtcdWitness, WITNESS_HOST } from '../witness/etcd-witness.ts';
import { hostsOf, keepEvidence, preparePair, type Settings } from '../witness/pair.ts';
import { APP_POLICY, type Entrance, READ_PATH } from '../witness/traffic.ts';
import type { World } from '../world.ts';
import { Host } from './host.ts';

export const KEY_HOST = 'kms';
/** `delay` leaves time for an election. Some outages end the primary within `max_loss` of their first fault, and some do not. */
export const SETTINGS: Settings = { ttl: 5, delay: 9, max_loss: 10 };
export const SYNCHRONOUS_MOUNT = 'strict';
export const APP = { user: 'app', password: 'correct horse' };

const SITES = ['east', 'west'] as const;
const NODES = 3;
/** Each token is renewed every 10 s, so a lost renewal shows. */
const FLEET_TOKENS = 20;
const ANSWER_MS_MAX = 15_000;
const STATUS_MS_MAX = 4000;

/** As `preparePair`. */
export function prepareProduction(): readonly string[] {
  needPrograms('haproxy', 'strace', 'socat');
  return [...preparePair(NODES), KEY_HOST];
}

export class ProductionPair {
  readonly lan: Lan;
  readonly witness: EtcdWitness;
  /** The roles as `arm` last saw them. */
  primary: Cluster;
  secondary: Cluster;
  appToken = '';
  readonly fleetTokens: string[] = [];
  readonly #deployment: Deployment;
  /** By address. */
  readonly #hosts: ReadonlyMap<string, Host>;

  private constructor(
    lan: Lan,
    witness: EtcdWitness,
    deployment: Deployment,
    hosts: ReadonlyMap<string, Host>,
  ) {
    this.lan = lan;
    this.witness = witness;
    this.#deployment = deployment;
    this.#hosts = hosts;
    [this.primary, this.secondary] = deployment.sites;
  }

  /** Starts the deployment, and returns it armed. */
  static async start(world: World, lan: Lan): Promise<ProductionPair> {
    const { witness, seal } = await startThirdSite(world, lan);
    const names = SITES.map((site) => hostsOf(site, NODES));
    const hosts = new Map(names.flat().map((name) => [lan.address(name), new Host(world, name)]));
    const deployment = await startProduction(world, {
      names: SITES,
      seal: { stanza: seal },
      // With the default second device, on standard output, a full log disk would fail no request. With the default limit,
      // the server would free that disk by deleting its rotated files.
      description: `${witness.stanza}
audit_files = ["/var/log/holdfast/audit.log"]
config {
  audit_log_max_size = 0
  enable_response_header_raft_node_id = true
  ${world.settings.extraConfig}
}`,
      network: {
        hosts: names.map((site) => site.map((name) => lan.address(name))),
        balancer: lan.address(CLIENTS),
        prepare(address, root) {
          const host = hosts.get(address) ?? assert.fail(address);
          host.attachDisks(root);
          return lan.enter(host.name);
        },
      },
    });
    const pair = new ProductionPair(lan, witness, deployment, hosts);
    await pair.ask('POST', 'sys/mounts/secret', { type: 'kv-v2' });
    await pair.ask('POST', 'sys/mounts/transit', { type: 'transit' });
    await pair.ask('POST', READ_PATH, { data: { value: 'constant' } });
    await pair.ask('POST', `sys/mounts/${SYNCHRONOUS_MOUNT}`, {
      type: 'kv',
      config: { durability: 'remote:1' },
    });
    const policy = `${APP_POLICY}\npath "${SYNCHRONOUS_MOUNT}/*" { capabilities = ["create", "update", "read"] }`;
    await pair.ask('PUT', 'sys/policies/acl/app', { policy });
    await pair.ask('POST', `auth/userpass/users/${APP.user}`, {
      password: APP.password,
      token_policies: 'app',
      token_period: '24h',
    });
    pair.appToken = await deployment.logIn(APP.user, APP.password);
    while (pair.fleetTokens.length < FLEET_TOKENS)
      pair.fleetTokens.push(await deployment.logIn(APP.user, APP.password));
    await Wan.open(world, lan, names[0] ?? [], names[1] ?? []);
    await settled(pair.primary, pair.secondary);
    await eventually(() => pair.ask('POST', `${DR}/auto-failover`, { mode: 'on', ...SETTINGS }));
    await pair.arm();
    return pair;
  }

  get servers(): readonly Site[] {
    return this.#deployment.sites.flatMap(({ servers }) => servers);
  }

  hostOf({ node }: Site): Host {
    return this.#hosts.get(node.host) ?? assert.fail(node.host);
  }

  /** An administrator's request to the primary. */
  async ask(method: string, path: string, body?: object): Promise<AnyJson> {
    return insist(await this.primary.active(), path, body, method);
  }

  /** Waits until the pair has settled and is armed. Its only command ends the cooldown after a failover. */
  async arm(): Promise<void> {
    await this.#armed();
    await settled(this.primary, this.secondary);
    await this.#armed();
  }

  async #armed(): Promise<void> {
    const statusOf = async (site: Cluster) => (await site.operate('GET', `${DR}/status`)).data;
    await eventually(
      async () => {
        const states = await Promise.all([this.primary, this.secondary].map(statusOf));
        if (states[0].state === 'stream-wals' && states[0].connection_state === 'ready') {
          await this.secondary.operate('POST', `${DR}/auto-failover/resume`, {});
          [this.primary, this.secondary] = [this.secondary, this.primary];
        }
        const seals = await Promise.all(this.servers.map((server) => server.must('GET', 'sys/seal-status')));
        return {
          settings: states.map(({ auto_failover }) => auto_failover),
          unfit: seals.flatMap(({ unfit }) => unfit ?? []),
        };
      },
      ({ settings, unfit }) =>
        unfit.length === 0 && settings.every(({ armed, witness }) => armed && witness.state === 'reachable'),
    );
  }

  /** To HAProxy by default. */
  connect(options: Partial<WireOptions> = {}): Wire {
    const { publicAddress, caFile } = this.#deployment;
    const address = new URL(publicAddress).host;
    return new Wire({
      address,
      caFile,
      timeoutMs: ANSWER_MS_MAX,
      socketsMax: Number.POSITIVE_INFINITY,
      ...options,
    });
  }

  /** HAProxy chooses a node for each connection, so each request has its own. */
  balancedEntrance(): Entrance {
    const siteOf: Entrance['siteOf'] = (answer) =>
      this.#deployment.sites.find(({ servers }) =>
        servers.some(({ node }) => node.host === answer?.headers['x-vault-raft-node-id']),
      )?.name ?? 'HAProxy';
    return { wires: [this.connect({ keepAlive: false })], token: this.appToken, siteOf };
  }

  /** HAProxy would hide a second writer. */
  directEntrance({ name, servers }: Cluster): Entrance {
    const wires = servers.map(({ node }) => this.connect({ address: new URL(node.address).host }));
    return { wires, token: this.appToken, siteOf: () => name };
  }

  /** What `status`, `auto-failover status` and `readiness` tell the operator on call. Undefined if no node responds. */
  async messages(): Promise<readonly string[] | undefined> {
    const read = async (path: string, token = this.#deployment.onCallToken) => {
      const calls = this.servers.map((server) =>
        server.call('GET', path, undefined, { token, timeoutMs: STATUS_MS_MAX }),
      );
      return (await Promise.allSettled(calls)).flatMap((call) =>
        call.status === 'fulfilled' ? [call.value.json] : [],
      );
    };
    const [seals, views, readiness] = await Promise.all([
      read('sys/seal-status', ''),
      read(`${DR}/auto-failover`),
      read(`${DR}/verdict`),
    ]);
    if (seals.length === 0) return undefined;
    const checks = readiness.flatMap(({ data }) => data?.checks ?? []).filter(({ state }) => state !== 'go');
    const texts = [
      ...views.flatMap(({ data, errors }) => data?.reason ?? errors),
      ...seals.flatMap((one) => [
        one.storage_problem,
        JSON.stringify(one.unfit),
        one.sealed && `sealed: ${one.seal_state}`,
      ]),
      ...checks.map(({ reason, remedy }) => `${reason} ${remedy}`),
    ];
    return [...new Set(texts.filter(Boolean))];
  }

  rotateAuditLogs(): void {
    for (const host of this.#hosts.values()) host.rotateAuditLog();
  }

  keepEvidence(history: object): string {
    return keepEvidence(this.servers, history);
  }
}

/** A description needs verified TLS, and may hold no token. The servers' user reads both from a shared folder. */
async function startThirdSite(world: World, lan: Lan) {
  const folder = world.folder('third-site');
  const tls = await writeTlsFiles(folder, { hosts: [lan.address(WITNESS_HOST)] });
  const witness = new EtcdWitness(world, lan, needEtcd(), tls);
  await witness.start();
  const service = await startSite(world, KEY_HOST, {
    storage: 'inmem',
    authority: tls.authority,
    ...lan.nodeOn(KEY_HOST),
  });
  const tokenFile = join(folder, 'token');
  writeFileSync(tokenFile, service.rootToken);
  for (const path of [folder, tokenFile, tls.caFile]) chmodSync(path, 0o755);
  const seal = (await transitSeal(service))
    .replace(service.rootToken, `file://${tokenFile}`)
    .replace(service.node.tls.caFile, tls.caFile);
  return { witness, seal };
}
