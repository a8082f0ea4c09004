/** Another project's server as a process of a test. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Cleanup } from '../../tests/acceptance/site.ts';
import { until } from './node.ts';

const OUTPUT_CHARACTERS_MAX = 20_000;

export class Daemon {
  readonly #command: readonly string[];
  #child: ChildProcess | undefined;
  #output = '';

  constructor(t: Cleanup, command: readonly string[]) {
    this.#command = command;
    t.after(() => this.kill());
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** The end of both streams. */
  get output(): string {
    return this.#output;
  }

  /** Null while it runs, and after a signal. */
  get exitCode(): number | null {
    return this.#child?.exitCode ?? null;
  }

  /** Throws with the output when the process ends before it is ready. */
  async start(isReady: () => Promise<boolean>): Promise<void> {
    const [program = '', ...args] = this.#command;
    const child = spawn(program, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { PATH: process.env['PATH'] },
    });
    this.#child = child;
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => {
        this.#output = `${this.#output}${chunk}`.slice(-OUTPUT_CHARACTERS_MAX);
      });
    }
    await until(
      () => `${this.#command.join(' ')} is ready:\n${this.#output}`,
      async () => {
        if (child.exitCode !== null || child.signalCode !== null)
          throw new Error(`${program} has stopped:\n${this.#output}`);
        return isReady().catch(() => false);
      },
    );
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }
}
