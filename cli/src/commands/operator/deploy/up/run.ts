/** One run of `operator deploy up`: its options, its saved state, and its retry loop. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Description } from '@holdfast/server/deploy/description';
import type { BaseCall } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { durationText } from '../../../../flags/duration.ts';
import { isTemporary, Pending, reasonOf, type Send } from './requests.ts';
import { type State, writeState } from './state.ts';

export type UpOptions = {
  readonly call: Pick<BaseCall, 'host' | 'terminal' | 'program'>;
  readonly description: Description;
  readonly folder: string;
  readonly send: Send;
  readonly pgpKeys: readonly string[];
  /** Who gets the on-call token. By default the first administrator. */
  readonly onCallHolder?: string | undefined;
  readonly isDryRun: boolean;
  readonly rebuilds?: boolean;
  /** Both choose what a rebuild restores. `time` is RFC 3339, or '' for the latest backup. */
  readonly time?: string | undefined;
  readonly lineage?: string;
  readonly isNonInteractive?: boolean;
  readonly timeoutMs: number;
};

const PAUSE_MS_MIN = 40;
const PAUSE_MS_MAX = 1000;
/** A wait longer than this prints what it is waiting for. */
const SILENT_MS_MAX = 10_000;

export class Run {
  readonly options: UpOptions;
  readonly state: State;
  /** The address of each site's active node, until a request fails. */
  readonly active = new Map<string, string>();
  /** Aborted by the first step that fails, which ends the waits of the others. */
  readonly failed = new AbortController();

  /** In a rebuild: the key shares of the existing data. */
  keyShares: readonly string[] | undefined;
  /** The tokens to use in a rebuild whose primary already holds data. */
  tokens: { readonly primary: string; readonly onCall: string } | undefined;

  constructor(options: UpOptions, state: State) {
    this.options = options;
    this.state = state;
  }

  save(): void {
    writeState(this.options.folder, this.state);
  }

  pathOf(name: string): string {
    return join(this.options.folder, name);
  }

  /** Repeats `attempt` while its failures are temporary. */
  async until<T>(attempt: () => Promise<T>, msMax = this.options.timeoutMs): Promise<T> {
    const started = performance.now();
    let reportAtMs = SILENT_MS_MAX;
    for (;;) {
      this.failed.signal.throwIfAborted();
      try {
        return await attempt();
      } catch (error) {
        if (!isTemporary(error)) throw error;
        if (!(error instanceof Pending)) this.active.clear();
        const waitedMs = performance.now() - started;
        if (waitedMs >= msMax)
          throw new Failure(2, `Timed out after ${durationText(msMax)}: ${error.message}`);
        if (waitedMs >= reportAtMs) {
          this.options.call.terminal.output(`  wait  ${reasonOf(error)}`);
          reportAtMs = 2 * waitedMs;
        }
        await sleep(Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN + waitedMs / 25));
      }
    }
  }
}
