/**
 * Validates the sts:GetCallerIdentity request that a client has signed. Anyone may send one, and the response decides who they
 * are. So the client chooses neither the server, the action nor the response format (CVE-2020-16250): every forwarded parameter
 * and header is on an allowlist, and none appears twice.
 */

import { partitionOfRegion } from '@holdfast/api/aws-partitions';
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { isObject } from '@holdfast/api/values';
import { fromBase64Lines } from '../../../base/bytes.ts';
import { JSON_BODY_LIMITS, parseJsonBody } from '../../../base/json.ts';
import type { OutboundRequest } from '../../../base/outside.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { latin } from '../../../base/x509/values.ts';
import { type ClientConfig, shownHeader } from './client-config.ts';

export type SignedFields = {
  readonly method: string;
  /** The request URL, base64-encoded like `body`. */
  readonly url: string;
  readonly body: string;
  readonly headers: unknown;
};

type Pairs = ReadonlyMap<string, string>;
type Signature = { readonly region: string; readonly signedHeaders: readonly string[] };

const SERVER_ID = 'X-Vault-AWS-IAM-Server-ID';
const GLOBAL_STS = 'sts.amazonaws.com';

/** A session token has a few KiB. */
const FIELD_LENGTH_MAX = 32 * 1024;
const HEADERS_MAX = 64;

/** The headers that AWS's SDKs send. */
const USUAL_HEADERS: ReadonlySet<string> = new Set([
  ...[
    'accept',
    'accept-encoding',
    'authorization',
    'content-length',
    'content-type',
    'date',
    'host',
    'user-agent',
  ],
  ...[
    'amz-sdk-invocation-id',
    'amz-sdk-request',
    'amz-sdk-retry',
    'x-amzn-trace-id',
    SERVER_ID.toLowerCase(),
  ],
  ...[
    'algorithm',
    'content-sha256',
    'credential',
    'date',
    'security-token',
    'signature',
    'signedheaders',
    'user-agent',
  ].map((name) => `x-amz-${name}`),
]);

/** Hop-by-hop headers, which no configuration can allow. */
const CONNECTION_HEADER = /^(?:connection|expect|keep-alive|proxy-.*|te|trailer|transfer-encoding|upgrade)$/;

const PRESIGNED_PARAMETER =
  /^X-Amz-(?:Algorithm|Content-Sha256|Credential|Date|Expires|Security-Token|Signature|SignedHeaders|User-Agent)$/i;

/**
 * Matches a region name. It allows no digit before the last part, because `sts.s3-us-west-2.amazonaws.com` is the address of an
 * S3 bucket.
 */
const REGION = /^[a-z]{2,4}(?:-[a-z]{2,16}){1,3}-\d{1,2}$/;
const STS_HOST = /^(?:vpce-[a-z\d-]+\.)?sts(?:-fips)?\.([a-z\d-]+)\.(?:vpce\.)?([a-z\d.-]+)$/;
const DUAL_STACK_DOMAINS: readonly string[] = ['api.aws', 'api.amazonwebservices.com.cn'];

const SIGNED_URL = /^https?:\/\/([\w.:[\]-]+)\/?(?:\?([\w%&=+/.~*:;,-]*))?$/;
const AUTHORIZATION =
  /^AWS4-HMAC-SHA256 +Credential=([^\s,]+), *SignedHeaders=([^\s,]+), *Signature=[\da-f]{64}$/;

