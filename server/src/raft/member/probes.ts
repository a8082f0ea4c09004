/**
 * Answers etcd's probes of another member. Every four seconds etcd opens a connection for one, and a tunnel for each would cost an
 * idle node more than anything else. Raft does not use the result. etcd only warns of a clock drift, so a real answer has to show
 * now and then that there is none.
 */
import type { Clock } from '@holdfast/core/base/env';

const PROBE = Buffer.from('GET /raft/probing ');
/** How long one real answer stands for the next, ms. */
export const ANSWER_VALID_MS = 300_000;
/** Half of the drift at which etcd warns, ms. */
const DRIFT_MS_MAX = 500;

export function isProbe(request: Buffer): boolean {
  return PROBE.equals(request.subarray(0, PROBE.length));
}

export class Probes {
  readonly #clock: Clock;
  #validUntil = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Undefined when the probe has to reach the member. */
  answer(): string | undefined {
    if (this.#clock.monotonic() >= this.#validUntil) return undefined;
    const body = JSON.stringify({ OK: true, Now: new Date(this.#clock.now()) });
    return `HTTP/1.0 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  }

  /** Takes the member's own answer. */
  note(response: Buffer): void {
    const [, time = ''] = /"OK":true,"Now":"([^"]+)"/.exec(response.toString('latin1')) ?? [];
    if (Math.abs(Date.parse(time) - this.#clock.now()) <= DRIFT_MS_MAX)
      this.#validUntil = this.#clock.monotonic() + ANSWER_VALID_MS;
  }
}
