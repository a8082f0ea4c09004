/** Two sites and their witness, on one network of namespaces. */
import { copyFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { DR, type Site, startRaftCluster, staticSeal } from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { needBundledEtcd, needEtcd } from '../../../tools/need.ts';
import type { Lan } from '../namespaces.ts';
import type { World } from '../world.ts';
import { EtcdWitness, WITNESS_HOST } from './etcd-witness.ts';
import { RaftSite } from './raft-site.ts';
import { READ_PATH } from './traffic.ts';

/** The settings of automatic failover as the API takes them, in seconds. */
export type Settings = { readonly ttl: number; readonly delay: number; readonly max_loss: number };

type Party = { readonly hosts: readonly string[] };

/** The next run begins only when the former primary of a switchover has stopped forwarding. */
const SHORT_FORWARDING = 'replication {\n  switchover_forwarding = "20s"\n}';

/** Installs the programs, which is impossible inside of the network, and returns the hosts of a pair. */
export function preparePair(nodes: number): readonly string[] {
  needEtcd();
  needBundledEtcd();
  return [...hostsOf('east', nodes), ...hostsOf('west', nodes), WITNESS_HOST];
}

export function hostsOf(site: string, nodes: number): readonly string[] {
  return Array.from({ length: nodes }, (_, at) => `${site}-${at}`);
}

/** Returns a folder that outlasts the run, with `history` and the logs of all nodes. */
export function keepEvidence(nodes: readonly Site[], history: object): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-broken-'));
  writeFileSync(
    join(folder, 'history.json'),
    JSON.stringify({ originMs: performance.timeOrigin, ...history }),
  );
  for (const { node } of nodes) copyFileSync(node.logFile, join(folder, `${node.name}.log`));
  return folder;
}

export class Pair {
  readonly witness: EtcdWitness;
  /** The roles as `armed` last saw them. */
  primary: RaftSite;
  secondary: RaftSite;
  readonly #lan: Lan;
  readonly #repairs: (() => void)[] = [];
  #operatorToken = '';

  private constructor(lan: Lan, witness: EtcdWitness, primary: RaftSite, secondary: RaftSite) {
    this.#lan = lan;
    this.witness = witness;
    this.primary = primary;
    this.secondary = secondary;
  }

  /** A replicating pair with `nodes` nodes a site. Automatic failover is still off. */
  static async start(world: World, lan: Lan, nodes: number): Promise<Pair> {
    const pair = await Pair.startApart(world, lan, nodes);
    await pair.replicate();
    return pair;
  }

  /** Like `start`, but without calling `replicate`. */
  static async startApart(world: World, lan: Lan, nodes: number): Promise<Pair> {
    const witness = new EtcdWitness(world, lan, needEtcd());
    await witness.start();
    const startSite = async (name: string) => {
      const extraConfig = [world.settings.extraConfig, staticSeal(), witness.stanza, SHORT_FORWARDING].join(
        '\n',
      );
      const node = (at: number) => ({ extraConfig, ...lan.nodeOn(`${name}-${at}`) });
      const { servers: sites } = await startRaftCluster(world, name, nodes, {
        etcd: needBundledEtcd(),
        retryJoin: nodes > 1,
        node,
      });
      return new RaftSite(world, name, sites);
    };
    return new Pair(lan, witness, ...(await Promise.all([startSite('east'), startSite('west')])));
  }

  /** A batch token for the commands of a DR secondary. */
  get operatorToken(): string {
    return this.#operatorToken;
  }

  /** An operator's request to the primary. */
  async ask(method: string, path: string, body?: object): Promise<AnyJson> {
    return insist(await this.primary.active(), path, body, method);
  }

  async arm(settings: Settings): Promise<void> {
    await this.ask('POST', `${DR}/auto-failover`, { mode: 'on', cooldown: 0, ...settings });
    await this.secondary.reports('the new settings', (view) =>
      Object.entries(settings).every(([name, value]) => view[name] === value),
    );
    await this.armed();
  }

  /** Waits until one site follows the other, and both are armed and reach the witness. */
  armed(): Promise<void> {
    return this.#settled(({ armed, witness }) => armed && witness.state === 'reachable');
  }

  /** Drops all packets between two parties until `heal`. It takes effect host by host of `one`. */
  cut(one: Party, other: Party): void {
    for (const host of one.hosts) this.#repairs.push(this.#lan.part(host, other.hosts));
  }

  /** Cuts the primary off from the witness first, or it could disarm in between. Clients still reach it. */
  isolatePrimary(): void {
    this.cut(this.witness, this.primary);
    this.cut(this.secondary, this.primary);
  }

  heal(): void {
    for (const repair of this.#repairs.splice(0)) repair();
  }

  keepEvidence(history: object): string {
    return keepEvidence([...this.primary.nodes, ...this.secondary.nodes], history);
  }

  async replicate(): Promise<void> {
    await this.ask('POST', 'sys/mounts/transit', { type: 'transit' });
    await this.ask('POST', READ_PATH, { data: { value: 'constant' } });
    const policy = `path "${DR}/secondary/*" { capabilities = ["update"] }`;
    await this.ask('PUT', 'sys/policies/acl/dr', { policy });
    const { auth } = await this.ask('POST', 'auth/token/create-orphan', { type: 'batch', policies: ['dr'] });
    this.#operatorToken = auth.client_token;
    const active = await this.primary.active();
    const token = await active.activationToken(this.secondary.name);
    await insist(await this.secondary.active(), `${DR}/secondary/enable`, {
      token,
      ca_file: active.node.tls.caFile,
    });
    for (const node of this.secondary.nodes) node.useKeysOf(active);
    await this.#settled(() => true);
  }

  async #settled(isReady: (view: AnyJson) => boolean): Promise<void> {
    let states: readonly AnyJson[] = [];
    const brief = (state: AnyJson) => JSON.stringify([state?.mode, state?.state, state?.auto_failover]);
    await until(
      () => `the pair has settled: ${states.map(brief).join(' and ')}`,
      async () => {
        states = await Promise.all([this.primary.status(), this.secondary.status()]);
        return (
          states.some((one) => one?.mode === 'primary') &&
          states.some((one) => one?.state === 'stream-wals' && one.connection_state === 'ready') &&
          states.every((one) => isReady(one.auto_failover))
        );
      },
    );
    if (states[0].mode !== 'primary') [this.primary, this.secondary] = [this.secondary, this.primary];
  }
}
