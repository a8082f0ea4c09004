/**
 * Handles one API request, from reading its body to the response of this node or the active node. `ingress` says how the request
 * arrived. If another node has forwarded it, `ingress.believed` says whether that node trusted its X-Forwarded-For; otherwise it
 * is undefined. A "misdirected" request reached a node that cannot serve it, and did not run. The "successor" is the new primary
 * after a switchover, and its "predecessor" the former one.
 *
 * Requests that arrive in one event loop iteration are started together, as a batch called a cohort, which makes better use of
 * the processor's caches.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { NODE_HEADER } from '@holdfast/api/doctor/report';
import { concatInSteps, EMPTY } from '@holdfast/core/base/bytes';
import { anonymous, type Charge, COPIES } from '@holdfast/core/base/charge';
import type { Entropy } from '@holdfast/core/base/env';
import { FairQueue } from '@holdfast/core/base/fair-queue';
import { exactNumberText } from '@holdfast/core/base/json';
import { type Pace, runPaced, type Steps } from '@holdfast/core/base/pace';
import { Refusal } from '@holdfast/core/base/refusal';
import { OverShare, type Owner } from '@holdfast/core/base/shares';
import type { HandedOver, Request } from '@holdfast/core/model/logical/request';
import type { HttpResult, RequestHandler } from '@holdfast/core/requests/kernel/answer';
import type { RequestLimits } from '../config/listener-stanza.ts';
import { archiveFile } from '../snapshot/open.ts';
import { SNAPSHOT_PATHS, Upload } from '../snapshot/upload.ts';
import { BodyAborted, readBody, release } from './body.ts';
import { proxiedCertificates } from './certificate-header.ts';
import { COHORT_WORKER_WRITES_MAX, createCohorts } from './cohort.ts';
import type { Forwarder, Outgoing } from './forward.ts';
import {
  type Certificates,
  type Ingress,
  type ListenerRules,
  MISDIRECTED,
  NODE_PATH,
  ORIGIN_HEADER,
  writeOrigin,
} from './forward-protocol.ts';
import type { ClientAddress } from './forwarded-for.ts';
import type { HttpRequest, HttpResponse } from './messages.ts';
import type { RequestTarget } from './path.ts';
import type { Peer } from './proxy-header.ts';
import { API_PREFIX, type Incoming, readRequest, takesBody, tokenOf } from './read-request.ts';
import { runAtSuccessor } from './run-at-successor.ts';
import { type Relayed, runRequest } from './run-request.ts';
import { startingRefusal } from './starting.ts';

/** The sender of the request, as seen through trusted proxies. */
export type Client = Peer & ClientAddress;

export type ApiCall = {
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  readonly target: RequestTarget;
  readonly ingress: Ingress;
  readonly client: Client;
  readonly rules: ListenerRules;
  readonly handler: RequestHandler;
  readonly charge: Charge;
};

/**
 * The result for a request that a request worker passes to the main thread. `body` is absent if it has not been read yet.
 * `handedOver` is present if the worker has already begun the request, and has the request ID and the state with which the main
 * thread resumes it.
 */
export type Declined = {
  readonly declined: { readonly body?: Uint8Array; readonly handedOver?: HandedOver };
};

export type ApiCalls = (call: ApiCall) => Promise<HttpResult | Relayed | Declined>;

/** The restore endpoint, whose duration grows with the size of the backup. */
const RESTORE = '/v1/sys/replication/dr/backup/restore';
/** A body up to this size is read before it is forwarded, so that a slow client holds no connection to the active node. */
const BUFFERED_BYTES_MAX = 256 * 1024;
/** Requests with large headers or bodies that are parsed at a time. Each takes a time slice from every iteration of the event loop. */
const PARSING_MAX = 4;
/** The streams of a relayed response buffer about this much while its client does not read. */
const RELAY_BYTES_MAX = 256 * 1024;

/**
 * Returns the function that serves an API request: on this node, or by forwarding it to the active node or, after a switchover,
 * to the new primary.
 */
