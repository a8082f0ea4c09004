/** strace around the processes of a server: how they are started, and what it wrote about the disk. */
import assert from 'node:assert/strict';
import { createReadStream, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import { type ClusterNode, type Launch, until } from '../../../tools/cluster/node.ts';
import { needPrograms } from '../../../tools/need.ts';
import { withoutCut } from './disk.ts';
import { readTrace, type Trace } from './trace.ts';

const TRACED =
  'open,openat,creat,write,pwrite64,fsync,fdatasync,rename,renameat,renameat2,unlink,unlinkat,ftruncate,fallocate,lseek,close,clone,clone3,?fork,?vfork';
/** Longest single write of the engine; strace cuts strings beyond it, which the reader reports. */
const STRING_BYTES_MAX = 4 * 1024 * 1024;
/** The threads of a child process may end after the server. */
const LAST_LINES_BYTES = 16_384;

/** The WAL has small segments on a disk of this size, so that a short run ends several. */
export const DISK_MIB = 512;

export class Tracer {
  /** Starts the server as the child, with strace beside it, so that signals reach the server itself. */
  readonly launch: Launch;
  readonly #output: string;
  readonly #folder: string;
  readonly #given: ReadonlyMap<string, Buffer>;
  readonly #runs: string[][] = [];

  /** `output` is a file that does not exist yet. What is in the storage `folder` now counts as durable. */
  constructor(output: string, folder: string) {
    needPrograms('strace');
    const length = String(STRING_BYTES_MAX);
    this.launch = {
      prefix: ['strace', '-D', '-f', '-ttt', '-xx', '-s', length, '-o', output, '-e', `trace=${TRACED}`],
    };
    this.#output = output;
    this.#folder = folder;
    this.#given = filesIn(folder);
  }

  /** Ends the traced process. It may be started again. */
  async stop(node: ClusterNode, signal: NodeJS.Signals): Promise<void> {
    const { pid } = node;
    await node.stop(signal);
    await this.ended(pid);
  }

  /** Waits until SIGSTOP has reached every thread of `pids`. Then no call is under way. */
  async stopped(pids: readonly number[]): Promise<void> {
    await until('the traced processes have stopped', async () => {
      const found = readFileSync(this.#output, 'latin1').matchAll(/^(\d+) +[\d.]+ --- stopped by SIGSTOP/gm);
      const threads = new Set(Array.from(found, ([, thread]) => thread));
      return pids.every((pid) => readdirSync(`/proc/${pid}/task`).every((thread) => threads.has(thread)));
    });
  }

  /** Takes the trace of a process that has ended. */
  async ended(pid: number | undefined): Promise<void> {
    const end = new RegExp(`^${pid} +\\d+\\.\\d+ \\+\\+\\+ (?:exited|killed)`, 'm');
    await until('strace has written all', async () => end.test(await lastBytes(this.#output)));
    const lines: string[] = [];
    for await (const line of createInterface({ input: createReadStream(this.#output, 'latin1') }))
      lines.push(line);
    rmSync(this.#output);
    this.#runs.push(lines);
  }

  /** Throws when the server has changed its files by a call that is not traced. */
  trace(): Trace {
    const trace = readTrace(this.#runs.splice(0), this.#folder, this.#given);
    const [traced, real] = [withoutCut(trace), filesIn(this.#folder)];
    const differing = [...new Set([...traced.keys(), ...real.keys()])].filter((path) => {
      const bytes = real.get(path);
      return bytes === undefined || traced.get(path)?.equals(bytes) !== true;
    });
    assert.deepEqual(differing, [], 'the trace does not lead to the files on the disk');
    return trace;
  }
}

export function filesIn(folder: string): ReadonlyMap<string, Buffer> {
  const entries = existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
  const paths = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  return new Map(paths.map((path) => [relative(folder, path), readFileSync(path)]));
}

async function lastBytes(path: string): Promise<string> {
  await using file = await open(path);
  const { size } = await file.stat();
  const buffer = Buffer.alloc(Math.min(size, LAST_LINES_BYTES));
  await file.read(buffer, 0, buffer.length, size - buffer.length);
  return buffer.toString('latin1');
}
