/**
 * Starts and watches the process of a plugin. Its guard is a helper shell that kills it if the server dies.
 *
 * Invariants
 *   -    The verified descriptor is executed, so a file that takes over its name does not run.
 *   -    It inherits no descriptor of the server, and only the variables that `plugin_environment` names.
 *   -    Its process group and its folder end with it, with its guard, and with the server.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, symlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import type { Signal } from '@holdfast/core/base/env';
import type { PluginLaunch } from '@holdfast/core/base/plugins';
import { Fault } from '@holdfast/core/base/refusal';
import { closeAllOnExec, FIRST_DESCRIPTOR } from '../process/close-on-exec.ts';
import { type Guard, killGroup, startGuard } from '../process/guard.ts';
import { privateSocketFolder, TOUCH_MS, touchSockets } from '../process/socket-folder.ts';
import { RUNS_DESCRIPTORS, type VerifiedBinary } from './binaries.ts';
import type { HostDeps } from './on-demand.ts';

/** A process that has left the group may keep the output open. */
const DRAIN_MS_MAX = 200;

export type Variables = Readonly<Record<string, string | undefined>>;

export type Child = {
  readonly folder: string;
  /** Older SDKs put their socket here. */
  readonly tmpdir: string;
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** How it ended, once its output is read and its folder is gone. */
  readonly exited: Promise<string>;
};

/** Starts the process, which is killed when `until` is aborted. The `protocol` variables override the registered ones. */
export async function startChild(
  deps: HostDeps,
  launch: PluginLaunch,
  protocol: Variables,
  until: Signal,
): Promise<Child> {
  // Node's own error would quote the value.
  if ([...launch.args, ...launch.env].some((text) => text.includes('\0')))
    throw new Fault('its args or env contain a NUL character');
  const binary = await deps.binaries.open(launch);
  let guard: Guard | undefined;
  try {
    const folder = await privateSocketFolder(deps.tmpdir, 'plugin-', 'a plugin');
    guard = startGuard(folder);
    const program = await programOf(binary, folder);
    const env = {
      TMPDIR: folder,
      ...variablesOf(launch.env),
      ...deps.variables,
      ...protocol,
      PLUGIN_UNIX_SOCKET_DIR: folder,
    };
    if (until.aborted) throw until.reason;
    binary.requireUnchanged();
    closeAllOnExec();
    const child = spawn(program, launch.args, {
      argv0: binary.path,
      env,
      detached: true,
      // An interpreter reads its script from the descriptor.
      stdio: ['ignore', 'pipe', 'pipe', ...(binary.isScript ? [binary.file.fd] : [])],
    });
    guard.watch(child.pid);
    const { pid, stdout, stderr } = child;
    if (pid === undefined || !stdout || !stderr) {
      const [{ code }] = await once(child, 'error');
      throw new Fault(
        `"${launch.command}" cannot be executed (${code}); check that it is built for this platform`,
      );
    }
    const exited = watch(child, guard, folder, until);
    // From here on the kernel refuses writes to a running binary.
    binary.requireUnchanged();
    return { folder, tmpdir: env.TMPDIR, stdout, stderr, exited };
  } catch (error) {
    await guard?.close();
    throw error;
  } finally {
    // Not awaited: Node discards the output of a child that exits before anybody listens.
    binary.file.close().catch(() => undefined);
  }
}

/**
 * Returns the path to execute: a symbolic link to the verified descriptor. The link gives the process its name in `ps`, which
 * would otherwise be a number.
 */
async function programOf({ file, path, isScript }: VerifiedBinary, folder: string): Promise<string> {
  if (!RUNS_DESCRIPTORS) return path;
  const link = join(folder, basename(path));
  await symlink(`/proc/self/fd/${isScript ? FIRST_DESCRIPTOR : file.fd}`, link);
  // A wrapper script finds the files beside it by `$0`, which is this link.
  for (const name of isScript ? await readdir(dirname(path)).catch(() => []) : [])
    if (name !== basename(path)) await symlink(join(dirname(path), name), join(folder, name));
  return link;
}

async function watch(child: ChildProcess, guard: Guard, folder: string, until: Signal): Promise<string> {
  let leader = child.pid;
  const kill = () => killGroup(leader);
  until.addEventListener('abort', kill);
  void guard.ended.then(kill);
  const touching = setInterval(() => touchSockets(folder, new Date()).catch(() => undefined), TOUCH_MS);
  const pipes = [child.stdout, child.stderr].map((pipe) => pipe?.on('error', kill));
  const closed = once(child, 'close');
  const [code, signal] = await once(child, 'exit');
  kill();
  leader = undefined;
  guard.watch(undefined);
  until.removeEventListener('abort', kill);
  clearInterval(touching);
  const draining = setTimeout(() => pipes.map((pipe) => pipe?.destroy()), DRAIN_MS_MAX);
  await Promise.allSettled([closed, guard.close()]);
  clearTimeout(draining);
  return signal === null ? `exit status ${code}` : `signal ${signal}`;
}

function variablesOf(entries: readonly string[]): Variables {
  return Object.fromEntries(
    entries.flatMap((entry) => {
      const at = entry.indexOf('=');
      return at > 0 ? [[entry.slice(0, at), entry.slice(at + 1)]] : [];
    }),
  );
}
