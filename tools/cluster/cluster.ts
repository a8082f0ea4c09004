/** What an operator does to the nodes of one cluster, whatever their number, storage, seal and replication role. */
import assert from 'node:assert/strict';
import { messageOf } from '@holdfast/api/values';
import type { AnyJson } from './api.ts';
import { eventually } from './eventually.ts';
import { activeOf, until } from './node.ts';
import { joinRequest } from './raft.ts';
import { settled } from './settled.ts';
import { insist, type Site } from './site.ts';

/** Unseal keys, or the recovery keys of an auto seal. Two of three by default. */
export type KeyShares = { readonly shares?: number; readonly threshold?: number; readonly strict?: boolean };

export class Cluster<S extends Site = Site> {
  readonly name: string;
  readonly isRaft: boolean;
  /** The members. */
  servers: readonly S[];
  threshold = 2;
  /** Whether its listeners redact addresses. */
  isHardened = false;
  keys: readonly string[] = [];
  /** The shares of a rekey that this secondary is about to receive. */
  nextKeys: readonly string[] | undefined;
  token = '';
  /** A batch token, while this cluster is a DR secondary. */
  drToken: string | undefined;
  /** If set, `operate` uses it in place of `token`. */
  onCallToken: string | undefined;

  /** Call `initialize` next, or `use` if the nodes are already initialized. */
  constructor(name: string, servers: readonly S[], isRaft = true) {
    this.name = name;
    this.servers = servers;
    this.isRaft = isRaft;
  }

  /** Sets the key shares and the token that operators use here. */
  use(keys: readonly string[], token = this.token, threshold = this.threshold): void {
    Object.assign(this, { keys, token, threshold, nextKeys: undefined });
    for (const server of this.servers) this.#equip(server);
  }

  /** Initializes the first of the started members, and unseals all. The others share its storage or have `retry_join`. */
  async initialize({ shares = 3, threshold = 2, strict }: KeyShares = {}): Promise<void> {
    const [first] = this.servers;
    assert.ok(first !== undefined);
    const statusOf = (server: S) => insist(server, 'sys/seal-status', undefined, 'GET');
    const isShamir = this.isShamir(await statusOf(first));
    const request = isShamir
      ? { secret_shares: shares, secret_threshold: threshold }
      : { recovery_shares: shares, recovery_threshold: threshold, recovery_strict: strict };
    const init = await insist(first, 'sys/init', request);
    this.use(isShamir ? init.keys_base64 : init.recovery_keys_base64, init.root_token, threshold);
    for (const server of this.servers) {
      const { name } = server.node;
      await until(`${name} has found its cluster`, async () => (await statusOf(server)).initialized);
      for (const key of isShamir ? this.keys.slice(0, threshold) : [])
        await insist(server, 'sys/unseal', { key });
      await until(`${name} is unsealed`, async () => !(await statusOf(server)).sealed);
    }
  }

  /** Starts a node with an empty disk, and makes it a member. */
  async add(server: S): Promise<void> {
    this.#equip(server);
    await this.start(server);
    const { node } = await this.active();
    await eventually(async () => {
      if (this.isRaft && !(await server.must('GET', 'sys/seal-status')).initialized) {
        await server.must('POST', 'sys/storage/raft/join', joinRequest(node));
      }
      return this.#tryUnseal(server);
    }, isUnsealed);
    this.servers = [...this.servers, server];
  }

  /** Stops counting `server` as a member. */
  forget(server: S): void {
    this.servers = this.servers.filter((other) => other !== server);
  }

  start(server: S): Promise<void> {
    return server.node.start();
  }

