/** The receiver of every cluster's hook. It fails some calls, before or after it has taken their event. */
import { HOOK_EVENT_TYPES, type HookEvent } from '@holdfast/api/hooks';
import type { Signal } from '@holdfast/core/base/env';
import type { HookEdge, HookOutcome } from '@holdfast/core/replication/operations/hooks/edge';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

export type HookCall = { readonly site: string; readonly event: HookEvent; readonly isTaken: boolean };

const FAILURE_CHANCE = 0.2;
const CALL_MS_MAX = 300;

export class HookReceiver {
  isDown = false;
  readonly #random: Random;
  readonly #called: (call: HookCall) => void;

  constructor(random: Random, called: (call: HookCall) => void) {
    this.#random = random;
    this.#called = called;
  }

  seenFrom(site: string, process: Process): HookEdge {
    let failed = '';
    const run = (event: HookEvent, signal: Signal) =>
      new Promise<HookOutcome>((resolve) => {
        // Only an outage fails an event twice in a row, so that its delivery is bounded.
        const fails = this.isDown || (failed !== event.id && this.#random.chance(FAILURE_CHANCE));
        if (fails) failed = event.id;
        this.#called({ site, event, isTaken: !fails || this.#random.chance(0.3) });
        signal.addEventListener('abort', () => resolve({ error: 'cancelled', output: '' }), { once: true });
        process.after(this.#random.between(1, CALL_MS_MAX), () =>
          resolve({ error: fails ? 'HTTP 503' : null, output: '' }),
        );
      });
    return { hooks: [{ name: 'balancer', type: 'http', events: HOOK_EVENT_TYPES, run }] };
  }
}
