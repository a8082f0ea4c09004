/**
 * The HTTP front end, which turns a request into a response. The cheapest check comes first, so that a flood costs little. A
 * response may come from this node, or be `relayed` from the active node. A request worker thread may instead decline a request,
 * and hand it over to the main thread. If another node has forwarded the request, `ingress.believed` says whether that node
 * trusted its X-Forwarded-For; otherwise it is undefined. A response's body may be a stream: `archive` for a snapshot,
 * `subscription` for events, or `feed` for lines such as the log.
 */

import { anonymous, Charge, type Charges } from '@holdfast/core/base/charge';
import type { Entropy, Log, Metrics } from '@holdfast/core/base/env';
import { FORWARDED_BODIES_MAX } from '@holdfast/core/base/limits';
import type { Pace } from '@holdfast/core/base/pace';
import { badRequest, notFound, Refusal } from '@holdfast/core/base/refusal';
import { OverShare, type Owner } from '@holdfast/core/base/shares';
import type { HttpResult, RequestHandler } from '@holdfast/core/requests/kernel/answer';
import { errorResult, internalError } from '@holdfast/core/requests/kernel/response/respond';
import type { Archive } from '@holdfast/core/storage/archive/archive';
import { packSnapshot } from '../snapshot/pack.ts';
import { hasSnapshotBody } from '../snapshot/upload.ts';
import {
  type ApiCall,
  type ApiCalls,
  type Client,
  createApiCalls,
  type Declined,
  hasSmallBody,
  relayedBytes,
} from './api-call.ts';
import { BodyAborted } from './body.ts';
import type { Budget } from './budget.ts';
import { decideCors } from './cors.ts';
import { measuredForwarder, statusCounter } from './edge-metrics.ts';
import { FRAMES_HEADER } from './events/frames.ts';
import { handshakeRefusal } from './events/handshake.ts';
import { EventStreams } from './events/streams.ts';
import { createForwarder, relay } from './forward.ts';
import { CLOSE_HEADER, type Ingress, type ListenerRules } from './forward-protocol.ts';
import { clientAddress } from './forwarded-for.ts';
import type { HttpSocket } from './list-method.ts';
import { type HttpRequest, type HttpResponse, headBytes } from './messages.ts';
import { readTarget } from './path.ts';
import { API_PREFIX } from './read-request.ts';
import { reserveFor } from './reserve.ts';
import type { Relayed } from './run-request.ts';
import { awaitStart, type Start } from './starting.ts';
import { type Ui, uiDisabled } from './ui.ts';
import {
  type ResponseContext,
  refusalResult,
  unsentBytes,
  writeFeedResponse,
  writeFileResponse,
  writeResponse,
  writeStreamHead,
} from './write-response.ts';

export type FrontDeps = Start & {
  readonly entropy: Entropy;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Creates the Pace with which one request's long work yields to others. */
  pace(): Pace;
  /** Undefined while the server starts. API requests then wait for `started`, and get 503 if that takes long. */
  handler(): RequestHandler | undefined;
  /** The node is starting, sealed or fenced. Absent on a request worker, which serves nothing then. */
  readonly isOutOfService?: () => boolean;
  /** undefined when the web interface is off. */
  readonly ui: Ui | undefined;
  /** The headers that identify this node in each response, as configured. Names are in lower case. */
  nodeHeaders(): Readonly<Record<string, string>>;
  /** The request timeout for listeners without a limit of their own, ms. */
  readonly requestMsMax: number;
  /** Whether a standby node forwards requests to the active node. If false, it redirects the client. */
  readonly forwards?: boolean;
  /** `performance_multiplier`. */
  readonly multiplier?: number;
  /** The folder in which a snapshot waits for its client. Defaults to the system's temporary folder. */
  readonly scratchFolder?: string;
  readonly requestsInFlight: Budget;
  /** This thread's budgets for the memory and the steps of requests. */
  readonly charges: Charges;
  /** The owner of a valid token. Absent on a request worker, which hands over a body that anonymous callers have no room for. */
  readonly ownerOf?: (token: string, address: string) => Promise<Owner | undefined>;
  /** Event subscriptions on this node's listeners. Absent on a request worker, which hands them over. */
  readonly subscribersMax?: number;
  readonly forwardedBodiesMax?: number;
  /** Present on a request worker. */
  readonly worker?: {
    /** Whether the worker attempts this request. If not, it goes to the main thread before its body is read. `path` is canonical. */
    tries(request: HttpRequest, path: string): boolean;
    handOver(
      request: HttpRequest,
      response: HttpResponse,
      ingress: Ingress,
      body: Uint8Array | undefined,
    ): void;
  };
};

