/**
 * Asks STS who has signed a request. The whole response must be one GetCallerIdentityResponse: a lenient XML parser would also
 * find one inside text that the caller had STS repeat (CVE-2020-16250).
 */

import { isTransientStatus } from '@holdfast/api/retry';
import { AwsFailure } from '../../../base/aws.ts';
import { Unreachable } from '../../../base/outage.ts';
import type { HttpReply, OutboundRequest } from '../../../base/outside.ts';
import { Fault } from '../../../base/refusal.ts';
import { latin } from '../../../base/x509/values.ts';
import { withAwsRetries } from '../../../model/logical/aws-client.ts';
import { type FetchContext, fetchOnce } from '../jose/fetch.ts';
import { type Arn, parseArn } from './arn.ts';

export type Principal = Arn & {
  /** The ARN as STS returned it. */
  readonly arn: string;
  /** True if `arn` lacks the IAM path. Tokens that Vault issued store only that form. */
  readonly isCanonical?: boolean;
  /** The unique ID of the user, or of a session's role. */
  readonly uniqueId: string;
};

const REPLY_BYTES_MAX = 16 * 1024;

const METADATA = '(?:<ResponseMetadata>\\s*<RequestId>[\\w-]*</RequestId>\\s*</ResponseMetadata>\\s*)?';
const RESPONSE = new RegExp(
  `^\\s*(?:<\\?xml [\\w =".'-]*\\?>\\s*)?<GetCallerIdentityResponse(?: xmlns="[\\w:/.-]*")?>\\s*${METADATA}` +
    `<GetCallerIdentityResult>((?:\\s*<\\w+>[^<>&]*</\\w+>)*)\\s*</GetCallerIdentityResult>\\s*${METADATA}` +
    '</GetCallerIdentityResponse>\\s*$',
);

/** Sends the signed request to STS and returns its signer. Throws Fault or AwsFailure with a reason that the client may see. */
export async function callerIdentity(
  external: FetchContext,
  request: OutboundRequest,
  retriesMax: number,
): Promise<Principal> {
  const reply = await withAwsRetries(external, retriesMax, () => callSts(external, request));
  const isXml = /^(?:text|application)\/xml\s*(?:;|$)/i.test(reply.headers['content-type'] ?? '');
  const result = (isXml && RESPONSE.exec(latin(reply.body))?.[1]) || '';
  const [arn, userId, accountId] = ['Arn', 'UserId', 'Account'].map((name) => onlyElement(result, name));
  if (!arn || !userId || !accountId) throw new Fault('body of GetCallerIdentity is invalid');
  const parsed = parseArn(arn);
  if (typeof parsed === 'string') throw new Fault(`error parsing arn "${arn}": ${parsed}`);
  const [uniqueId = ''] = userId.split(':');
  if (parsed.accountId !== accountId || uniqueId === '')
    throw new Fault('body of GetCallerIdentity is invalid');
  return { ...parsed, arn, uniqueId };
}

/** Calls STS once. Keys that STS rejects are the caller's, so a rejection is final. */
async function callSts(external: FetchContext, request: OutboundRequest): Promise<HttpReply> {
  const reply = await fetchOnce(external, { ...request, replyBytesMax: REPLY_BYTES_MAX }).catch(
    (failure: unknown) => {
      throw failure instanceof Unreachable ? new AwsFailure('unreached', failure.message) : failure;
    },
  );
  const { status, headers } = reply;
  if (status === 200) return reply;
  const error = errorIn(reply);
  const isThrottled = status === 429 || /^: (?:Throttling|RequestLimitExceeded)/.test(error);
  const kind = isThrottled ? 'throttled' : isTransientStatus(status) ? 'lost' : 'refused';
  throw new AwsFailure(kind, `received error code ${status} from STS${error}`, '', headers['retry-after']);
}

function onlyElement(xml: string, name: string): string | undefined {
  const [only, ...others] = xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, 'g'));
  return others.length === 0 ? only?.[1] : undefined;
}

/** Returns only the first line of an STS error: the rest repeats the request, and clients must not see another server's page. */
function errorIn({ body }: HttpReply): string {
  const xml = latin(body);
  const code = xml.includes('<ErrorResponse') ? /<Code>([\w.]{1,64})<\/Code>/.exec(xml)?.[1] : undefined;
  if (code === undefined) return '';
  return `: ${code}: ${/<Message>([ -;=-~]{0,300})/.exec(xml)?.[1] ?? ''}`;
}
