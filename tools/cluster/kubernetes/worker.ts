/**
 * The machine of a kubelet: namespaces for processes, mounts, the network and control groups, with a link to this process's network.
 * Its control groups are below ours, and it can change no kernel setting but those of its network. It ends with this process.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { must, Needs, needRoot } from '../../need.ts';
import { childrenOf } from '../../processes.ts';
import type { Workspace } from '../workspace.ts';
import { OUTSIDE } from './outside.ts';

export type Worker = {
  readonly address: string;
  /** Runs a program in its network namespace and its control groups. */
  readonly enter: readonly string[];
  /** Runs a program in its other namespaces too. */
  readonly enterAll: readonly string[];
  /** The processes of a container, by their IDs on this machine. */
  processesOf(containerId: string): readonly number[];
};

/** A hierarchy of control groups: its folder in /sys/fs/cgroup, the arguments that mount it, and our group in it. */
type Hierarchy = { readonly name: string; readonly mount: string; readonly ours: string };

export const WORKER_NAME = 'worker';
/** The two ends of the link. */
const [GATEWAY, ADDRESS] = ['10.214.0.1', '10.214.0.2'];

/** A kubelet insists on these values, and would set them for the whole machine. It reads them from ordinary files. */
const KERNEL_SETTINGS = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
};

/** On a busy machine a control group gets as much CPU time as one process. This is the share of eight. */
const CPU_SHARES = 8 * 1024;

let count = 0;

/** Throws Needs on a machine that cannot run one. */
export function needWorker(): void {
  needRoot('a kubelet runs containers');
  if (!existsSync('/sys/fs/cgroup/memory/cgroup.procs'))
    throw new Needs('needs cgroup v1 for a kubelet: boot with systemd.unified_cgroup_hierarchy=0');
}

export async function startWorker(workspace: Workspace): Promise<Worker> {
  const all = hierarchies();
  const group = `holdfast-worker-${process.pid}-${count++}`;
  const groups = new Map(all.map(({ name, ours }) => [name, createGroup(ours, group)]));
  const folders = [...groups.values()].join(' ');
  const joining = [
    'sh',
    '-ec',
    `for one in ${folders}; do echo $$ >$one/cgroup.procs; done; exec "$@"`,
    'sh',
  ];
  const unshare = 'unshare --pid --fork --kill-child --mount-proc --net --ipc --uts --cgroup'.split(' ');
  // The outer shell stays in our groups, so that it can remove the worker's even after a crash of this process.
  const removal = `"$@"; for try in 1 2 3 4 5; do find ${folders} -depth -type d -delete 2>/dev/null; [ -z "$(ls -d ${folders} 2>/dev/null)" ] && break; sleep 1; done`;
  const init = ['sh', '-ec', initScript(workspace.folder, all)];
  const shell = spawn('sh', ['-c', removal, 'sh', ...joining, ...unshare, ...init], { detached: true });
  const [ended, complaint] = [once(shell, 'exit'), text(shell.stderr)];
  workspace.after(async () => {
    shell.stdin.end();
    await ended;
  });
  await Promise.race([once(shell.stdout, 'data'), ended]);
  const [pid] = childrenOf(shell.pid ?? 0).flatMap(childrenOf);
  if (pid === undefined) throw new Needs(`needs namespaces for a kubelet: ${await complaint}`);

  const enter = ['nsenter', `--target=${pid}`, '--net'];
  const link = (address: string) => `address add ${address}/30 dev link0\nlink set link0 up`;
  must('ip', ['link', 'add', 'link0', 'type', 'veth', 'peer', 'name', 'link0', 'netns', `${pid}`]);
  must('ip', ['-batch', '-'], `${link(GATEWAY)}\nroute add default via ${ADDRESS} src ${OUTSIDE.address}\n`);
  const inside = `link set lo up\n${link(ADDRESS)}\nroute add default via ${GATEWAY}\n`;
  must('nsenter', [...enter.slice(1), 'ip', '-batch', '-'], inside);
  return {
    address: ADDRESS,
    enter: [...joining, ...enter],
    enterAll: [...joining, ...enter, '--pid', '--mount', '--ipc', '--uts', '--cgroup'],
    processesOf: (containerId) =>
      globSync(`${groups.get('pids')}/kubepods/**/${containerId}`).flatMap(membersOf),
  };
}

function membersOf(group: string): readonly number[] {
  try {
    return readFileSync(join(group, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean).map(Number);
  } catch (error) {
    // The group goes with its container.
    if (!/ENOENT|ENODEV/.test(String(error))) throw error;
    return [];
  }
}

function hierarchies(): readonly Hierarchy[] {
  const lines = readFileSync('/proc/self/cgroup', 'utf8').matchAll(/^\d+:([^:]*):(.*)$/gm);
  return [...lines]
    .map(([, controllers = '', path = '']) => {
      const name = controllers.replace('name=', '') || 'unified';
      const options = controllers.startsWith('name=') ? `none,${controllers}` : controllers;
      const mount = controllers === '' ? '-t cgroup2' : `-t cgroup -o ${options}`;
      return { name, mount, ours: join('/sys/fs/cgroup', name, path) };
    })
    .filter(({ ours }) => existsSync(ours));
}

function createGroup(parent: string, name: string): string {
  const group = join(parent, name);
  mkdirSync(group);
  // A new cpuset is empty, and admits no process.
  for (const file of globSync('cpuset.{cpus,mems}', { cwd: group }))
    writeFileSync(join(group, file), readFileSync(join(parent, file)));
  if (existsSync(join(group, 'cpu.shares'))) writeFileSync(join(group, 'cpu.shares'), `${CPU_SHARES}`);
  return group;
}

/** Process 1. It lasts until its input ends, and meanwhile collects the processes that lose their parent. */
function initScript(folder: string, all: readonly Hierarchy[]): string {
  return [
    `hostname ${WORKER_NAME}`,
    'mount -n -t tmpfs run /run',
    ...['lib', 'log'].map((own) => `mkdir ${folder}/${own}; mount --bind ${folder}/${own} /var/${own}`),
    'mount -t sysfs -o ro sysfs /sys',
    'mount -t tmpfs cgroup /sys/fs/cgroup',
    ...all.map(({ name, mount }) => `mount --mkdir ${mount} cgroup /sys/fs/cgroup/${name}`),
    'echo 1 >/proc/sys/net/ipv4/ip_forward',
    'mount --bind /proc/sys/net /proc/sys/net',
    'mount --rbind /proc/sys /proc/sys',
    'mount -o remount,bind,ro /proc/sys',
    ...Object.entries(KERNEL_SETTINGS).map(
      ([name, value], at) =>
        `echo ${value} >/run/sysctl${at}; mount --bind /run/sysctl${at} /proc/sys/${name}`,
    ),
    // The kubelet shares the volumes of pods with their containers. `unshare` has cut the ties to the machine's mounts.
    'mount --make-rshared /',
    'echo ready',
    'cat',
    'exit',
  ].join('\n');
}