export type Front = {
  /** Serves one request. Never throws or rejects. */
  serve(request: HttpRequest, response: HttpResponse, rules: ListenerRules, ingress: Ingress): void;
  readonly charges: Charges;
  /** From now on every response closes its connection. */
  closeConnections(): void;
  /** The number of requests in flight on all threads. */
  inFlight(): number;
};

const METRICS = `${API_PREFIX}sys/metrics`;

/** Creates the front end. It applies the in-flight limit, CORS and the listener's rules, and then serves the web UI or the API. */
export function createFront(deps: FrontDeps): Front {
  const { requestsInFlight, charges } = deps;
  const api = createApiCalls({
    isStarting: () => deps.handler() === undefined,
    entropy: deps.entropy,
    pace: deps.pace,
    requestMsMax: deps.requestMsMax,
    ownerOf: deps.ownerOf,
    forwarder: measuredForwarder(createForwarder(deps.log, deps.multiplier), deps.metrics),
    toSuccessor: createForwarder(deps.log),
    toNode: createForwarder(deps.log, deps.multiplier),
    forwards: deps.forwards ?? true,
    isOnWorker: deps.worker !== undefined,
  });
  const countStatus = statusCounter(deps.metrics, deps.isOutOfService);
  let closing = false;
  /** Streamed responses that never end by themselves. */
  const endlessResponses = new Set<HttpResponse>();
  /** Responses to forwarded requests whose bodies are streamed, oldest first. No connection pool bounds those. */
  const forwardedBodies = new Set<HttpResponse>();
  const awaitForwardedBody = (request: HttpRequest, response: HttpResponse): void => {
    const [oldest] = forwardedBodies;
    if (oldest !== undefined && forwardedBodies.size >= (deps.forwardedBodiesMax ?? FORWARDED_BODIES_MAX)) {
      forwardedBodies.delete(oldest);
      oldest.destroy();
    }
    forwardedBodies.add(response);
    const forget = () => forwardedBodies.delete(response);
    request.once('end', forget);
    response.once('close', forget);
  };
  const streams = new EventStreams(deps.log, deps.metrics);
  const capacityRefusal = (ingress: Ingress): HttpResult | undefined => {
    if (closing) return refusalResult(new Refusal(503, 'the server is shutting down'));
    if (deps.subscribersMax && streams.hasCapacity(ingress, deps.subscribersMax)) return undefined;
    return refusalResult(new Refusal(503, 'too many event subscribers on this node'));
  };

  const sendFile = async (
    response: HttpResponse,
    answer: HttpResult,
    archive: Archive,
    context: ResponseContext,
  ): Promise<void> => {
    const state = whileAwaited(archive.state, response);
    const file = await packSnapshot({ ...archive, state }, deps.scratchFolder);
    try {
      countStatus(answer.status);
      if (!response.destroyed) await writeFileResponse(response, answer, file, context);
    } finally {
      await file.discard();
    }
  };

  const serve: Front['serve'] = (request, response, rules, ingress) => {
    const extra: Record<string, string> = { ...deps.nodeHeaders() };
    const mistake = hostHeaderError(request);
    const charge = new Charge(charges, ingress.client.address);
    (request.socket as HttpSocket).charge = charge;
    const releaseInFlight = (): void => {
      requestsInFlight.give(1);
      charge.release();
    };
    const releaseInFlightEarly = (): void => {
      if (response.destroyed) return;
      response.off('close', releaseInFlight);
      releaseInFlight();
    };
    const handOver = ({ declined: { body, handedOver } }: Declined): void => {
      deps.worker?.handOver(request, response, { ...ingress, handedOver }, body);
      // The main thread counts it from here on.
      releaseInFlightEarly();
    };
    const send = (answer: HttpResult | Relayed | Declined): Promise<void> | void => {
      if ('declined' in answer) return handOver(answer);
      const subscribes =
        'relayed' in answer ? FRAMES_HEADER in answer.relayed.headers : answer.subscription !== undefined;
      if (subscribes) {
        // The node that serves a relayed subscription has checked its origin.
        const isOriginAllowed = 'relayed' in answer || 'access-control-allow-origin' in extra;
        const refusal = handshakeRefusal(request, ingress, isOriginAllowed) ?? capacityRefusal(ingress);
        if (refusal !== undefined) return send(refusal);
        releaseInFlightEarly();
      }
      charge.settle('relayed' in answer ? relayedBytes(answer.relayed) : unsentBytes(answer));
      // A snapshot can still fail, and is counted once it is packed.
      if ('relayed' in answer) countStatus(answer.relayed.statusCode ?? 502);
      else if (answer.archive === undefined) countStatus(answer.status, request.url);
      if (response.destroyed) return;
      // Close after an unread body, whose rest would be parsed as the next request. A standby node's connection stays open until
      // this node is no longer active.
      const close = (closing && ingress.believed === undefined) || mistake !== undefined || !request.complete;
      if ('relayed' in answer) {
        if (subscribes) streams.watchRelay(answer, response, ingress);
        return relay(answer.relayed, response, rules.responseHeaders, close || answer.isLast === true);
      }
      const context = { secure: ingress.secure, close, custom: rules.responseHeaders, extra };
      if (answer.archive !== undefined) return sendFile(response, answer, answer.archive, context);
      if (answer.subscription !== undefined) {
        writeStreamHead(
          response,
          { ...answer, headers: { ...answer.headers, [FRAMES_HEADER]: '1' } },
          context,
        );
        return streams.serve(answer.subscription, response, ingress);
      }
      if (answer.feed !== undefined) {
        endlessResponses.add(response);
        response.once('close', () => endlessResponses.delete(response));
        return writeFeedResponse(response, answer, answer.feed, context);
      }
      return writeResponse(response, ingress.believed === undefined ? answer : forOtherNode(answer), context);
    };
    const failed = (error: unknown): void => {
      if (response.headersSent) {
        deps.log.write('warn', 'a client did not receive its complete response', { error: String(error) });
        response.destroy();
        return;
      }
      const answer = failureResponse(error, request, deps);
      if (answer !== undefined) send(answer);
    };
    // Never shed a request that a worker has begun: it may be in the audit log already, and then needs a response entry.
    if (ingress.handedOver !== undefined) requestsInFlight.add(1);
    else if (!requestsInFlight.take(1) && !requestsInFlight.take(1, reserveFor(request, rules.chroot))) {
      extra['retry-after'] = '1';
      deps.metrics.increment('vault.core.requests_shed');
      send(refusalResult(new Refusal(503, 'too many requests in flight, try again')));
      return;
    }
    charge.hold();
    response.on('close', releaseInFlight);
    charge.raise('head', headBytes(request));
    if (ingress.believed !== undefined && !hasSmallBody(request) && !hasSnapshotBody(request))
      awaitForwardedBody(request, response);
    if (mistake !== undefined) {
      send(refusalResult(badRequest(mistake)));
      return;
    }
    // The work goes on if its client disconnects.
    charge.hold();
    respondTo({ request, response, ingress, rules, extra, charge }, deps, api)
      .then(
        (answer) => {
          charge.release();
          return send(answer);
        },
        (error: unknown) => {
          charge.release();
          throw error;
        },
      )
      .catch(failed)
      .catch((error: unknown) => {
        deps.log.write('error', 'could not send a response', { error: errorText(error) });
        response.destroy();
      });
  };
  return {
    serve,
    charges,
    closeConnections: () => {
      closing = true;
      // End the endless streams, which would otherwise continue for as long as their clients listen.
      for (const response of endlessResponses) response.end();
    },
    inFlight: () => requestsInFlight.held(),
  };
}