/** Builds the request to send to STS. Throws Refusal 400 for anything but a plain GetCallerIdentity for this server. */
export function stsRequest(given: SignedFields, config: ClientConfig): OutboundRequest {
  const { method } = given;
  if (method !== 'GET' && method !== 'POST')
    throw badRequest("invalid iam_http_request_method; currently only 'GET' and 'POST' are supported");
  const [, host, query = ''] = SIGNED_URL.exec(decoded('iam_request_url', given.url)) ?? [];
  if (host === undefined) throw badRequest('iam_request_url must be a URL like https://sts.amazonaws.com/');
  const body = decoded('iam_request_body', given.body);
  const parameters = method === 'GET' ? presignedParameters(query) : postedParameters(query, body);
  const headers = headersOf(given.headers);
  const signature = signatureOf(headers, parameters);
  checkServerId(config.serverId, headers, signature);
  const endpoint = endpointFor(config, signature.region);
  if (!isStsHost(host, endpoint))
    throw badRequest('the host of iam_request_url is neither an STS endpoint of AWS nor sts_endpoint');
  return {
    method,
    url: `${endpoint}/${query && `?${query}`}`,
    headers: { accept: 'text/xml', ...forwardedHeaders(headers, signature, config), host },
    ...(method === 'POST' && { body }),
    followsNoRedirect: true,
  };
}

function decoded(name: string, base64: string): string {
  return latin(bytesOf(name, base64));
}

function bytesOf(name: string, base64: string) {
  const bytes = base64.length > FIELD_LENGTH_MAX ? undefined : fromBase64Lines(base64);
  if (bytes === undefined) throw badRequest(`failed to base64 decode ${name}`);
  return bytes;
}

function postedParameters(query: string, body: string): Pairs {
  if (query !== '') throw badRequest('invalid request: the URL of a POST has no query');
  const parameters = /^[\w&=-]*$/.test(body) ? pairsOf(body) : undefined;
  if (parameters?.get('Action') === 'GetCallerIdentity' && [...parameters.keys()].every(isActionParameter))
    return parameters;
  throw badRequest('iam request body is invalid');
}

function presignedParameters(query: string): Pairs {
  const parameters = pairsOf(query);
  if (parameters === undefined)
    throw badRequest('the query of iam_request_url is malformed, or repeats a parameter');
  const action = parameters.get('Action') ?? '';
  if (action !== 'GetCallerIdentity') throw badRequest(`unexpected action parameter, ${action}`);
  for (const name of parameters.keys()) {
    if (
      !isActionParameter(name) &&
      !PRESIGNED_PARAMETER.test(name) &&
      name.toLowerCase() !== SERVER_ID.toLowerCase()
    )
      throw badRequest(`invalid request parameter: ${name}`);
  }
  return parameters;
}

function isActionParameter(name: string): boolean {
  return name === 'Action' || name === 'Version';
}

/** Parses a form. Returns undefined if servers may read it in different ways: with a repeated or escaped name, or a bare ";". */
function pairsOf(form: string): Pairs | undefined {
  const pairs = new Map<string, string>();
  const seen = new Set<string>();
  for (const part of form.split('&')) {
    const [, name, value = ''] = /^([\w-]+)=((?:[^%;]|%[0-7][\da-f])*)$/i.exec(part) ?? [];
    if (name === undefined || seen.has(name.toLowerCase())) return undefined;
    seen.add(name.toLowerCase());
    pairs.set(name, decodeURIComponent(value));
  }
  return pairs;
}

/** Parses the headers, with lowercased names. */
function headersOf(given: unknown): Pairs {
  const object = typeof given === 'string' ? parsedHeaders(given) : given;
  if (!isObject(object) || Object.keys(object).length > HEADERS_MAX)
    throw badRequest('iam_request_headers must be a JSON object of headers');
  const headers = new Map<string, string>();
  for (const [name, values] of Object.entries(object)) {
    const [first, ...others] = [values].flat();
    const value = typeof first === 'number' ? String(first) : first;
    const isPlain = typeof value === 'string' && value.length <= FIELD_LENGTH_MAX && /^[ -~]*$/.test(value);
    if (!isPlain || others.length > 0 || !/^[\w-]{1,128}$/.test(name) || headers.has(name.toLowerCase()))
      throw badRequest('each header in iam_request_headers must appear once, with one value in ASCII');
    headers.set(name.toLowerCase(), value);
  }
  return headers;
}

function parsedHeaders(base64: string): unknown {
  const bytes = bytesOf('iam_request_headers', base64);
  try {
    return parseJsonBody(bytes, JSON_BODY_LIMITS);
  } catch (failure) {
    if (failure instanceof Refusal) return undefined;
    throw failure;
  }
}

