/** What an operator does to the nodes of one cluster, whatever their number, storage, seal and replication role. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '@holdfast/api/values';
import type { Answer, AnyJson } from './api.ts';
import { until } from './node.ts';
import { joinRequest } from './raft.ts';
import { insist, type Site } from './site.ts';

export const WAIT_MS_MAX = 90_000;
export const POLL_MS = 125;

/** Unseal keys, or the recovery keys of an auto seal. Two of three by default. */
export type KeyShares = { readonly shares?: number; readonly threshold?: number; readonly strict?: boolean };

/** Repeats `attempt` until it no longer throws, and fails with its last error. */
export async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  let last = '';
  const once = async () => {
    try {
      return { value: await attempt() };
    } catch (error) {
      last = messageOf(error);
      return pause(POLL_MS, undefined);
    }
  };
  return (await until(() => last, once, WAIT_MS_MAX)).value;
}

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
      await this.#tryUnseal(server);
    });
    this.servers = [...this.servers, server];
  }

  /** Stops counting `server` as a member. */
  forget(server: S): void {
    this.servers = this.servers.filter((other) => other !== server);
  }

  start(server: S): Promise<void> {
    return server.node.start();
  }

  unseal(server: S): Promise<void> {
    return eventually(() =>
      this.#tryUnseal(server).catch((error: unknown) =>
        this.nextKeys ? this.#tryUnseal(server, this.nextKeys) : Promise.reject(error),
      ),
    );
  }

  /** The standby nodes of a new secondary seal themselves, because its keys were replaced. */
  async unsealStandbys(active: S): Promise<void> {
    for (const server of this.servers.filter((other) => other !== active)) {
      if (this.isShamir(await server.must('GET', 'sys/seal-status'))) {
        await eventually(async () =>
          assert.ok(
            (await server.must('GET', 'sys/seal-status')).sealed,
            `${server.node.name} keeps its old keys`,
          ),
        );
      }
      await this.unseal(server);
    }
    await this.healthy();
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
      await this.healthy();
    }
    return active;
  }

  /** Waits until all members name the same one of them as active. */
  active(): Promise<S> {
    return eventually(async () => {
      const views = await Promise.all(this.servers.map((server) => server.call('GET', 'sys/leader')));
      const claimants = this.servers.filter((_, at) => views[at]?.json.is_self);
      // A hardened listener may redact the address. Then exactly one node has to say that it is active.
      const names = ({ json }: Answer, server: S) =>
        json.leader_address === server.node.address ||
        (this.isHardened && json.leader_address === '' && claimants.length === 1 && claimants[0] === server);
      const active = this.servers.find((server) => this.isLone || views.every((view) => names(view, server)));
      return active ?? assert.fail(`${this.name} has no active node: ${views.map(({ text }) => text)}`);
    });
  }

  /** Waits until a node is active and, on Raft, exactly the members are healthy voters. */
  async healthy(): Promise<void> {
    for (const { node } of this.servers) assert.ok(node.running, `${node.name} has exited by itself`);
    await this.active();
    if (!this.isRaft || this.isLone) return;
    await eventually(async () => {
      const { data } = await this.operate('GET', 'sys/storage/raft/autopilot/state');
      const names = this.servers.map(({ node }) => node.name).sort();
      const isComplete = [data.voters, Object.keys(data.servers)].every(
        (ids) => `${ids.toSorted()}` === `${names}`,
      );
      assert.ok(data.healthy && isComplete, `${this.name} is not healthy: ${JSON.stringify(data)}`);
    });
  }

  async stepDown(): Promise<void> {
    const former = await this.active();
    await eventually(async () => {
      if ((await this.active()) === former) await this.operate('PUT', 'sys/step-down');
      assert.ok((await this.active()) !== former, `${former.node.name} is still active`);
    });
  }

  /** A request to the active node, authorized as the cluster's role requires. */
  async operate(method: string, path: string, body?: object): Promise<AnyJson> {
    return (await this.active()).must(method, path, body, {
      token: this.drToken ?? this.onCallToken ?? this.token,
    });
  }

  /** Whether it is a single node, of which no leader and no autopilot state are expected. */
  protected get isLone(): boolean {
    return this.servers.length === 1;
  }

  protected isShamir(sealStatus: AnyJson): boolean {
    return !sealStatus.recovery_seal;
  }

  #equip(server: S): void {
    Object.assign(server, { keys: this.keys, rootToken: this.token, threshold: this.threshold });
  }

  /** Submits key shares only where the manual asks for them: an auto seal has to unseal by itself. */
  async #tryUnseal(server: S, keys = this.keys): Promise<void> {
    let status = await server.must('GET', 'sys/seal-status');
    for (const key of this.isShamir(status) || status.migration ? keys.slice(0, this.threshold) : []) {
      if (status.sealed) status = await server.must('PUT', 'sys/unseal', { key, migrate: status.migration });
    }
    assert.ok(!status.sealed, `${server.node.name} is sealed: ${JSON.stringify(status)}`);
  }
}
