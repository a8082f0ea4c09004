/**
 * Determines whether a person or a script runs a command that has a terminal (docs/decisions/0148-confirmations.md). A script
 * inherits the terminal of the person who started it, so the streams do not tell. Job control does: a shell gives a typed command
 * its own process group, and a script does not.
 */
import { spawnSync } from 'node:child_process';
import { fstatSync, readFileSync } from 'node:fs';
import type { Caller } from '../host.ts';
import { hasWaitingInput } from './keyboard.ts';

export type Process = {
  readonly parent: number;
  readonly group: number;
  /** The process group that may read its terminal. Not positive without a terminal. */
  readonly foreground: number;
  readonly command: string;
};

/** Programs that only pass on the command line which they were given. */
const WRAPPER = /^(?:\S*\/)?(?:sudo|doas|time|npm exec|(?:ba|da|a|k|z)?sh -l?c) /;
const WRAPPERS_MAX = 8;
/** A shell that was given no script file. */
const SHELL = /^\S*sh(?: --(?:init-file|rcfile) \S+| -\S+)* ?$/;
const EXPECT = /^(?:\S*\/)?(?:expect|tclsh)[\d.]* /;
/** The major device number of /dev/pts on Linux (devices.txt in the kernel's admin guide). */
const PTS_MAJOR = 136;
const PS_MS_MAX = 2000;

export async function currentCaller(): Promise<Caller> {
  const caller = callerOf(process.pid);
  if (caller === 'script') return caller;
  // In a shell, waiting input without a newline comes from a person who types ahead, so only whole lines count.
  return (await hasWaitingInput({ isPartial: caller === 'unknown' })) ? 'script' : caller;
}

/**
 * Whether a window shows the terminal, and not a program such as expect. A pseudo-terminal gets its size from a window, so it has
 * none under `ssh -tt` with redirected input. A serial console has no size either, so only a pseudo-terminal is tested for it.
 */
export function hasScreen(): boolean {
  const isPseudo = ((fstatSync(0).rdev >> 8) & 0xfff) === PTS_MAJOR;
  return !(isPseudo && process.stderr.columns === 0) && !isUnderExpect(process.pid);
}

export function isUnderExpect(pid: number, find: (pid: number) => Process | undefined = processOf): boolean {
  let ancestor = find(pid);
  for (let depth = 0; ancestor !== undefined && depth <= WRAPPERS_MAX; depth += 1) {
    if (EXPECT.test(ancestor.command)) return true;
    ancestor = find(ancestor.parent);
  }
  return false;
}

/**
 * Classifies the caller of the process `pid` by its ancestors' process groups. Unknown if the terminal was created for this
 * command, as by `ssh -t` or `docker -t`: the caller is on its other side.
 */
export function callerOf(pid: number, find: (pid: number) => Process | undefined = processOf): Caller {
  let child = find(pid);
  for (let depth = 0; child !== undefined && depth <= WRAPPERS_MAX; depth += 1) {
    // A background job that reads the terminal is stopped.
    if (child.group !== child.foreground) return 'script';
    const parent = find(child.parent);
    if (parent === undefined) break;
    if (!WRAPPER.test(parent.command)) {
      if (parent.group === child.group) return 'script';
      return parent.foreground === child.group && SHELL.test(parent.command) ? 'person' : 'unknown';
    }
    // sudo may put a terminal of its own in between, and a monitor process that is not in the foreground there.
    child = parent.foreground === child.group ? { ...parent, foreground: parent.group } : parent;
  }
  return 'unknown';
}

/** Reads a process's details. Undefined if it has ended, is hidden from us, or lies outside the container. */
function processOf(pid: number): Process | undefined {
  if (process.platform !== 'linux') return processByPs(pid);
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // proc_pid_stat(5): the name is in parentheses, and may contain anything.
    const [, parent = 0, group = 0, , , foreground = 0] = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .map(Number);
    return {
      parent,
      group,
      foreground,
      command: readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' '),
    };
  } catch {
    return undefined;
  }
}

function processByPs(pid: number): Process | undefined {
  const columns = ['ppid', 'pgid', 'tpgid', 'command'].flatMap((name) => ['-o', `${name}=`]);
  const { status, stdout } = spawnSync('/bin/ps', [...columns, '-p', String(pid)], {
    encoding: 'utf8',
    timeout: PS_MS_MAX,
  });
  if (status !== 0) return undefined;
  const [parent, group, foreground, ...words] = stdout.trim().split(/\s+/);
  return {
    parent: Number(parent),
    group: Number(group),
    foreground: Number(foreground),
    command: words.join(' '),
  };
}
