/** Another project's server as a process of a test. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { until } from './node.ts';
import type { Cleanup } from './workspace.ts';

/** The end of the output that an error shows. */
const SHOWN_CHARACTERS_MAX = 20_000;

export class Daemon {
  readonly #command: readonly string[];
  readonly #options: Pick<SpawnOptions, 'env' | 'cwd'>;
  #child: ChildProcess | undefined;
  #output = '';

  /** By default its environment has only `PATH`. */
  constructor(t: Cleanup, command: readonly string[], options: Pick<SpawnOptions, 'env' | 'cwd'> = {}) {
    this.#options = { env: { PATH: process.env['PATH'] }, ...options };
    this.#command = command;
    t.after(() => this.kill());
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Both streams. */
  get output(): string {
    return this.#output;
  }

  /** Null while it runs, and after a signal. */
  get exitCode(): number | null {
    return this.#child?.exitCode ?? null;
  }

  /** Throws with the output when the process ends before it is ready. */
  async start(isReady = async (): Promise<unknown> => true): Promise<this> {
    const [program = '', ...args] = this.#command;
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], ...this.#options });
    this.#child = child;
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => {
        this.#output += chunk;
      });
    }
    const shown = () => this.#output.slice(-SHOWN_CHARACTERS_MAX);
    await until(
      () => `${this.#command.join(' ')} is ready:\n${shown()}`,
      async () => {
        if (child.exitCode !== null || child.signalCode !== null)
          throw new Error(`${program} has stopped:\n${shown()}`);
        return isReady().then(Boolean, () => false);
      },
    );
    return this;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (child?.kill('SIGKILL')) await once(child, 'exit');
    // Its own children may keep the streams open.
    for (const stream of child?.stdio ?? []) stream?.destroy();
  }
}
