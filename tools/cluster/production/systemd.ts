/** The hosts of a deployment as machines with systemd, which are set up with the commands of docs/deploy.md. */
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ClusterNode, type ExistingNode, until } from '../node.ts';
import type { Hosts } from './host.ts';
import { Machine } from './machine.ts';

/** How the program gets onto a host: `script` installs it from `folder`, which the host has at /mnt/software. */
export type Software = { readonly folder: string; readonly script: string };

const BACKUPS = '/mnt/backups';
/** A shared backup directory needs one UID on all hosts. */
const USER =
  'useradd --system --user-group --uid 765 --home-dir /nonexistent --shell /usr/sbin/nologin holdfast';

/** From an unpacked archive. */
export function unpacked(program: string): Software {
  return {
    folder: join(program, '../..'),
    script: 'ln -sfn /mnt/software /opt/holdfast; ln -sf /opt/holdfast/bin/holdfast /usr/bin/',
  };
}

export class SystemdNode extends ClusterNode {
  readonly machine: Machine;
  #software: Software;
  readonly #backups: string;
  #isStarted = false;

  constructor(options: ExistingNode, software: Software, backups: string) {
    super(options);
    this.#software = software;
    this.#backups = backups;
    this.machine = new Machine(options.folder, () => [
      `${this.#software.folder}:/mnt/software`,
      `${this.#backups}:${BACKUPS}`,
    ]);
  }

  override get running(): boolean {
    return this.#isStarted && this.machine.isUp;
  }

  override async log(): Promise<string> {
    return this.machine.isUp
      ? this.machine.run('journalctl --sync; journalctl --unit=holdfast --output=cat --all')
      : '';
  }

  /** A host without a disk gets a new one, and the program. */
  async ship(folders: readonly string[]): Promise<void> {
    const { machine } = this;
    if (!machine.isUp) {
      await machine.boot();
      await machine.run(`${USER}; ${this.#software.script}; mkdir -p /etc/holdfast`);
    }
    for (const folder of folders) cpSync(folder, machine.pathOf('/etc/holdfast'), { recursive: true });
    await machine.run('sh /etc/holdfast/install.sh');
  }

  /** Replaces the unpacked program, as an upgrade does. The running server keeps the former one. */
  async install(software: Software): Promise<void> {
    this.#software = software;
    await promisify(execFile)('cp', ['-a', software.folder, this.machine.pathOf('/opt/upgrade')]);
    await this.machine.run('ln -sfn upgrade /opt/holdfast');
  }

  override async start(): Promise<void> {
    await this.machine.run('systemctl enable --quiet --now holdfast');
    this.#isStarted = true;
    await this.answers();
  }

  async answers(): Promise<void> {
    await until(
      `${this.name} answers`,
      async () => (await this.call('GET', 'sys/seal-status').catch(() => undefined))?.status === 200,
    );
  }

  override async stop(): Promise<number> {
    this.#isStarted = false;
    await this.machine.run('systemctl stop holdfast');
    return 0;
  }

  /** Also destroys its disk. `ship` sets up an empty host in its place. */
  override async retire(): Promise<void> {
    this.#isStarted = false;
    await this.machine.destroy();
  }

  /** How often systemd has started the server again, since the boot. */
  async restarts(): Promise<number> {
    return Number(await this.machine.run('systemctl show --value --property=NRestarts holdfast'));
  }
}

export class SystemdHosts implements Hosts {
  readonly backupPath: string = `${BACKUPS}/holdfast`;
  /** Runs HAProxy. */
  balancer: Machine | undefined;
  readonly #softwareOf: (host: string) => Software;

  constructor(softwareOf: (host: string) => Software) {
    this.#softwareOf = softwareOf;
  }

  create(node: ExistingNode, backups: string): ClusterNode {
    mkdirSync(backups, { recursive: true });
    return new SystemdNode(node, this.#softwareOf(node.name), backups);
  }

  ship(node: ClusterNode, folders: readonly string[]): Promise<void> {
    return systemdNode(node).ship(folders);
  }

  async startBalancer(configFile: string): Promise<() => Promise<void>> {
    const machine = new Machine(join(dirname(configFile), '../../balancer'));
    this.balancer = machine;
    await machine.boot();
    cpSync(dirname(configFile), machine.pathOf('/etc/haproxy'), { recursive: true });
    await machine.run('systemctl enable --quiet --now haproxy');
    return () => machine.destroy();
  }
}

export function systemdNode(node: ClusterNode): SystemdNode {
  if (!(node instanceof SystemdNode)) throw new Error(`${node.name} is no host with systemd`);
  return node;
}
