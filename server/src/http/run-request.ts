/**
 * Routes an API request: it runs on this node if this node can serve it, and otherwise on the active node. Core's
 * `handler.elsewhere` returns where to send it, or undefined for this node. It is told whether this node has `declined` the
 * request (its response was `misdirected`), and whether an attempt to forward it was `refused`.
 */
import type { IncomingMessage } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { ACTIVE_NODE_WAIT_MS_MAX } from '@holdfast/core/base/limits';
import { Refusal } from '@holdfast/core/base/refusal';
import type {
  ForwardTarget,
  HttpResult,
  RequestHandler,
  RequestHead,
} from '@holdfast/core/requests/kernel/answer';
import type { Forwarder, Outgoing } from './forward.ts';
import { CLOSE_HEADER } from './forward-protocol.ts';

/** Another node's response, whose body has not been read yet. */
export type Relayed = {
  readonly relayed: IncomingMessage;
  /** The client must reconnect, so that a load balancer can route it elsewhere. */
  readonly isLast?: boolean;
  /** The active node that responds, and whether this node would still send the request there. Absent for another cluster. */
  readonly from?: { readonly address: string; readonly isCurrent: Outgoing['isCurrent'] };
};

/** The pause between attempts, ms. */
const PAUSE_MS = 50;
const UNREACHABLE = 'this node cannot reach the active node, and the request did not run: try again';

/**
 * Runs or forwards a request. `here` serves it on this node, and `outgoing` prepares it for forwarding. Both may be called again,
 * because a request moves on to the next active node as long as it is certain that it did not run. Throws Refusal.
 */
export async function runRequest(options: {
  readonly handler: RequestHandler;
  readonly forwarder: Forwarder;
  readonly head: Pick<RequestHead, 'method' | 'path' | 'noForwarding' | 'node'>;
  /** Path and query as received. Undefined when the client must not be redirected. */
  readonly url: string | undefined;
  /** The listener has `redact_addresses`, so its clients may be unable to reach a node by its own address. */
  readonly hidesAddresses: boolean;
  readonly here: () => Promise<HttpResult>;
  readonly outgoing: (isCurrent: Outgoing['isCurrent']) => Promise<Outgoing>;
}): Promise<HttpResult | Relayed> {
  const { handler, forwarder, head } = options;
  const searchMsMax = ACTIVE_NODE_WAIT_MS_MAX * forwarder.multiplier;
  let until = performance.now() + searchMsMax;
  let refused = false;
  let declined = false;
  const unforwarded = (apiAddress: string): HttpResult => {
    if (options.hidesAddresses) throw new Refusal(503, UNREACHABLE);
    return redirect(apiAddress, options.url);
  };
  for (;;) {
    const destination = await handler.elsewhere?.({ ...head, refused, declined });
    if (destination === undefined) {
      const answer = await options.here();
      if (answer.misdirected === undefined) return answer;
      if (!declined) {
        declined = true;
        // Restart the deadline. A standby node may have spent it waiting for its storage, and the search for the active node
        // begins only now.
        until = performance.now() + searchMsMax;
        continue;
      }
      if (performance.now() > until) return answer;
    } else {
      if (destination.kind === 'redirect') return redirect(destination.apiAddress, options.url);
      if (destination.to.clusterAddress === '' || forwarder.isCutOff(destination)) {
        if (!refused) {
          refused = true;
          continue;
        }
        return unforwarded(destination.to.apiAddress);
      }
      const isCurrent = async () =>
        isSame(await handler.elsewhere?.({ ...head, declined: true, sentTo: destination }), destination);
      const relayed = await forwarder.send(destination, await options.outgoing(isCurrent));
      const from = { address: destination.to.clusterAddress, isCurrent };
      if (relayed !== undefined)
        return {
          relayed,
          from,
          isLast: relayed.headers.connection === 'close' || CLOSE_HEADER in relayed.headers,
        };
      refused = true;
      if (head.node === undefined && performance.now() > until) return unforwarded(destination.to.apiAddress);
    }
    await pause(PAUSE_MS);
  }
}

function isSame(now: ForwardTarget | undefined, before: ForwardTarget): boolean {
  return (
    now?.kind === 'forward' && before.kind === 'forward' && now.to.clusterAddress === before.to.clusterAddress
  );
}

/**
 * Builds a redirect to the same URL at `apiAddress`, with status 307, which keeps the method and body. Throws Refusal 503 if no
 * redirect is possible.
 */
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
