/** `bin/holdfast server` as a real process, for tests of what signals and files do to it. */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ExitWatch } from '../../../tools/cluster/exit-watch.ts';
import { NEVER_MS } from '../../../tools/cluster/node.ts';

const PROGRAM = fileURLToPath(new URL('../../../bin/holdfast', import.meta.url));

/** A folder that serves as home and working folder of a server. */
export function serverHome(): Disposable & {
  readonly path: string;
  write(name: string, text: string): string;
} {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-server-'));
  return {
    path: folder,
    write(name, text) {
      const path = join(folder, name);
      writeFileSync(path, text);
      return path;
    },
    // A Raft member outlives its node by a moment.
    [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }),
  };
}

export class ServerProcess implements AsyncDisposable {
  readonly child: ChildProcess;
  readonly exited: Promise<number | null>;
  readonly #watch: ExitWatch;
  #output = '';
  #changed: (() => void)[] = [];
  #ended = false;

  constructor(home: string, args: readonly string[], environment: Readonly<Record<string, string>> = {}) {
    this.child = spawn(PROGRAM, ['server', ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { PATH: process.env['PATH'] ?? '', HOME: home, ...environment },
      cwd: home,
    });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.setEncoding('utf8').on('data', (chunk: string) => {
        this.#output += chunk;
        this.#wake();
      });
    }
    const isStarting = () => !this.#output.includes('server started');
    this.#watch = new ExitWatch(this.child, 'the server', () => this.#output, isStarting);
    this.exited = new Promise((resolve) => {
      this.child.once('close', (code) => {
        this.#ended = true;
        this.#wake();
        resolve(code);
      });
    });
  }

  /** Both streams so far. */
  get output(): string {
    return this.#output;
  }

  /** Waits until the output matches; throws with the output when the process ends before, or the wait runs out. */
  async says(pattern: RegExp): Promise<RegExpExecArray> {
    const limit = AbortSignal.timeout(NEVER_MS);
    limit.addEventListener('abort', () => this.#wake());
    for (;;) {
      const found = pattern.exec(this.#output);
      if (found !== null) return found;
      if (this.#ended) throw new Error(`ended without ${pattern}:\n${this.#output}`);
      if (limit.aborted) throw new Error(`gave up waiting for ${pattern}:\n${this.#output}`);
      await new Promise<void>((resolve) => this.#changed.push(resolve));
    }
  }

  signal(name: NodeJS.Signals): void {
    this.#watch.kill(name);
  }

  #wake(): void {
    const waiting = this.#changed;
    this.#changed = [];
    for (const resume of waiting) resume();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#ended) this.#watch.kill('SIGKILL');
    await this.exited;
  }
}
