/** A primary's requests for the stranded rows of one secondary, on one connection. Responses arrive in order. */
import type { Signal, Timers } from '../../../base/env.ts';
import { LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope } from '../../../base/scope.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { StrandedRequest } from './frames.ts';

export class StrandedRequests {
  readonly #send: (frame: StrandedRequest) => Promise<void>;
  readonly #timers: Timers;
  readonly #session: Signal;
  readonly #pending: ((rows: readonly Entry[]) => void)[] = [];

  constructor(send: (frame: StrandedRequest) => Promise<void>, timers: Timers, session: Signal) {
    this.#send = send;
    this.#timers = timers;
    this.#session = session;
  }

  /** Throws Fault when no response arrives in time, or the session ends. */
  async request(prefix: string, after: string): Promise<readonly Entry[]> {
    const response = new Promise<readonly Entry[]>((resolve) => this.#pending.push(resolve));
    await this.#send({ kind: 'stranded-request', prefix, after });
    const deadline = createScope(this.#session);
    const timeout = this.#timers.sleep(LINK_SILENCE_MS_MAX, deadline.signal).catch(() => undefined);
    const rows = await Promise.race([response, timeout]);
    await deadline.end();
    if (rows === undefined) throw new Fault('the secondary did not answer');
    return rows;
  }

  deliver(rows: readonly Entry[]): void {
    const resolve = this.#pending.shift();
    if (resolve === undefined) throw new MalformedFrame('unsolicited stranded-answer');
    resolve(rows);
  }
}