type Exchange = Pick<ApiCall, 'request' | 'response' | 'rules' | 'ingress' | 'charge'> & {
  /** Headers that the front end adds to the response. */
  readonly extra: Record<string, string>;
};

async function respondTo(exchange: Exchange, deps: FrontDeps, api: ApiCalls): ReturnType<ApiCalls> {
  const { request, response, ingress, rules, extra, charge } = exchange;
  const headers = request.headersDistinct;
  // A probe of the server as a whole (RFC 9110, 9.3.7). Go responds in the same way.
  if (request.method === 'OPTIONS' && request.url === '*') {
    return { status: 200, headers: {}, body: new Uint8Array(0) };
  }
  // Rewrite the request itself, because another thread or node may serve it.
  if (rules.metricsPath !== undefined && request.url?.split('?', 1)[0] === rules.metricsPath)
    request.url = METRICS + request.url.slice(rules.metricsPath.length);
  const target = readTarget(request.url ?? '/');
  // 307 keeps method and body, so that a write arrives as one.
  if (target.moved !== undefined) return movedTo(target.moved);
  if (deps.worker !== undefined && (ingress.webSocket || !deps.worker.tries(request, target.path)))
    return { declined: {} };
  const client = clientOf(exchange);
  if (!target.path.startsWith(API_PREFIX)) {
    if (rules.metrics === 'alone') throw notFound();
    if (deps.ui === undefined) throw uiDisabled(target.path);
    const file = await deps.ui.answer(target.path, request.method ?? 'GET', request.headers);
    charge.identify(anonymous('responses', client.address));
    charge.raise('response', unsentBytes(file));
    return file;
  }
  const namespace = request.headers['x-vault-namespace'];
  if (typeof namespace === 'string') extra['x-vault-namespace'] = namespace;
  const handler = deps.handler();
  if (handler === undefined) {
    const late = await awaitStart(deps, target);
    return deps.handler() === undefined ? late : respondTo(exchange, deps, api);
  }
  if (headers['origin'] !== undefined) await handler.refreshHeaders?.();
  const cors = decideCors(
    handler.cors?.(),
    request.method ?? '',
    headers['origin']?.[0],
    headers['access-control-request-method']?.[0],
  );
  Object.assign(extra, cors.headers);
  if (cors.kind === 'answer') return { status: cors.status, headers: {}, body: new Uint8Array(0) };
  if (rules.requireRequestHeader && headers['x-vault-request']?.[0] !== 'true') {
    throw new Refusal(412, "missing 'X-Vault-Request' header");
  }
  const ofMetrics = target.path === METRICS;
  if (rules.metrics === (ofMetrics ? 'hidden' : 'alone')) throw notFound();
  if (target.path === API_PREFIX) throw notFound();
  return await api({ request, response, ingress, rules, target, handler, client, charge });
}

