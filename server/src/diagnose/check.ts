/** The results of `operator diagnose`: a tree of checks, in which each has the worst status of itself and its children. */
import { IN_DIAGNOSE, worstOf } from '@holdfast/api/severity';
import { messageOf } from '@holdfast/api/values';
import type { Log } from '@holdfast/core/base/env';
import { orAborted } from '@holdfast/core/base/scope';
import { ConfigError } from '../config/findings.ts';

type State = keyof typeof IN_DIAGNOSE;
export type Status = (typeof IN_DIAGNOSE)[State];

export type CheckResult = {
  readonly time: string;
  readonly name: string;
  readonly status: Status;
  readonly message: string;
  readonly warnings: readonly string[];
  readonly tookMs: number;
  readonly children: readonly CheckResult[];
};

export type CheckOptions = {
  isSkipped(name: string): boolean;
  began(name: string): void;
};

/** The deadline of a check. It is longer than those of the clients that a check uses, whose errors are more informative. */
const CHECK_MS_MAX = 120_000;

/** One running check. It collects messages, warnings and child checks. */
export class Check {
  readonly #name: string;
  readonly #options: CheckOptions;
  readonly #began = new Date();
  readonly #messages: string[] = [];
  readonly #warnings = new Set<string>();
  readonly #children: Check[] = [];
  #own: Exclude<State, 'warn'> = 'go';
  #ended: number | undefined;

  /** A log for the server's own code. Its warnings become warnings of this check. */
  readonly log: Log = this.logAs((text) => text);

  constructor(name: string, options: CheckOptions) {
    this.#name = name;
    this.#options = options;
  }

  /** Returns a log whose warnings and errors become warnings of this check, after `worded` has rewritten their text. */
  logAs(worded: (text: string) => string): Log {
    const log: Log = {
      named: () => log,
      write: (level, message, fields = {}) => {
        if (level === 'warn' || level === 'error')
          this.warn(worded([message, ...Object.values(fields)].join(': ')));
      },
    };
    return log;
  }

  note(message: string): undefined {
    if (!this.#messages.includes(message)) this.#messages.push(message);
  }

  warn(message: string): undefined {
    this.#warnings.add(message);
  }

  fail(message: string): undefined {
    this.#own = 'stop';
    this.note(message);
  }

  skip(reason: string): undefined {
    this.#own = 'skipped';
    this.note(reason);
  }

  /** Runs a child check. Returns undefined if it was skipped, or failed by throwing. */
  async child<T>(name: string, work: (check: Check) => T | Promise<T>): Promise<T | undefined> {
    const check = new Check(name, this.#options);
    this.#children.push(check);
    const deadline = AbortSignal.timeout(CHECK_MS_MAX);
    try {
      if (this.#options.isSkipped(name)) return check.skip('skipped as requested');
      this.#options.began(name);
      return await orAborted(Promise.resolve(work(check)), deadline);
    } catch (error) {
      if (deadline.aborted) return check.fail(`no result within ${CHECK_MS_MAX / 1000} s`);
      return check.fail(error instanceof ConfigError ? error.problems.join('\n') : messageOf(error));
    } finally {
      check.#ended = Date.now();
    }
  }

  /** The worst of its own state, its warnings and its children. */
  get state(): State {
    const warnings = this.#warnings.size > 0 ? [{ state: 'warn' } as const] : [];
    const worst = worstOf<State>([{ state: this.#own }, ...warnings, ...this.#children]);
    return worst === 'go' ? this.#own : worst;
  }

  result(): CheckResult {
    return {
      time: this.#began.toISOString(),
      name: this.#name,
      status: IN_DIAGNOSE[this.state],
      message: this.#messages.join('\n'),
      warnings: [...this.#warnings],
      tookMs: (this.#ended ?? Date.now()) - this.#began.getTime(),
      children: this.#children.map((child) => child.result()),
    };
  }
}