/** Extracts the signature. Only one is allowed: of two, STS might verify the one that was not checked here. */
function signatureOf(headers: Pairs, parameters: Pairs): Signature {
  const isPresigned = [...parameters.keys()].some((name) => PRESIGNED_PARAMETER.test(name));
  const authorization = headers.get('authorization');
  if (isPresigned && authorization !== undefined) throw badRequest('the request has two signatures');
  const [credential = '', signed = ''] = isPresigned
    ? [parameters.get('X-Amz-Credential'), parameters.get('X-Amz-SignedHeaders')]
    : (AUTHORIZATION.exec(authorization ?? '')?.slice(1) ?? []);
  const region = /^\w+\/\d{8}\/([\w-]+)\/sts\/aws4_request$/.exec(credential)?.[1];
  if (region === undefined || signed === '')
    throw badRequest('the request is not signed for STS with Signature Version 4');
  return { region, signedHeaders: signed.toLowerCase().split(';') };
}

function checkServerId(expected: string, headers: Pairs, { signedHeaders }: Signature): void {
  if (expected === '') return;
  const refusal = (reason: string) => badRequest(`error validating ${SERVER_ID} header: ${reason}`);
  const given = headers.get(SERVER_ID.toLowerCase());
  if (!given) throw refusal(`missing header "${SERVER_ID}"`);
  if (given !== expected) throw refusal(`expected "${expected}" but got "${given}"`);
  if (!signedHeaders.includes(SERVER_ID.toLowerCase())) throw refusal("vault header wasn't signed");
}

/** Returns the STS endpoint, without a trailing slash. */
function endpointFor({ usesClientRegion, stsEndpoint }: ClientConfig, region: string): string {
  if (usesClientRegion) {
    if (region === 'aws-global') return `https://${GLOBAL_STS}`;
    if (!REGION.test(region))
      throw badRequest(`the request is signed for "${region}", which is not an AWS region`);
    return `https://sts.${region}.${partitionOfRegion(region).domain}`;
  }
  const endpoint = withoutTrailingSlashes(stsEndpoint) || GLOBAL_STS;
  return /^https?:\/\//i.test(endpoint) ? endpoint : `https://${endpoint}`;
}

/**
 * Whether the signed host is an STS endpoint. The signature covers the Host header, so the client's is forwarded, and a proxy in
 * front of STS must not route by it to another service.
 */
function isStsHost(given: string, endpoint: string): boolean {
  const bare = (host = '') => host.toLowerCase().replace(/:443$/, '');
  const host = bare(given);
  if (host === GLOBAL_STS || host === bare(endpoint.split('/')[2])) return true;
  const [, region = '', domain = ''] = STS_HOST.exec(host) ?? [];
  return REGION.test(region) && [partitionOfRegion(region).domain, ...DUAL_STACK_DOMAINS].includes(domain);
}

/** Selects the headers to forward. Other headers that the signature does not cover are dropped. */
function forwardedHeaders(
  headers: Pairs,
  { signedHeaders }: Signature,
  { allowedHeaders }: ClientConfig,
): Readonly<Record<string, string>> {
  const forwarded = [...headers].filter(([name, value]) => {
    const isConfigured = allowedHeaders?.includes(name) ?? false;
    const isNeeded =
      signedHeaders.includes(name) || /^(?:authorization$|content-type$|date$|x-amz-)/.test(name);
    if (!isNeeded && !isConfigured) return false;
    const changesFormat = (name === 'accept' || name === 'content-type') && /json|cbor/i.test(value);
    if (changesFormat || CONNECTION_HEADER.test(name) || !(isConfigured || USUAL_HEADERS.has(name)))
      throw badRequest(`invalid request header: ${shownHeader(name)}`);
    // The HTTP client computes the body length itself.
    return name !== 'content-length';
  });
  return Object.fromEntries(forwarded);
}
