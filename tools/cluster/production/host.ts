/** An empty host: a mount namespace with its own /etc, /run, /var/lib and /var/log, in which programs run as the user `holdfast`. */
import { chmodSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODE_FILES } from '../../../server/src/deploy/layout.ts';
import { must } from '../../need.ts';
import { ClusterNode, type ExistingNode } from '../node.ts';
import { startBalancer } from './balancer.ts';

/** What the nodes and the load balancer of a deployment run on. */
export type Hosts = {
  /** Where the nodes find the backup directory, if not at its own path. */
  readonly backupPath?: string;
  create(node: ExistingNode, backupDirectory: string): ClusterNode;
  /** Copies the content of `folders` to /etc/holdfast, and runs the generated installation script. */
  ship(node: ClusterNode, folders: readonly string[]): Promise<void>;
  /** Resolves with the function that stops it. */
  startBalancer(configFile: string): Promise<() => Promise<void>>;
};

export const NAMESPACES: Hosts = {
  create(node) {
    const prefix = [...(node.launch?.prefix ?? []), ...createHost(node.folder)];
    return new ClusterNode({ ...node, launch: { ...node.launch, prefix } });
  },
  async ship({ folder: root }, folders) {
    for (const folder of folders) cpSync(folder, join(root, 'etc/holdfast'), { recursive: true });
    must('unshare', [...entering(root), 'sh', `/etc/holdfast/${NODE_FILES.install}`]);
  },
  startBalancer: async (configFile) => startBalancer(configFile),
};

/** Debian reserves this ID, so it is no user of the machine. */
const UID = 65_123;

const AS_USER = ['setpriv', `--reuid=${UID}`, `--regid=${UID}`, '--clear-groups', '--no-new-privs'];

const OWN = ['etc', 'run', 'var/lib', 'var/log'];
const MOUNT = `for own in ${OWN.join(' ')}; do mount -n --bind "$0/$own" "/$own"; done; cd /; umask 077; exec "$@"`;

/** Creates its directories and its user below `root`. Returns the command prefix that runs a program on this host. */
function createHost(root: string): readonly string[] {
  for (const own of OWN) mkdirSync(join(root, own), { recursive: true });
  for (const folder of ['', 'var', ...OWN]) chmodSync(join(root, folder), 0o755);
  writeFileSync(
    join(root, 'etc/passwd'),
    `root:x:0:0::/:/bin/sh\nholdfast:x:${UID}:${UID}::/var/lib/holdfast:/bin/false\n`,
  );
  writeFileSync(join(root, 'etc/group'), `holdfast:x:${UID}:\n`);
  writeFileSync(join(root, 'etc/hosts'), '127.0.0.1 localhost\n');
  symlinkSync('etc/holdfast/holdfast.hcl', join(root, 'holdfast.hcl'));
  // Each program replaces the one before it, so signals reach the server.
  return ['unshare', ...entering(root), ...AS_USER];
}

/** The variables that a systemd unit sets. */
export function environmentOf(unit: string): Record<string, string> {
  return Object.fromEntries(
    [...unit.replaceAll('%%', '%').matchAll(/^Environment=(\w+)=(.*)$/gm)].map((match) => match.slice(1)),
  );
}

/** Creates `folder` if it is missing. */
export function giveToUser(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  must('chown', ['-R', `${UID}:${UID}`, folder]);
}

function entering(root: string): readonly string[] {
  return ['--mount', 'sh', '-ec', MOUNT, root];
}
