/** Reads sys/health of the nodes of the replication set, for a client that reaches only this one. */

import { type NodeHealth, nodeHealthOf } from '@holdfast/api/node-health';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { text } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { withDeadline } from '../../../base/scope.ts';
import { SingleFlight } from '../../../base/single-flight.ts';
import type { OperationsDeps } from '../deps.ts';

const RESPONSE_MS_MAX = 2000;

export class NodeProbe {
  readonly #env: Env;
  readonly #outside: OperationsDeps['outside'];
  /** Callers share a request, so each node gets one at a time. */
  readonly #requests = new SingleFlight<NodeHealth>();

  constructor(env: Env, outside: OperationsDeps['outside']) {
    this.#env = env;
    this.#outside = outside;
  }

  health(address: string): Promise<NodeHealth> {
    return this.#requests.share(address, () => this.#read(address));
  }

  /** As in the locator, TLS is not verified: the request carries no secret, and no text of the response is passed on. */
  async #read(address: string): Promise<NodeHealth> {
    const outside = this.#outside;
    if (outside === undefined) return nodeHealthOf(address);
    try {
      const url = `${withoutTrailingSlashes(address)}/v1/sys/health?faults=true`;
      const { status, body } = await withDeadline(this.#env.timers, RESPONSE_MS_MAX, 'timed out', (signal) =>
        outside.http({ method: 'GET', url, unverified: true }, signal),
      );
      return nodeHealthOf(address, status, text(body));
    } catch {
      return nodeHealthOf(address);
    }
  }
}