  async unseal(server: S): Promise<void> {
    const { nextKeys } = this;
    if (nextKeys === undefined) {
      await eventually(() => this.#tryUnseal(server), isUnsealed);
      return;
    }
    // The rekey may arrive between any two shares, so the node may refuse both sets.
    await eventually(async () => {
      const status = await this.#tryUnseal(server).catch(messageOf);
      return isUnsealed(status) ? status : this.#tryUnseal(server, nextKeys).catch(messageOf);
    }, isUnsealed);
  }

  /** The standby nodes of a new secondary seal themselves, because its keys were replaced. */
  async unsealStandbys(active: S): Promise<void> {
    for (const server of this.servers.filter((other) => other !== active)) {
      if (this.isShamir(await server.must('GET', 'sys/seal-status'))) {
        await eventually(
          () => server.must('GET', 'sys/seal-status'),
          ({ sealed }) => sealed,
        );
      }
      await this.unseal(server);
    }
    await settled(this);
  }

  async stop(signal?: 'SIGKILL', servers: readonly S[] = this.servers): Promise<void> {
    await Promise.all(servers.map((server) => server.stop(signal)));
  }

  /** Starts and unseals stopped members. */
  async resume(servers: readonly S[] = this.servers): Promise<void> {
    await Promise.all(servers.map((server) => this.start(server).then(() => this.unseal(server))));
  }

  async restart(servers: readonly S[] = this.servers): Promise<void> {
    await this.stop(undefined, servers);
    await this.resume(servers);
  }

  /** Restarts one standby node after the other, and returns the node that was active. */
  async restartStandbys(): Promise<S> {
    const active = await this.active();
    for (const server of this.servers.filter((other) => other !== active)) {
      await this.restart([server]);
      await settled(this);
    }
    return active;
  }

  /** Waits until all members name the same one of them as active. */
  async active(): Promise<S> {
    const activeIn = (views: readonly AnyJson[]) => {
      const claimants = this.servers.filter((_, at) => views[at]?.is_self);
      // A hardened listener may redact the address, and pods share theirs. So exactly one node has to say that it is active.
      const names = ({ leader_address: address }: AnyJson, server: S) =>
        this.isHardened
          ? [server.node.address, ''].includes(address) && claimants.length === 1 && claimants[0] === server
          : address === server.node.address;
      return this.servers.find((server) => this.isLone || views.every((view) => names(view, server)));
    };
    const views = await eventually(
      () => Promise.all(this.servers.map(async (server) => (await server.call('GET', 'sys/leader')).json)),
      (views) => activeIn(views) !== undefined,
    );
    return activeIn(views) ?? assert.fail(`${this.name} has no active node`);
  }

  /** Waits until one member serves clients. Others may be down, and a DR secondary has no such member. */
  serving(): Promise<S> {
    return activeOf(this.servers);
  }

  async stepDown(): Promise<void> {
    const former = await this.active();
    await eventually(
      async () => {
        if ((await this.active()) === former) await this.operate('PUT', 'sys/step-down');
        return (await this.active()).node.name;
      },
      (active) => active !== former.node.name,
    );
  }

  /** A request to the active node, authorized as the cluster's role requires. */
  async operate(method: string, path: string, body?: object): Promise<AnyJson> {
    return (await this.active()).must(method, path, body, {
      token: this.operatorToken ?? this.token,
    });
  }

  /** The token that `operate` prefers to `token`. */
  get operatorToken(): string | undefined {
    return this.drToken ?? this.onCallToken;
  }

  /** Whether it is a single node, of which no leader and no autopilot state are expected. */
  get isLone(): boolean {
    return this.servers.length === 1;
  }

  protected isShamir(sealStatus: AnyJson): boolean {
    return !sealStatus.recovery_seal;
  }

  #equip(server: S): void {
    Object.assign(server, { keys: this.keys, rootToken: this.token, threshold: this.threshold });
  }

  /** Submits key shares only where the manual asks for them: an auto seal has to unseal by itself. Returns the seal status. */
  async #tryUnseal(server: S, keys = this.keys): Promise<AnyJson> {
    let status = await server.must('GET', 'sys/seal-status');
    for (const key of this.isShamir(status) || status.migration ? keys.slice(0, this.threshold) : []) {
      if (status.initialized && status.sealed)
        status = await server.must('PUT', 'sys/unseal', { key, migrate: status.migration });
    }
    return status;
  }
}

function isUnsealed(status: AnyJson): boolean {
  return status.sealed === false;
}