export function createApiCalls(deps: {
  readonly entropy: Entropy;
  isStarting(): boolean;
  readonly pace: () => Pace;
  /** The owner of a valid token. */
  readonly ownerOf?: ((token: string, address: string) => Promise<Owner | undefined>) | undefined;
  readonly forwarder: Forwarder;
  /** Forwards to the cluster that this one has switched over to. */
  readonly toSuccessor: Forwarder;
  /** Relays the doctor's requests, without disturbing the connections to the active node. */
  readonly toNode: Forwarder;
  readonly forwards: boolean;
  readonly isOnWorker: boolean;
  /** The request timeout for listeners without a limit of their own, ms. */
  readonly requestMsMax: number;
}): ApiCalls {
  const awaitCohortStart = createCohorts();
  const parsing = new FairQueue(PARSING_MAX);
  /** Looks up the token before the request takes a share. Core does that for a small request, when it authenticates. */
  const identify = async ({ request, client, charge }: ApiCall): Promise<void> => {
    if (charge.isIdentified) return;
    const token = tokenOf({ headers: request.headersDistinct });
    charge.identify(
      (token && (await deps.ownerOf?.(token, client.address))) || anonymous('bodies', client.address),
    );
    if (request.destroyed && !request.complete) throw new BodyAborted('client closed the connection');
  };
  /** A response to a write is relayed even beyond the share, because the write has run. */
  const chargeRelay = async (call: ApiCall, { relayed }: Relayed): Promise<void> => {
    const bytes = relayedBytes(relayed);
    if (takesBody(call.request.method ?? '') || !call.charge.isLarge(bytes)) return;
    await identify(call);
    call.charge.raise('response', bytes);
  };
  return async (call) => {
    const { request, response, target, rules, handler, charge } = call;
    const method = request.method ?? '';
    const certificates = certificatesOf(call);
    const pace = deps.pace();
    const isSnapshotTransfer = SNAPSHOT_PATHS.has(target.path);
    // The listener's write timeout would end a long restore. The upload has its own limit.
    if (isSnapshotTransfer || target.path === RESTORE) response.setTimeout(0);
    let bufferedBody: Uint8Array | undefined = takesBody(method) ? undefined : EMPTY;
    const body = async (): Promise<Uint8Array> => {
      if (bufferedBody !== undefined) return bufferedBody;
      if (charge.isLarge(COPIES * declaredLength(request))) await identify(call);
      bufferedBody = await readBody(request, rules.requestBytesMax, charge, pace);
      return bufferedBody;
    };
    const read = async (content: Uint8Array): Promise<Request> => {
      // A small body can have so many values that it needs a share.
      const next: Pace = () => (charge.isLarge() ? identify(call).then(pace) : pace());
      const parsed = await runPaced(parse(call, content, certificates, deps.entropy), next);
      if (charge.isLarge()) await identify(call);
      if (rules.requestLimits !== undefined) await runPaced(checkLimits(parsed, rules.requestLimits), pace);
      return parsed;
    };
    const readInTurn = (content: Uint8Array): Promise<Request> =>
      parsing.run(charge.owner, async () => {
        const parsed = await read(content);
        // Yield to the event loop first: core's handler starts its own time slice, which would add to the parser's last one.
        await yieldToEventLoop();
        return parsed;
      });
    const here = async (): Promise<HttpResult> => {
      const content = isSnapshotTransfer ? EMPTY : (bufferedBody ?? (await body()));
      await awaitCohortStart(deps.isOnWorker && content.length > 0 ? COHORT_WORKER_WRITES_MAX : undefined);
      const parsed = await (charge.isLarge() ? readInTurn(content) : read(content));
      // A self-initialization may have begun while the body arrived.
      if (deps.isStarting()) throw startingRefusal();
      if (isSnapshotTransfer) {
        using upload = new Upload(request);
        return await handler.handle({ ...parsed, upload: archiveFile(upload) });
      }
      if (target.path === RESTORE) return await handler.handle(parsed);
      const { handedOver } = call.ingress;
      const resumed = handedOver === undefined ? parsed : { ...parsed, id: handedOver.id, handedOver };
      return await handleWithDeadline(handler, resumed, rules.requestMsMax ?? deps.requestMsMax);
    };
    const outgoing = async (isCurrent: Outgoing['isCurrent']): Promise<Outgoing> => {
      const buffersBody = !isSnapshotTransfer && hasSmallBody(request);
      const ingress = {
        ...call.ingress,
        client: call.client,
        believed: call.client.forwarded,
        ...certificates,
      };
      const origin = writeOrigin({ method, ingress, rules });
      // Forward a copy of a large body. The other node may respond before it has received all of it, and this node then frees the
      // original.
      const sent = buffersBody
        ? await body()
        : bufferedBody && (await runPaced(concatInSteps([bufferedBody]), pace));
      return {
        request,
        response,
        origin,
        chroot: rules.chroot,
        body: sent,
        isCurrent,
        subscribes: ingress.webSocket,
      };
    };
    // Never redirect from a chroot listener. Another node's `api_addr` may be a listener without this chroot, where the same path
    // is another secret.
    const url = rules.chroot === undefined ? (request.url ?? '') : undefined;
    const wantsRedirect = (request.headers['x-vault-no-request-forwarding'] ?? '') !== '';
    const noForwarding = !deps.forwards || (wantsRedirect && url !== undefined);
    const inCluster = (): Promise<HttpResult | Relayed> => {
      if (handler.elsewhere === undefined) return here();
      if (call.ingress.believed !== undefined) return here().then(orMisdirected);
      const node = url === NODE_PATH && !noForwarding ? request.headersDistinct[NODE_HEADER]?.[0] : undefined;
      const head = { method, path: target.path.slice(API_PREFIX.length), noForwarding, node };
      const hidesAddresses = rules.redacted.includes('leader_address');
      const forwarder = node === undefined ? deps.forwarder : deps.toNode;
      return runRequest({ handler, forwarder, head, url, hidesAddresses, here, outgoing });
    };
    try {
      if (charge.isLarge()) await identify(call);
      const answer = await inCluster();
      if ('relayed' in answer) {
        await chargeRelay(call, answer);
        return answer;
      }
      if (answer.handedOver)
        return { declined: { body: bufferedBody ?? EMPTY, handedOver: answer.handedOver } };
      if (answer.successor === undefined) return answer;
      if (call.ingress.fromPredecessor) return { ...answer, status: MISDIRECTED };
      const msMax = rules.requestMsMax ?? deps.requestMsMax;
      return await runAtSuccessor(answer, {
        forwarder: deps.toSuccessor,
        noForwarding,
        url,
        msMax,
        inCluster,
        outgoing,
      });
    } catch (failure) {
      // Connections are not spread evenly over the workers, so only the main thread refuses for lack of a share.
      if (!deps.isOnWorker || !(failure instanceof OverShare)) throw failure;
      return { declined: bufferedBody === undefined ? {} : { body: bufferedBody } };
    } finally {
      if (bufferedBody !== undefined && bufferedBody.length > BUFFERED_BYTES_MAX)
        void runPaced(release(bufferedBody), pace);
    }
  };
}

