/**
 * A host whose PID 1 is systemd, under systemd-nspawn. Its disk is an overlay of this machine's root, in memory and without its
 * services, and it shares this machine's network. Nothing of it outlasts this process.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needPrograms, needRoot } from '../../need.ts';
import { until } from '../node.ts';

const PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** It holds the mount namespace with the disk, until its input ends. */
const DISK = `mount -t tmpfs run /run; mount -t cgroup2 none /sys/fs/cgroup; mount -t tmpfs -o size=8g host "$0"; cd "$0"
mkdir upper work root; mount -t overlay -o lowerdir=/,upperdir=upper,workdir=work host root; cd root
rm -rf etc/systemd/system/*.wants etc/rc?.d/* etc/logrotate.d/* lib/systemd/system/timers.target.wants var/log/journal etc/resolv.conf
mkdir -p var/log/journal; : >etc/fstab; : >etc/resolv.conf; tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
echo ready; cat; find /sys/fs/cgroup/"$1"-* -depth -type d -exec rmdir {} + 2>/dev/null`;

const IN_GROUP = 'mkdir "$0"; echo $$ >"$0/cgroup.procs"; exec setpriv --pdeathsig=KILL "$@"';

let count = 0;

export class Machine {
  readonly #name = `holdfast-${process.pid}-${count++}`;
  readonly #folder: string;
  readonly #binds: () => readonly string[];
  #disk: ChildProcess | undefined;
  #nspawn: ChildProcess | undefined;
  #boots = 0;

  /** `binds` returns the bind mounts of the next boot, each as `FOLDER:PATH`. */
  constructor(folder: string, binds: () => readonly string[] = () => []) {
    this.#folder = folder;
    this.#binds = binds;
  }

  get isUp(): boolean {
    return this.#init() !== undefined;
  }

  /** Where this process finds a file of the running machine. */
  pathOf(path: string): string {
    return join(`/proc/${this.#init() ?? assert.fail('the machine is down')}/root`, path);
  }

  /** The first boot, and that after `destroy`, has a new disk. */
  async boot(): Promise<void> {
    this.#disk ??= await this.#createDisk();
    const nspawn = [
      ...[
        'systemd-nspawn',
        '--quiet',
        '--boot',
        `--directory=${this.#folder}/root`,
        `--machine=${this.#name}`,
      ],
      ...['--register=no', '--keep-unit', '--resolv-conf=off', '--timezone=off', '--link-journal=no'],
      ...['--console=passive', ...this.#binds().map((bind) => `--bind=${bind}`)],
    ];
    const group = `/sys/fs/cgroup/${this.#name}-${this.#boots++}`;
    const child = spawn(
      'nsenter',
      [`--target=${this.#disk.pid}`, '--mount', 'sh', '-ec', IN_GROUP, group, ...nspawn],
      {
        env: { PATH, SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1' },
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
    this.#nspawn = child;
    let said = '';
    child.stderr.on('data', (chunk: Buffer) => {
      said += chunk;
    });
    await until('systemd has booted', async () => {
      assert.equal(child.exitCode, null, `systemd-nspawn has exited: ${said}`);
      return this.isUp && (await this.succeeds('systemctl is-active basic.target'));
    });
  }

  /** Runs a script as root, and returns its output. Rejects if a command fails. */
  run(script: string): Promise<string> {
    const enter = [`--target=${this.#init()}`, '--mount', '--uts', '--ipc', '--pid', '--root', '--wd'];
    const options = { env: { PATH, HOME: '/root' }, maxBuffer: Number.POSITIVE_INFINITY };
    return new Promise((resolve, reject) =>
      execFile('nsenter', [...enter, 'sh', '-ec', script], options, (error, stdout) =>
        error ? reject(new Error(`${error.message}${stdout}`)) : resolve(stdout.trim()),
      ),
    );
  }

  succeeds(script: string): Promise<boolean> {
    return this.run(script).then(
      () => true,
      () => false,
    );
  }

  /** SIGRTMIN+4 makes systemd power off in order, and SIGKILL is a power cut. */
  async powerOff(how: 'orderly' | 'cut'): Promise<void> {
    const [init, nspawn] = [this.#init(), this.#nspawn];
    if (init === undefined || nspawn === undefined) return;
    const exited = once(nspawn, 'exit');
    process.kill(init, how === 'cut' ? 'SIGKILL' : 38);
    await exited;
  }

  async destroy(): Promise<void> {
    await this.powerOff('cut');
    const disk = this.#disk;
    this.#disk = undefined;
    if (disk === undefined) return;
    disk.stdin?.end();
    await once(disk, 'exit');
  }

  async #createDisk(): Promise<ChildProcess> {
    needRoot('each host is a container with systemd');
    needPrograms('systemd-nspawn', 'logrotate', 'haproxy');
    mkdirSync(this.#folder, { recursive: true });
    const disk = spawn('unshare', ['--mount', 'sh', '-ec', DISK, this.#folder, this.#name], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    const [said] = await Promise.race([once(disk.stdout, 'data'), once(disk, 'exit')]);
    assert.equal(String(said), 'ready\n', 'the overlay cannot be mounted');
    return disk;
  }

  #init(): number | undefined {
    const pid = this.#nspawn?.pid;
    try {
      const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
      return children
        .map(Number)
        .find((child) => readFileSync(`/proc/${child}/comm`, 'utf8') === 'systemd\n');
    } catch {
      // It is starting or has ended.
      return undefined;
    }
  }
}
