/**
 * Answers the HTTP probes by which etcd checks the health and clock of another member. etcd opens a connection for one every four
 * seconds, and a TLS connection to that node for each would cost an idle node more than anything else. Raft does not use the
 * result. etcd only warns of a clock drift, so an occasional real response has to show that there is none.
 */
import type { Clock } from '@holdfast/core/base/env';

const PROBE = Buffer.from('GET /raft/probing ');
/** How long one real response is reused, ms. */
export const RESPONSE_VALID_MS = 300_000;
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

  /** Returns a local response, or undefined if the probe has to reach the member. */
  localResponse(): string | undefined {
    if (this.#clock.monotonic() >= this.#validUntil) return undefined;
    const body = JSON.stringify({ OK: true, Now: new Date(this.#clock.now()) });
    return `HTTP/1.0 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  }

  /** Records the member's own response. */
  recordResponse(response: Buffer): void {
    const [, time = ''] = /"OK":true,"Now":"([^"]+)"/.exec(response.toString('latin1')) ?? [];
    if (Math.abs(Date.parse(time) - this.#clock.now()) <= DRIFT_MS_MAX)
      this.#validUntil = this.#clock.monotonic() + RESPONSE_VALID_MS;
  }
}