/** Whether the headers declare no body, or one that is small enough to buffer. */
export function hasSmallBody(request: HttpRequest): boolean {
  return declaredLength(request) <= BUFFERED_BYTES_MAX;
}

/** A chunked body may have any length. */
function declaredLength({ headers }: HttpRequest): number {
  return headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : Infinity;
}

/** The memory that another node's response can take on this one. */
export function relayedBytes({ headers }: Relayed['relayed']): number {
  return Math.min(RELAY_BYTES_MAX, Number(headers['content-length'] ?? 0));
}

function orMisdirected(answer: HttpResult): HttpResult {
  return answer.misdirected ? { ...answer, status: MISDIRECTED } : answer;
}

/** Builds core's request from the call and its body. Throws Refusal. */
function parse(
  { request, target, ingress, client, rules, charge }: ApiCall,
  body: Uint8Array,
  { certificates, appended }: Certificates,
  entropy: Entropy,
): Steps<Request> {
  const received = without(request.headersDistinct, ORIGIN_HEADER);
  const headers = client.forwarded ? received : without(received, 'x-forwarded-for');
  return readRequest(
    {
      method: request.method ?? '',
      path: target.path,
      query: target.query,
      headers,
      body,
      charge,
      remoteAddress: client.address,
      remotePort: client.port,
      connectedMs: ingress.connectedMs ?? 0,
      clientCertificateSerial: ingress.certificateSerial,
      clientCertificates: certificates,
      appendedCertificates: appended,
      listener: {
        statusEndpointsDisabled: rules.statusEndpointsDisabled,
        unauthenticatedMetrics: rules.unauthenticatedMetrics,
        redacted: rules.redacted,
        ...(rules.chroot !== undefined && { chroot: rules.chroot }),
        ...(rules.requestMsMax !== undefined && { requestMsMax: rules.requestMsMax }),
      },
    },
    entropy,
  );
}

