/**
 * After a switchover, forwards a request that reached the former primary to its successor, the new primary. Core decides whether
 * to forward: its response then has `successor`, with the address.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { HOLD_MS_MAX } from '@holdfast/core/replication/dr/forwarding';
import type { HttpResult } from '@holdfast/core/requests/kernel/answer';
import type { ForwardDestination, Forwarder, Outgoing } from './forward.ts';
import { type Relayed, redirect } from './run-request.ts';

/** The pause between attempts, ms. */
const PAUSE_MS = 50;

/**
 * Forwards the request. `first` is this cluster's response, which names the successor. While it is certain that the request did
 * not run there, `inCluster` tries it in this cluster again, because after a failback the request runs here. Throws Refusal.
 */
export async function runAtSuccessor(
  first: HttpResult,
  options: {
    readonly forwarder: Forwarder;
    readonly noForwarding: boolean;
    /** Path and query as received. Undefined when the client must not be redirected. */
    readonly url: string | undefined;
    /** The longest wait for the successor's response, ms. */
    readonly msMax: number;
    readonly inCluster: () => Promise<HttpResult | Relayed>;
    readonly outgoing: (isCurrent: Outgoing['isCurrent']) => Promise<Outgoing>;
  },
): Promise<HttpResult | Relayed> {
  const until = performance.now() + HOLD_MS_MAX;
  let answer: HttpResult | Relayed = first;
  while (!('relayed' in answer) && answer.successor !== undefined && performance.now() < until) {
    const { apiAddress, address, material, pin } = answer.successor;
    if (options.noForwarding) return redirect(apiAddress, options.url);
    const destination: ForwardDestination = {
      kind: 'forward',
      to: { apiAddress, clusterAddress: `https://${address}` },
      material,
      pin,
    };
    // A cluster that switches over again still completes the requests that it has begun.
    const late = performance.now() + options.msMax;
    const relayed = await options.forwarder.send(
      destination,
      await options.outgoing(async () => performance.now() < late),
    );
    if (relayed !== undefined) return { relayed, isLast: true };
    await pause(PAUSE_MS);
    answer = await options.inCluster();
  }
  return answer;
}