/** Stops a snapshot when its client disconnects. A client that times out and retries would otherwise have several written at once. */
async function* whileAwaited(state: Archive['state'], response: HttpResponse): Archive['state'] {
  for await (const piece of state) {
    if (response.destroyed) throw new BodyAborted('client closed the connection');
    yield piece;
  }
}

function clientOf({ request, ingress, rules }: Exchange): Client {
  if (ingress.believed !== undefined) return { ...ingress.client, forwarded: ingress.believed };
  const chain = request.headersDistinct['x-forwarded-for'];
  return { port: ingress.client.port, ...clientAddress(rules.forwardedFor, ingress.client.address, chain) };
}

function forOtherNode(answer: HttpResult): HttpResult {
  if (answer.headers['connection'] !== 'close') return answer;
  const { connection: _, ...headers } = answer.headers;
  return { ...answer, headers: { ...headers, [CLOSE_HEADER]: '1' } };
}

function movedTo(location: string): HttpResult {
  return { status: 307, headers: { location, 'content-type': 'text/plain' }, body: new Uint8Array(0) };
}

/**
 * Checks the Host header, of which HTTP/1.1 requires exactly one (RFC 9112, 3.2). The messages are Go's, and as in Go the
 * connection is closed.
 */
function hostHeaderError({ httpVersion, headersDistinct }: HttpRequest): string | undefined {
  const { host } = headersDistinct;
  if (host === undefined) return httpVersion === '1.1' ? 'missing required Host header' : undefined;
  return host.length > 1 ? 'too many Host headers' : undefined;
}

function failureResponse(
  error: unknown,
  request: HttpRequest,
  { log, metrics }: FrontDeps,
): HttpResult | undefined {
  if (error instanceof BodyAborted) {
    request.socket.destroy();
    return undefined;
  }
  if (error instanceof OverShare) {
    // The request was not routed yet.
    metrics.increment('holdfast.share.refused', 1, {
      resource: error.resource,
      namespace: '',
      mount_point: '',
    });
    return errorResult(error);
  }
  if (error instanceof Refusal) return refusalResult(error);
  log.write('error', 'could not handle a request', { method: request.method ?? '', error: errorText(error) });
  return refusalResult(internalError(error));
}

function errorText(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