function without(headers: Incoming['headers'], name: string): Incoming['headers'] {
  return headers[name] === undefined ? headers : { ...headers, [name]: undefined };
}

/**
 * The client's certificates. Behind a proxy that forwards them, the proxy's own certificate is ignored. Throws Refusal 400 for an
 * invalid one.
 */
function certificatesOf({ request, ingress, client, rules }: ApiCall): Certificates {
  const from = { sender: ingress.client.address, isForwarded: client.forwarded };
  const { certificates, appended } =
    proxiedCertificates(rules.forwardedFor, from, request.headersDistinct) ?? ingress;
  return { certificates, appended };
}

/**
 * Runs the handler under a deadline. The work itself is not cancelled, because a commit in progress must finish. Only the client
 * stops waiting.
 */
function handleWithDeadline(handler: RequestHandler, request: Request, msMax: number): Promise<HttpResult> {
  return new Promise((resolve, reject) => {
    // The message is Go's. The timer is unreferenced: the connection keeps the process alive, and Node then keeps the timer's
    // list for the next one.
    const timer = setTimeout(() => reject(new Refusal(500, 'context deadline exceeded')), msMax).unref();
    void handler
      .handle(request)
      .then(resolve, reject)
      .then(() => clearTimeout(timer));
  });
}

/** Values that are checked in one step. */
const STEP_VALUES = 2000;

/**
 * The limits that a listener sets on JSON bodies and tokens. They narrow the fixed ones, and never widen them. Checks a request's
 * body and token against `limits`. Throws Refusal 413 that names the setting, or 431 for the token.
 */
function* checkLimits({ body, token }: Request, limits: RequestLimits): Steps<void> {
  const check = (name: keyof RequestLimits, count: number, status = 413): void => {
    const max = limits[name];
    if (max !== undefined && count > max)
      throw new Refusal(status, `the request exceeds ${name} of this listener, which is ${max}`);
  };
  check('max_token_header_size', token?.length ?? 0, 431);
  // As Go's decoder counts them: each bracket, key and plain value is a token.
  let tokens = 0;
  let strings = 0;
  let seen = 0;
  const waiting: (readonly [value: unknown, depth: number])[] = [[body, 1]];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const [value, depth] = next;
    tokens += 1;
    if (typeof value === 'string') {
      strings += 1;
      check('max_json_string_value_length', Buffer.byteLength(value));
    } else if (typeof value === 'object' && value !== null && exactNumberText(value) === undefined) {
      const isList = Array.isArray(value);
      const children = Object.values(value);
      const keys = isList ? 0 : children.length;
      tokens += 1 + keys;
      strings += keys;
      check('max_json_depth', depth);
      check(isList ? 'max_json_array_element_count' : 'max_json_object_entry_count', children.length);
      for (const child of children) waiting.push([child, depth + 1]);
    }
    check('max_json_token', tokens);
    check('max_json_token_count', tokens);
    check('max_request_json_strings', strings);
    seen += 1;
    if (seen % STEP_VALUES === 0) yield;
  }
}
