/** Where a request of the API runs: on this node when it is the one that answers it, else on the active one. */
import type { IncomingMessage } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { ACTIVE_NODE_WAIT_MS_MAX } from '@holdfast/core/base/limits';
import { Refusal } from '@holdfast/core/base/refusal';
import type { ForwardTarget, HttpResult, RequestHandler } from '@holdfast/core/requests/kernel/answer';
import type { Forwarder, Outgoing } from './forward.ts';
import { CLOSE_HEADER } from './forward-protocol.ts';

/** The answer of another node, whose body is still to come. */
export type Relayed = {
  readonly relayed: IncomingMessage;
  /** The client is to connect anew, so that a load balancer can lead it elsewhere. */
  readonly isLast?: boolean;
  /** The active node that answers, and whether this node would still send the request there. Absent for another cluster. */
  readonly from?: { readonly address: string; readonly isCurrent: Outgoing['isCurrent'] };
};

/** Between two tries, ms. */
const PAUSE_MS = 50;
const UNREACHABLE = 'this node cannot reach the active node, and the request did not run: try again';

/**
 * `here` answers on this node, `outgoing` makes the request ready to be sent. Both may be called again, because a request goes
 * on to the next active node as long as it is certain that it did not run. Throws Refusal.
 */
export async function runRequest(options: {
  readonly handler: RequestHandler;
  readonly forwarder: Forwarder;
  readonly head: { readonly method: string; readonly path: string; readonly noForwarding: boolean };
  /** Path and query as they came. Undefined when the client must not be redirected. */
  readonly url: string | undefined;
  /** The listener has `redact_addresses`, so its clients may be unable to reach a node by its own address. */
  readonly hidesAddresses: boolean;
  readonly here: () => Promise<HttpResult>;
  readonly outgoing: (isCurrent: Outgoing['isCurrent']) => Promise<Outgoing>;
}): Promise<HttpResult | Relayed> {
  const { handler, forwarder, head } = options;
  const lookMsMax = ACTIVE_NODE_WAIT_MS_MAX * forwarder.multiplier;
  let until = performance.now() + lookMsMax;
  let refused = false;
  let declined = false;
  const unforwarded = (apiAddress: string): HttpResult => {
    if (options.hidesAddresses) throw new Refusal(503, UNREACHABLE);
    return redirect(apiAddress, options.url);
  };
  for (;;) {
    const place = await handler.elsewhere?.({ ...head, refused, declined });
    if (place === undefined) {
      const answer = await options.here();
      if (answer.misdirected === undefined) return answer;
      if (!declined) {
        declined = true;
        // A standby node may have waited for its storage all this time, and the search begins only now.
        until = performance.now() + lookMsMax;
        continue;
      }
      if (performance.now() > until) return answer;
    } else {
      if (place.kind === 'redirect') return redirect(place.apiAddress, options.url);
      if (place.to.clusterAddress === '' || forwarder.isCutOff(place)) {
        if (!refused) {
          refused = true;
          continue;
        }
        return unforwarded(place.to.apiAddress);
      }
      const isCurrent = async () =>
        isSame(await handler.elsewhere?.({ ...head, declined: true, sentTo: place }), place);
      const relayed = await forwarder.send(place, await options.outgoing(isCurrent));
      const from = { address: place.to.clusterAddress, isCurrent };
      if (relayed !== undefined)
        return {
          relayed,
          from,
          isLast: relayed.headers.connection === 'close' || CLOSE_HEADER in relayed.headers,
        };
      refused = true;
      if (performance.now() > until) return unforwarded(place.to.apiAddress);
    }
    await pause(PAUSE_MS);
  }
}

function isSame(now: ForwardTarget | undefined, before: ForwardTarget): boolean {
  return (
    now?.kind === 'forward' && before.kind === 'forward' && now.to.clusterAddress === before.to.clusterAddress
  );
}

/** 307 keeps method and body. */
export function redirect(apiAddress: string, url: string | undefined): HttpResult {
  if (url === undefined)
    throw new Refusal(
      503,
      'the request cannot be forwarded to the active node, and a listener with "chroot_namespace" never redirects',
    );
  if (apiAddress === '') throw new Refusal(503, 'the active node cannot be reached, and has no "api_addr"');
  const location = `${apiAddress.replace(/\/+$/, '')}${url}`;
  return { status: 307, headers: { location }, body: new Uint8Array(0) };
}
