/** A cluster of a run: the seal and software of its next start, and the errors of its nodes. */

import type { AnyJson } from '../../tools/cluster/api.ts';
import { Cluster as Members } from '../../tools/cluster/cluster.ts';
import type { Server } from './server.ts';

/** What a Raft node logs without a quorum: that it has none, and that background work has timed out or was ended by the stop. */
const NO_QUORUM =
  /the Raft cluster has no quorum| (?:error|reason)="(?:etcd did not (?:confirm|respond)|the (?:storage|etcd client) is closed|the request was cancelled)/;

export type Software = { readonly program: string; readonly isReleased: boolean };

export type ClusterOptions = {
  readonly name: string;
  readonly isRaft: boolean;
  readonly seal: string;
  readonly software: Software;
  /** Further configuration of every node. */
  readonly stanzas: string;
  create(name: string): Promise<Server>;
};

export class Cluster extends Members<Server> {
  /** Removed nodes too. */
  readonly everyServer: Server[] = [];
  /** The seal stanzas of the next start; empty for Shamir. */
  seal: string;
  software: Software;
  /** Raises `autopilot_upgrade_version`. */
  upgrades = 0;
  /** Whether a step had stopped half or more of the members since the last `takeErrors`. */
  #hadOutage = false;
  readonly #stanzas: string;
  readonly #create: ClusterOptions['create'];

  constructor(options: ClusterOptions) {
    super(options.name, [], options.isRaft);
    this.seal = options.seal;
    this.software = options.software;
    this.#stanzas = options.stanzas;
    this.#create = options.create;
  }

  /** Whether it is a Raft node that no other has joined. */
  override get isLone(): boolean {
    return this.isRaft && this.everyServer.length === 1;
  }

  /** Starts and initializes the first node. */
  async bootstrap(): Promise<void> {
    const server = await this.#newServer();
    await this.start(server);
    this.servers = [server];
    await this.initialize();
  }

  /** Starts a node with an empty disk, by default a new one, and makes it a member. */
  async join(emptied?: Server): Promise<void> {
    await this.add(emptied ?? (await this.#newServer()));
  }

  /** Restarts one node after the other with `software`, the active node last. */
  async install(software: Software): Promise<void> {
    this.software = software;
    await this.restart([await this.restartStandbys()]);
  }

  override async start(server: Server): Promise<void> {
    server.configure(
      this.seal + this.#stanzas,
      this.upgrades === 0 ? '' : `autopilot_upgrade_version = "100.${this.upgrades}.0"`,
    );
    server.node.launch = { ...server.node.launch, program: this.software.program };
    server.isReleased = this.software.isReleased;
    await server.node.start();
  }

  override stop(signal?: 'SIGKILL', servers = this.servers): Promise<void> {
    this.#hadOutage ||= 2 * servers.length >= this.servers.length;
    return super.stop(signal, servers);
  }

  override resume(servers = this.servers): Promise<void> {
    this.#hadOutage ||= 2 * servers.length >= this.servers.length;
    return super.resume(servers);
  }

  /** The errors of all nodes since the last call. A lost quorum does not count if the step itself took the quorum away. */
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
    return server;
  }

  protected override isShamir(status: AnyJson): boolean {
    return this.seal === '' || (this.seal.includes('disabled') && !status.recovery_seal);
  }
}
