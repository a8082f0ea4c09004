/** Turns the final state of a request (`Pass`), or a failure, into the HTTP response. */

import { formatWarnings, WARNINGS_HEADER } from '@holdfast/api/warnings-header';
import { assert } from '../../../base/assert.ts';
import { EMPTY, utf8 } from '../../../base/bytes.ts';
import { jsonBytes } from '../../../base/json-text.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { NotActive, NotServing, Refusal, RefusalWithHeaders } from '../../../base/refusal.ts';
import { OverShare } from '../../../base/shares.ts';
import type { Request, Response } from '../../../model/logical/request.ts';
import { DamagedData } from '../../../storage/engine/engine.ts';
import type { HttpResult } from '../answer.ts';
import { redactedFields } from '../authorization/status-reader.ts';
import type { Core } from '../core.ts';
import { DURABILITY_HEADER } from '../durability/await-secondaries.ts';
import { forwardedResponseBody } from '../forwarding/from-secondary.ts';
import type { Pass } from '../matrix/pass.ts';
import { ForSuccessor } from '../routing/admission.ts';

const JSON_HEADERS: Readonly<Record<string, string>> = { 'content-type': 'application/json' };
const RETRY_HEADERS: Readonly<Record<string, string>> = { ...JSON_HEADERS, 'retry-after': '1' };

/** The status paths. They need no token, so a listener may redact some of their fields. */
export const STATUS_PATHS: ReadonlySet<string> = new Set(['sys/health', 'sys/leader', 'sys/seal-status']);

export async function httpResultOf(pass: Pass): Promise<HttpResult> {
  const { core, envelope, durability } = pass;
  const response = withHeaderWarnings(pass);
  if (pass.request.forwarded !== undefined) {
    const body = await runPaced(jsonBytes(forwardedResponseBody(pass, response)), paceOf(core.env));
    return { status: 200, headers: JSON_HEADERS, body };
  }
  const given = response?.headers === undefined ? JSON_HEADERS : { ...JSON_HEADERS, ...response.headers };
  // A forwarded request may have written on both clusters, and is only as durable as its weaker part.
  const keepsGiven = durability === undefined || given[DURABILITY_HEADER]?.includes('mode=async');
  const headers = keepsGiven ? given : { ...given, [DURABILITY_HEADER]: durability };
  if (response?.raw !== undefined) {
    const { contentType, bytes, archive, feed, subscription } = response.raw;
    const stream = (archive && 'download') ?? (feed && 'log') ?? (subscription && 'events');
    assert(stream === undefined || stream === pass.target.declaration.stream, 'a stream is declared');
    return {
      status: response.status ?? 200,
      headers: { ...headers, 'content-type': contentType },
      body: bytes,
      ...(archive && { archive }),
      ...(feed && { feed }),
      ...(subscription && { subscription }),
    };
  }
  if (response?.bare !== undefined) {
    const { listener, path } = pass.request;
    const bare =
      listener.redacted?.length && STATUS_PATHS.has(path)
        ? await redacted(pass, response.bare)
        : response.bare;
    return { status: response.status ?? 200, headers, body: jsonBody(bare) };
  }
  if (envelope === undefined) return { status: response?.status ?? 204, headers, body: EMPTY };
  const body = await runPaced(jsonBytes(envelope), paceOf(core.env));
  return { status: response?.status ?? 200, headers, body };
}

const DAMAGED =
  'internal error: the stored data is damaged. The server repairs it if an intact copy exists; run sys/replication/merkle-check for details';

/** Converts a failure to the refusal that a client may see. The details of an unexpected failure go to the log. */
export function refusalOf(core: Pick<Core, 'env'>, request: Request, failure: unknown): Refusal {
  if (failure instanceof Refusal) return failure;
  const reason = failure instanceof Error ? (failure.stack ?? failure.message) : String(failure);
  core.env.log.write('error', 'request failed', { request_id: request.id, path: request.path, reason });
  return internalError(failure);
}

export function internalError(failure: unknown): Refusal {
  return new Refusal(500, failure instanceof DamagedData ? DAMAGED : 'internal error');
}

export function errorResult(refusal: Refusal): HttpResult {
  return {
    ...(refusal instanceof NotActive && { misdirected: true }),
    ...(refusal instanceof ForSuccessor && { successor: refusal.successor }),
    status: refusal.status,
    headers: errorHeaders(refusal),
    body: jsonBody({ errors: refusal.errors, ...refusal.body }),
  };
}

function errorHeaders(refusal: Refusal): HttpResult['headers'] {
  if (refusal instanceof RefusalWithHeaders) return { ...refusal.headers, ...JSON_HEADERS };
  if (refusal instanceof NotServing) return { ...JSON_HEADERS, connection: 'close' };
  return refusal instanceof OverShare && refusal.resource !== 'mount_table' ? RETRY_HEADERS : JSON_HEADERS;
}

/** Empties the fields that the listener's `redact_*` settings name. */
async function redacted({ core, request }: Pass, bare: object): Promise<object> {
  const names = await redactedFields(core, request);
  return Object.fromEntries(
    Object.entries(bare).map(([name, value]) => [name, names.includes(name) ? '' : value]),
  );
}

/** Encodes a JSON body, with the trailing newline of Go's encoder. */
export function jsonBody(document: unknown): Uint8Array {
  return utf8(`${JSON.stringify(document)}\n`);
}

/**
 * A response without a body carries its handler's warnings in a header. Few clients show that, so they are logged too. Returns the
 * request's response, with the warnings of a 204 moved to a header. Call it once, after the commit.
 */
function withHeaderWarnings({ core, request, response }: Pass): Response | undefined {
  if (response?.status !== 204 || !response.warnings?.length) return response;
  const { warnings, ...rest } = response;
  for (const warning of warnings) {
    core.env.log.named('core').write('warn', 'request succeeded with a warning', {
      request_id: request.id,
      path: request.path,
      warning,
    });
  }
  return { ...rest, headers: { ...rest.headers, [WARNINGS_HEADER]: formatWarnings(warnings) } };
}
