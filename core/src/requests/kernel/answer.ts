/** The door between the network edge and the kernel: one request in, one finished HTTP answer out. */

import type { Bytes } from '../../base/bytes.ts';
import type { Subscription } from '../../model/events/event.ts';
import type { NodeInfo } from '../../model/ha/nodes.ts';
import type { Feed, HandedOver, Request } from '../../model/logical/request.ts';
import type { SuccessorPort } from '../../replication/dr/forwarding.ts';
import type { TlsMaterial } from '../../replication/link/network.ts';
import type { Archive } from '../../storage/archive/archive.ts';

/** Whole and final: the edge adds only transport headers (length, date, strict transport security). */
export type HttpAnswer = {
  readonly status: number;
  /** Names in any case. Without `content-type` a body is sent as application/json. */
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
  /** The request did nothing here, because it needs the active node: the edge sends it there. */
  readonly misdirected?: true;
  /** The request did nothing here, because this cluster has handed over: the edge sends it there. */
  readonly successor?: SuccessorPort;
};

/** What sys/config/cors holds (Vault's rules of cross-origin requests). */
export type CorsRules = {
  readonly enabled: boolean;
  /** `["*"]` allows every origin. */
  readonly allowedOrigins: readonly string[];
  readonly allowedHeaders: readonly string[];
};

/** Where a request is to go that this node does not answer itself. */
export type Elsewhere =
  | {
      /** To the cluster port of the active node, as it is. */
      readonly kind: 'forward';
      readonly to: Pick<NodeInfo, 'apiAddress' | 'clusterAddress'>;
      readonly material: TlsMaterial;
    }
  /** The client is sent there (307). */
  | { readonly kind: 'redirect'; readonly apiAddress: string };

export type RequestHead = {
  readonly method: string;
  readonly path: string;
  readonly noForwarding: boolean;
  /** The place that was named last did not take the request. */
  readonly refused?: boolean;
  /** This node has answered `misdirected`, so a performance standby does not try the request again. */
  readonly declined?: boolean;
  /** It was forwarded there, and waits for its answer. */
  readonly sentTo?: Extract<Elsewhere, { kind: 'forward' }>;
};

export interface RequestHandler {
  /** Never rejects for a client's mistake: refusals are answers too. */
  handle(request: Request): Promise<HttpAnswer>;
  /**
   * Where a request is to go that this node does not answer itself; undefined when it does. Waits a bounded time while no
   * node is active, then rejects with a Refusal.
   */
  readonly elsewhere?: ((head: RequestHead) => Promise<Elsewhere | undefined>) | undefined;
  /**
   * What this node shows on its cluster port to standbys that send it requests; undefined while it is not the active node
   * and takes none. Asked for each of their connections and requests. Absent where a cluster is one node.
   */
  forwardedBy?(): TlsMaterial | undefined;
  /** What the active node tells a performance standby (`cluster/election/commit-version.ts`). Asked for each of its questions. */
  commitVersion?(): string | undefined;
  /** Whether the cluster that owns `certificate` may send the requests of its clients here. Asked for each request. */
  isPredecessor?(certificate: Bytes): Promise<boolean>;
  /** On a performance standby: brings `cors` and `uiHeaders` up to date, if it can. */
  refreshHeaders?(): Promise<void>;
  /** undefined while sealed or never configured: then there are no CORS headers. */
  cors?(): CorsRules | undefined;
  /** Headers that operators set for the web interface, by lower-case name; undefined while sealed. */
  uiHeaders?(): Readonly<Record<string, string>> | undefined;
}
