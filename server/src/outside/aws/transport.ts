/** The HTTP transport for AWS's SDK, so that its requests get the proxy rules, CAs and address checks of every other call. */
import { Readable } from 'node:stream';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { ConnectionOwner } from '@holdfast/core/base/connection-owner';
import type { HttpReply } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { ATTEMPT_MS_MAX } from '../configured.ts';
import { exchange, userAgent } from '../exchange.ts';
import { FIRST_PAUSE_MS } from '../retries.ts';
import { retryStrategy } from './retries.ts';

/** The size of one upload or download request. S3 requires parts of at least 5 MiB. */
export const PART_BYTES: number = 8 * 1024 * 1024;
/** A request that sends more bytes gets the time limits of a large one. */
export const SMALL_BYTES_MAX: number = 64 * 1024;

/** How long one attempt may receive nothing, ms. */
const SMALL_MS_MAX = 15_000;
const LARGE_MS_MAX = 300_000;

type SdkRequest = {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  /** Percent-encoded. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | readonly string[] | null>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Bytes;
};

/** The options of one call. `received` is called whenever a part of the response arrives. */
export type Sending = { readonly abortSignal?: AbortSignal; readonly received?: (status: number) => void };

/** Client options for KMS and STS, whose attempts must fit within the deadline of a call to a seal. */
export function shortCalls() {
  return {
    requestHandler: sdkTransport('', ATTEMPT_MS_MAX),
    ...(!process.env['AWS_MAX_ATTEMPTS'] && { retryStrategy: retryStrategy(-1, FIRST_PAUSE_MS) }),
  };
}

/**
 * A request handler for the SDK. It reads each response to its end, so that the SDK also retries one that is truncated. With a
 * `keeper`, the requests without a body share connections.
 */
export function sdkTransport(caPem: string, smallMsMax = SMALL_MS_MAX, keeper?: ConnectionOwner) {
  return {
    async handle(request: SdkRequest, { abortSignal, received }: Sending = {}) {
      const { method, body } = request;
      const url = urlOf(request);
      const headers = Object.fromEntries(
        Object.entries(request.headers).map(([name, value]) => [name.toLowerCase(), value]),
      );
      headers['user-agent'] = `${userAgent()} ${headers['user-agent'] ?? ''}`.trim();
      const isLarge = url.searchParams.has('uploadId') || (body?.length ?? 0) > SMALL_BYTES_MAX;
      const msMax = isLarge ? LARGE_MS_MAX : smallMsMax;
      const tls = { ca: caPem || undefined };
      const isRepeatable = method === 'GET' || method === 'DELETE';
      const reply = await exchange(
        { method, url, headers, body, tls, replyBytesMax: PART_BYTES, msMax, received, keeper, isRepeatable },
        abortSignal,
      );
      requireS3Response(url, reply);
      const stream = Readable.from([
        Buffer.from(reply.body.buffer, reply.body.byteOffset, reply.body.length),
      ]);
      return { response: { statusCode: reply.status, headers: reply.headers, body: stream } };
    },
  };
}

/** Rejects a response that is not from S3. The SDK would read any page as an empty listing, which looks like an emptied bucket. */
function requireS3Response(url: URL, { status, body }: HttpReply): void {
  const root = url.searchParams.has('versions')
    ? 'ListVersions'
    : url.searchParams.has('list-type') && 'ListBucket';
  if (status === 200 && root && !Buffer.from(body.subarray(0, 1024)).includes(root))
    throw new Fault('the endpoint returned status 200 with a response that is not from S3');
}

function urlOf({ protocol, hostname, port, path, query = {} }: SdkRequest): URL {
  const host = hostname.includes(':') && !hostname.startsWith('[') ? `[${hostname}]` : hostname;
  const url = new URL(`${protocol}//${host}${port ? `:${port}` : ''}${path}`);
  url.search = Object.entries(query)
    .flatMap(([name, values]) => [values ?? ''].flat().map((value) => `${escaped(name)}=${escaped(value)}`))
    .join('&');
  return url;
}

/** Percent-encodes as Signature Version 4 requires: everything but the unreserved characters of RFC 3986. */
function escaped(part: string): string {
  return encodeURIComponent(part).replace(
    /[!'()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
