/**
 * The interface between the HTTP server (the edge) and the request-processing core (the kernel), which takes one request and
 * returns one finished HTTP response.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Subscription } from '../../model/events/event.ts';
import type { NodeInfo } from '../../model/ha/nodes.ts';
import type { Feed, HandedOver, Request } from '../../model/logical/request.ts';
import type { SuccessorPort } from '../../replication/dr/forwarding.ts';
import type { TlsMaterial } from '../../replication/link/network.ts';
import type { Archive } from '../../storage/archive/archive.ts';

/** A complete HTTP response. The edge adds only transport headers (length, date, strict transport security). */
export type HttpResult = {
  readonly status: number;
  /** Header names may be in any letter case. Without `content-type` a body is sent as application/json. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Bytes;
  /** Packed into a file by the edge, and sent in place of `body`. */
  readonly archive?: Archive;
  /** Sent line by line in place of `body`, for as long as the client listens. */
  readonly feed?: Feed;
  /** The edge upgrades the connection to a WebSocket, and sends the events. */
  readonly subscription?: Subscription;
  /** A request worker has stored nothing for the request: the edge sends it to the main thread. */
  readonly handedOver?: HandedOver;
  /** The request had no effect here, because it needs the active node: the edge sends it there. */
  readonly misdirected?: true;
  /** The request had no effect here, because this cluster has switched over to a new primary: the edge sends it there. */
  readonly successor?: SuccessorPort;
};

/** The settings of sys/config/cors (Vault's rules for cross-origin requests). */
export type CorsRules = {
  readonly enabled: boolean;
  /** `["*"]` allows every origin. */
  readonly allowedOrigins: readonly string[];
  readonly allowedHeaders: readonly string[];
};

/** Where to send a request that this node does not serve itself. */
export type ForwardTarget =
  | {
      /** Forward the request unchanged to the cluster port of the active node. */
      readonly kind: 'forward';
      readonly to: Pick<NodeInfo, 'apiAddress' | 'clusterAddress'>;
      readonly material: TlsMaterial;
      /** The request is for the node `to` itself, whatever its role. */
      readonly isForNode?: true;
    }
  /** Redirect the client to the active node (307). */
  | { readonly kind: 'redirect'; readonly apiAddress: string };

/** What is known about a request before its body is read. */
export type RequestHead = {
  readonly method: string;
  readonly path: string;
  readonly noForwarding: boolean;
  /** The cluster address of the node whose report the doctor asks for. */
  readonly node?: string | undefined;
  /** The previous forward target did not accept the request. */
  readonly refused?: boolean;
  /** This node has already returned `misdirected`, so a performance standby does not try the request again. */
  readonly declined?: boolean;
  /** The target to which the request was forwarded, and whose response it is waiting for. */
  readonly sentTo?: Extract<ForwardTarget, { kind: 'forward' }>;
};

export interface RequestHandler {
  /** Serves a request. Never rejects for a client error: a Refusal becomes a response too. */
  handle(request: Request): Promise<HttpResult>;
  /**
   * Returns where to forward a request, or undefined if this node serves it. Waits a bounded time while no node is active, then
   * rejects with a Refusal.
   */
  readonly elsewhere?: ((head: RequestHead) => Promise<ForwardTarget | undefined>) | undefined;
  /**
   * The TLS identity that this node presents on its cluster port to standby nodes that forward requests. Undefined while it is
   * not the active node and accepts none. Called for each of their connections and requests. Absent on a single-node cluster.
   */
  forwardedBy?(): TlsMaterial | undefined;
  /** The same identity on any unsealed node, for requests that are meant for that node itself. */
  nodeMaterial?(): TlsMaterial | undefined;
  /**
   * The commit version that the active node reports to a performance standby node (`cluster/election/commit-version.ts`). Called
   * for each query.
   */
  commitVersion?(): string | undefined;
  /** Whether the cluster that owns `certificate` may send the requests of its clients here. Called for each request. */
  isPredecessor?(certificate: Bytes): Promise<boolean>;
  /** On a performance standby: brings `cors` and `uiHeaders` up to date, if it can. */
  refreshHeaders?(): Promise<void>;
  /** undefined while sealed or never configured: then there are no CORS headers. */
  cors?(): CorsRules | undefined;
  /** Headers that operators set for the web interface, by lower-case name; undefined while sealed. */
  uiHeaders?(): Readonly<Record<string, string>> | undefined;
}
