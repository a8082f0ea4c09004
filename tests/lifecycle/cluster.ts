/** What an operator does to the nodes of one cluster, whatever its storage, seal and replication role. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { AnyJson } from '../../tools/cluster/api.ts';
import { eventually, type Server } from './server.ts';

export const SHARES = 3;
export const THRESHOLD = 2;

/** What a Raft node logs without a quorum: that it has none, and that background work has timed out or was ended by the stop. */
const NO_QUORUM =
  /the Raft cluster has no quorum| (?:error|reason)="(?:etcd did not (?:confirm|respond)|the (?:storage|etcd client) is closed|the request was cancelled)/;

export type Software = { readonly program: string; readonly isReleased: boolean };

export type ClusterOptions = {
  readonly name: string;
  readonly isRaft: boolean;
  readonly seal: string;
  readonly software: Software;
  /** Configuration that releases before 0.3.0 do not know. */
  readonly newStanzas: string;
  create(name: string): Promise<Server>;
};

export class Cluster {
  readonly name: string;
  readonly isRaft: boolean;
  /** The members. */
  servers: readonly Server[] = [];
  /** Removed nodes too. */
  readonly everyServer: Server[] = [];
  /** The seal stanzas of the next start; empty for Shamir. */
  seal: string;
  software: Software;
  /** Raises `autopilot_upgrade_version`. */
  upgrades = 0;
  keys: readonly string[] = [];
  /** The shares of a rekey that this secondary is about to receive. */
  nextKeys: readonly string[] | undefined;
  token = '';
  /** A batch token, while this cluster is a DR secondary. */
  drToken: string | undefined;
  /** Whether a step had stopped half or more of the members since the last `takeErrors`. */
  #hadOutage = false;
  readonly #newStanzas: string;
  readonly #create: ClusterOptions['create'];

  constructor(options: ClusterOptions) {
    this.name = options.name;
    this.isRaft = options.isRaft;
    this.seal = options.seal;
    this.software = options.software;
    this.#newStanzas = options.newStanzas;
    this.#create = options.create;
  }

  /** A Raft node that none has joined. In the first release it names no leader while it is a DR secondary. */
  get #isLone(): boolean {
    return this.isRaft && this.everyServer.length === 1;
  }

  /** Sets the key shares and the token that operators use here. */
  use(keys: readonly string[], token = this.token): void {
    this.keys = keys;
    this.nextKeys = undefined;
    this.token = token;
    for (const server of this.everyServer)
      Object.assign(server, { keys, rootToken: token, threshold: THRESHOLD });
  }

  async initialize(): Promise<void> {
    const server = await this.#newServer();
    await this.start(server);
    const kind = this.seal === '' ? 'secret' : 'recovery';
    const init = await server.must('PUT', 'sys/init', {
      [`${kind}_shares`]: SHARES,
      [`${kind}_threshold`]: THRESHOLD,
    });
    this.use(this.seal === '' ? init.keys_base64 : init.recovery_keys_base64, init.root_token);
    this.servers = [server];
    await this.unseal(server);
  }

  /** Starts a node with an empty disk, by default a new one, and makes it a member. */
  async join(emptied?: Server): Promise<void> {
    const server = emptied ?? (await this.#newServer());
    await this.start(server);
    const { node } = await this.active();
    await eventually(async () => {
      if (this.isRaft && !(await server.must('GET', 'sys/seal-status')).initialized) {
        const leader = {
          leader_api_addr: node.address,
          leader_ca_cert: readFileSync(node.tls.caFile, 'utf8'),
        };
        await server.must('POST', 'sys/storage/raft/join', leader);
      }
      await this.#tryUnseal(server);
    });
    this.servers = [...this.servers, server];
  }

  /** Stops counting `server` as a member. */
  forget(server: Server): void {
    this.servers = this.servers.filter((other) => other !== server);
  }

  async start(server: Server): Promise<void> {
    server.configure(
      this.seal + (this.software.isReleased ? '' : this.#newStanzas),
      this.upgrades === 0 ? '' : `autopilot_upgrade_version = "100.${this.upgrades}.0"`,
    );
    server.node.launch = { ...server.node.launch, program: this.software.program };
    server.isReleased = this.software.isReleased;
    await server.node.start();
  }

  unseal(server: Server): Promise<void> {
    return eventually(() =>
      this.#tryUnseal(server).catch((error: unknown) =>
        this.nextKeys ? this.#tryUnseal(server, this.nextKeys) : Promise.reject(error),
      ),
    );
  }

  /** The standby nodes of a new secondary seal themselves, because its keys were replaced. */
  async unsealStandbys(active: Server): Promise<void> {
    for (const server of this.servers.filter((other) => other !== active)) {
      if (this.seal === '') {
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

  async stop(signal?: 'SIGKILL', servers = this.servers): Promise<void> {
    this.#hadOutage ||= 2 * servers.length >= this.servers.length;
    await Promise.all(servers.map((server) => server.stop(signal)));
  }

  /** Starts and unseals stopped members. */
  async resume(servers = this.servers): Promise<void> {
    this.#hadOutage ||= 2 * servers.length >= this.servers.length;
    await Promise.all(servers.map((server) => this.start(server).then(() => this.unseal(server))));
  }

  async restart(servers = this.servers): Promise<void> {
    await this.stop(undefined, servers);
    await this.resume(servers);
  }

  /** Restarts one standby node after the other, and returns the node that was active. */
  async restartStandbys(): Promise<Server> {
    const active = await this.active();
    for (const server of this.servers.filter((other) => other !== active)) {
      await this.restart([server]);
      await this.healthy();
    }
    return active;
  }

  /** Waits until all members name the same one of them as active. */
  active(): Promise<Server> {
    return eventually(async () => {
      const views = await Promise.all(this.servers.map((server) => server.call('GET', 'sys/leader')));
      const active = this.servers.find(({ node }) =>
        views.every(({ json }) => this.#isLone || json.leader_address === node.address),
      );
      return active ?? assert.fail(`${this.name} has no active node: ${views.map(({ text }) => text)}`);
    });
  }

  /** Waits until a node is active and, on Raft, exactly the members are healthy voters. */
  async healthy(): Promise<void> {
    for (const { node } of this.servers) assert.ok(node.running, `${node.name} has exited by itself`);
    await this.active();
    if (!this.isRaft || this.#isLone) return;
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
    return (await this.active()).must(method, path, body, { token: this.drToken ?? this.token });
  }

  /** The errors of all nodes since the last call. A lost quorum is none if the step itself took the quorum away. */
  takeErrors(): readonly string[] {
    const errors = this.everyServer
      .flatMap((server) => server.takeErrors())
      .filter((error) => !(this.isRaft && this.#hadOutage && NO_QUORUM.test(error)));
    this.#hadOutage = false;
    return errors;
  }

  async #newServer(): Promise<Server> {
    const server = await this.#create(`${this.name}-${this.everyServer.length}`);
    this.everyServer.push(server);
    this.use(this.keys);
    return server;
  }

  /** Submits key shares only where the manual asks for them: an auto seal has to unseal by itself. */
  async #tryUnseal(server: Server, keys = this.keys): Promise<void> {
    let status = await server.must('GET', 'sys/seal-status');
    const isShamir = this.seal === '' || (this.seal.includes('disabled') && !status.recovery_seal);
    for (const key of isShamir || status.migration ? keys.slice(0, THRESHOLD) : []) {
      if (status.sealed) status = await server.must('PUT', 'sys/unseal', { key, migrate: status.migration });
    }
    assert.ok(!status.sealed, `${server.node.name} is sealed: ${JSON.stringify(status)}`);
  }
}
