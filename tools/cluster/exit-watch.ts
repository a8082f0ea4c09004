/** Fails this process when a server exits without being told to, even if no assertion notices it. */
import type { ChildProcess } from 'node:child_process';
import { failProcess } from '../fail-process.ts';

/** A server logs this for an uncaught exception, in its main thread or in a request worker. */
const CRASH = /internal error; the server is stopping|a request worker exited and will be replaced.*Error\b/;
const LOG_LENGTH_MAX = 2000;

/** `or-abort` also excuses a crash of native code: LevelDB may abort on a table that is damaged while it is open. */
export type MayExit = boolean | 'or-abort';

export class ExitWatch {
  readonly #child: ChildProcess;
  readonly #sent = new Set<NodeJS.Signals>();

  /** `mayExit` is asked at the exit. It never excuses an uncaught exception. */
  constructor(child: ChildProcess, name: string, readLog: () => string, mayExit = (): MayExit => false) {
    this.#child = child;
    child.once('exit', (code, signal) => {
      const log = readLog();
      const isAbort = signal === 'SIGABRT' || signal === 'SIGSEGV';
      const isExcused = isAbort ? mayExit() === 'or-abort' : mayExit() !== false;
      if (!CRASH.test(log) && (isExcused || this.#wasRequested(signal))) return;
      const how = signal ?? `exit code ${code}`;
      failProcess(`UNEXPECTED EXIT: ${name} ended with ${how}\n${log.slice(-LOG_LENGTH_MAX)}`);
    });
  }

  /** Sends a signal, and accepts the exit that it asks for. Returns false if the server has already exited. */
  kill(signal: NodeJS.Signals): boolean {
    this.#sent.add(signal);
    return this.#child.kill(signal);
  }

  /** A server that has an exit code after SIGKILL had exited before the signal arrived. */
  #wasRequested(signal: NodeJS.Signals | null): boolean {
    if (signal === null) return this.#sent.has('SIGTERM') || this.#sent.has('SIGINT');
    return ['SIGKILL', 'SIGTERM', 'SIGINT'].includes(signal) && this.#sent.has(signal);
  }
}
