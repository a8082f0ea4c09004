/**
 * Runs etcd as a child process, one at a time.
 *
 * Invariants
 *   -    etcd ends with this process, however that ends: a helper shell (the guard) kills it when its pipe from this process closes.
 *   -    Both are in sessions of their own, so a Ctrl-C leaves etcd running until the server has handed over its leadership.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import type { Env, Signal, Timers } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { tryCloseAllOnExec } from '../../process/close-on-exec.ts';
import { type Guard, startGuard } from '../../process/guard.ts';
import { memoryBytes } from '../../process/memory-limit.ts';
import type { EtcdStatus } from '../../storage/etcd/api.ts';
import { dataFolder } from './directory.ts';
import { readLine } from './etcd-log.ts';
import { etcdEnvironment } from './find-etcd.ts';
import { SOCKETS } from './sockets.ts';

const PID_FILE = 'etcd.pid';
/** How long etcd may take to stop before it is killed. A kill loses nothing, and etcd would wait seconds for peers that are gone. */
const STOP_MS_MAX = 1000;
/** How often the same warning of etcd is logged, ms. */
const WARNING_EVERY_MS = 60_000;
const WARNINGS_MAX = 100;
const START_POLL_MS = 25;
/** The fraction of the node's memory near which etcd collects garbage more often. */
const HEAP_FRACTION = 0.6;
/**
 * etcd gets one thread per this many cores. A commit passes through a dozen goroutines in turn, and Go would wake a spare thread
 * for each of them.
 */
const CORES_PER_THREAD = 4;
/** How far the heap grows beyond the live data between two collections, in percent. */
const HEAP_GROWTH = 30;

export type Exit = {
  readonly how: string;
  /** The first fatal error that it logged. */
  readonly fatal: string | undefined;
};

export type Run = {
  readonly exited: Promise<Exit>;
  /** Stops etcd. `kill` cuts the wait for a clean exit short. */
  stop(kill?: Promise<void>): Promise<void>;
};

export class EtcdRunner {
  readonly #env: Pick<Env, 'log' | 'clock'>;
  readonly #folder: string;
  readonly #sockets: string;
  readonly #guard: Guard;
  readonly #warned = new Map<string, number>();

  /** Takes ownership of the folder `sockets`. */
  constructor(env: Pick<Env, 'log' | 'clock'>, folder: string, sockets: string) {
    this.#env = env;
    this.#folder = folder;
    this.#sockets = sockets;
    // If the guard fails, the next start ends a leftover etcd.
    this.#guard = startGuard(sockets);
  }

  start(program: string, flags: readonly string[]): Run {
    // etcd 3.4 does not replace the sockets that a crash has left.
    for (const name of Object.values(SOCKETS)) rmSync(join(this.#sockets, name), { force: true });
    tryCloseAllOnExec();
    const child = spawn(program, flags, {
      cwd: this.#sockets,
      detached: true,
      env: { ...etcdEnvironment(), ...goSettings() },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.#guard.watch(child.pid);
    child.once('exit', () => this.#guard.watch(undefined));
    const exited = this.#watch(child, child.stderr);
    return {
      exited,
      async stop(kill) {
        child.kill('SIGTERM');
        const timer = setTimeout(() => child.kill('SIGKILL'), STOP_MS_MAX);
        void kill?.then(() => child.kill('SIGKILL'));
        await exited;
        clearTimeout(timer);
      },
    };
  }

  async close(): Promise<void> {
    await this.#guard.close();
  }

  async #watch(child: ChildProcess, stderr: NodeJS.ReadableStream): Promise<Exit> {
    let fatal: string | undefined;
    createInterface({ input: stderr }).on('line', (text) => {
      const line = readLine(text);
      if (line.fatal) fatal ??= line.message;
      const isRepeated = line.level === 'warn' && this.#wasWarned(line.message);
      this.#env.log.write(isRepeated ? 'debug' : line.level, `etcd: ${line.message}`);
    });
    const ended = once(child, 'close').then(
      ([code, signal]) => (signal === null ? `exit status ${code}` : `signal ${signal}`),
      (error: Error) => error.message,
    );
    const file = join(this.#folder, PID_FILE);
    // A full disk must not keep etcd from starting.
    await writeFile(file, `${child.pid} ${process.pid}\n`, { mode: 0o600 }).catch(() => undefined);
    const how = await ended;
    await rm(file, { force: true }).catch(() => undefined);
    return { how, fatal };
  }

  #wasWarned(message: string): boolean {
    const now = this.#env.clock.monotonic();
    if (now - (this.#warned.get(message) ?? Number.NEGATIVE_INFINITY) < WARNING_EVERY_MS) return true;
    if (this.#warned.size >= WARNINGS_MAX) this.#warned.clear();
    this.#warned.set(message, now);
    return false;
  }
}

export function isLeader(status: EtcdStatus | undefined): status is EtcdStatus {
  return status !== undefined && status.leader === status.header?.memberId;
}

/** Waits for an etcd that is its cluster's only voter, and returns its member ID. Rejects with Fault if it exits first. */
export async function untilLeading(
  run: Run,
  status: () => Promise<EtcdStatus | undefined>,
  timers: Timers,
  signal?: Signal,
): Promise<string> {
  for (;;) {
    const now = await status();
    if (isLeader(now)) return now.leader;
    const exit = await Promise.race([run.exited, timers.sleep(START_POLL_MS, signal)]);
    if (exit !== undefined) throw new Fault(`etcd did not start: ${exit.fatal ?? exit.how}`);
  }
}

/** Kills an etcd that outlived both its server and its guard. Rejects with Fault if its server still runs. */
export async function endLeftover(folder: string): Promise<void> {
  const read = (path: string) => readFile(path, 'utf8').catch(() => '');
  const [, pid, server] = /^(\d+) (\d+)$/m.exec(await read(join(folder, PID_FILE))) ?? [];
  if (pid === undefined) return;
  // The process ID may have been reused.
  const flags = (await read(`/proc/${pid}/cmdline`)).split('\0');
  if (!flags.includes(`--data-dir=${resolve(dataFolder(folder))}`)) return;
  if (/^PPid:\s*(\d+)$/m.exec(await read(`/proc/${pid}/status`))?.[1] === server) {
    throw new Fault(`${folder} is in use by another server (process ${server})`);
  }
  try {
    process.kill(Number(pid), 'SIGKILL');
  } catch {
    // It has just ended by itself.
  }
}

/** The Go runtime settings for etcd. Go does not know the memory limit of a container. */
function goSettings(): Record<string, string> {
  return {
    GOMEMLIMIT: String(Math.floor(HEAP_FRACTION * memoryBytes())),
    GOGC: String(HEAP_GROWTH),
    GOMAXPROCS: String(Math.ceil(availableParallelism() / CORES_PER_THREAD)),
  };
}
