/**
 * Sends one call of a mount to AWS. A client chooses the endpoint, so its address is checked and no redirect is followed. A
 * failure is `unreached` if the request was not sent, and `lost` if it may have taken effect.
 */
import { messageOf } from '@holdfast/api/values';
import { type AwsCall, AwsFailure, type AwsResponse, isReadOnlyAction } from '@holdfast/core/base/aws';
import type { ConnectionOwner } from '@holdfast/core/base/connection-owner';
import type { Signal } from '@holdfast/core/base/env';
import { HTTP_REPLY_BYTES_MAX, type HttpReply } from '@holdfast/core/base/outside';
import { fieldOf, itemsAt, textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { quoted } from '../configured.ts';
import { DialError } from '../dial.ts';
import { exchange } from '../exchange.ts';
import { destinationOf } from './endpoints.ts';
import { formOf, signedHeaders, xmlOf } from './query.ts';
import { kindOf } from './retries.ts';

/** The timeout of the first attempt. It is short enough to leave the client's request time for a second one. */
const FIRST_ATTEMPT_MS_MAX = 10_000;
const RETRY_MS_MAX = 20_000;

/**
 * Signs and sends one API call, and returns the parsed result. Throws AwsFailure. `keeper` is the owner for which the connection
 * may be kept alive.
 */
export async function callAws(call: AwsCall, signal: Signal, keeper?: ConnectionOwner): Promise<AwsResponse> {
  const { service, action, parameters, keys } = call;
  const { url, region } = destinationOf(call);
  const body = formOf(service, action, parameters);
  const headers = await signedHeaders({ service, region, keys }, url, body);
  const request = { method: 'POST', url, headers, body, replyBytesMax: HTTP_REPLY_BYTES_MAX };
  const msMax = call.isRetry ? RETRY_MS_MAX : FIRST_ATTEMPT_MS_MAX;
  const isRepeatable = isReadOnlyAction(call);
  const reply = await exchange({ ...request, msMax, keeper, isRepeatable }, signal).catch(
    (error: unknown) => {
      throw new AwsFailure(wasNotSent(error) ? 'unreached' : 'lost', messageOf(error));
    },
  );
  return parseAwsResponse(call, url, reply);
}

function parseAwsResponse(
  { service, action }: AwsCall,
  url: URL,
  { status, headers, body }: HttpReply,
): AwsResponse {
  const document = xmlOf(body);
  const response = fieldOf(document, `${action}Response`);
  if (status === 200 && response !== undefined)
    return (service === 'ec2' ? response : fieldOf(response, `${action}Result`)) || {};
  const [error] = [
    ...itemsAt(document, 'ErrorResponse', 'Error'),
    ...itemsAt(document, 'ErrorResponse', 'Errors', 'Error'),
    ...itemsAt(document, 'Response', 'Errors', 'Error'),
  ];
  const code = textAt(error, 'Code');
  const retryAfter = headers['retry-after'];
  if (!/^[\w.]{1,100}$/.test(code))
    throw new AwsFailure(
      kindOf(status, ''),
      `${url.host} returned status ${status} with a response that is not from AWS`,
      '',
      retryAfter,
    );
  // After a wrong signature AWS quotes the request, with its session token.
  const [reason] = textAt(error, 'Message').split('The Canonical String');
  throw new AwsFailure(kindOf(status, code), `${code}: ${quoted(reason)}`, code, retryAfter);
}

/** Whether the request certainly did not reach AWS. A Fault without a cause means that the address check refused the endpoint. */
function wasNotSent(error: unknown): boolean {
  const cause = fieldOf(error, 'cause');
  if (cause === undefined) return error instanceof Fault;
  return cause instanceof DialError || textAt(cause, 'code') === 'ERR_INVALID_CHAR';
}
