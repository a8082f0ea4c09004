/** The Query APIs of AWS. Core chooses the calls and which may be repeated; the edge signs, sends and paces the retries. */

import type { ConnectionOwner } from './connection-owner.ts';
import type { Signal } from './env.ts';

export type AwsService = 'iam' | 'sts' | 'ec2';

export type AwsKeys = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
};

/** As AWS's API reference names them: `{ Tags: [{ Key, Value }] }`. Undefined values and empty lists are not sent. */
export type AwsParameters = { readonly [name: string]: AwsValue | undefined };
export type AwsValue = string | number | boolean | AwsParameters | readonly AwsValue[];

export type AwsCall = {
  readonly service: AwsService;
  readonly action: string;
  readonly parameters: AwsParameters;
  readonly region: string;
  /** A URL, or a host for https. Empty for the endpoint that AWS has for the region. */
  readonly endpoint: string;
  readonly keys: AwsKeys;
  /** It gets more time than a first attempt. */
  readonly isRetry?: boolean;
};

/**
 * The XML below `<ActionResult>`, or for EC2 below `<ActionResponse>`. Every leaf is a string, and a list is below `member`
 * (EC2: `item`). Read it with `textAt` and `itemsAt`.
 */
export type AwsResponse = unknown;

/** What the server's environment, files or instance role provide. Only `logical/aws-client.ts` may use it. */
export interface AmbientAws {
  region(): string | undefined;
  /** Rejects with AwsFailure when the server has none, or when `endpoint` would get them in the clear. */
  keys(endpoint: string): Promise<AwsKeys>;
  /** AWS has refused the keys: the next call looks for them again. */
  forget(): void;
}

/** Pauses after a failed attempt. False when the call gets no further one. */
export type AwsRetries = (failure: AwsFailure, signal: Signal) => Promise<boolean>;

export interface Aws {
  /** One attempt. Rejects with AwsFailure. */
  call(call: AwsCall, signal: Signal, keeper?: ConnectionOwner): Promise<AwsResponse>;
  /** For one call; a negative maximum is the default. Absent where nothing is retried. */
  readonly retries?: ((retriesMax: number) => AwsRetries) | undefined;
  readonly ambient?: AmbientAws;
}

/** Only after `lost` may the call have had its effect. */
export type AwsFailureKind =
  /** The request was not sent. */
  | 'unreached'
  /** AWS does not accept the keys, or the server has found none. Missing permissions are `refused`. */
  | 'denied'
  /** AWS is busy, and has done nothing. */
  | 'throttled'
  /** AWS answered with a final error, or the settings allow no call. */
  | 'refused'
  /** The request was sent, and no answer or a server error came back. */
  | 'lost';

/** Its message may be shown: it holds no secret, and nothing of a response that is not from AWS. */
export class AwsFailure extends Error {
  override readonly name = 'AwsFailure';
  readonly kind: AwsFailureKind;
  /** AWS's error code, such as `NoSuchEntity`. Empty when AWS gave none. */
  readonly code: string;
  /** The Retry-After header. */
  readonly retryAfter: string | undefined;
  constructor(kind: AwsFailureKind, message: string, code = '', retryAfter?: string) {
    super(message);
    this.retryAfter = retryAfter;
    this.kind = kind;
    this.code = code;
  }
}

export function awsFailedAs(failure: unknown, ...kinds: readonly AwsFailureKind[]): failure is AwsFailure {
  return failure instanceof AwsFailure && kinds.includes(failure.kind);
}

/** A refused key counts too, unless its secret is wrong: AWS needs some seconds to know a new one. */
export function isAwsOutage({ kind, code }: AwsFailure): boolean {
  return kind !== 'refused' && code !== 'SignatureDoesNotMatch';
}

export function hasAwsCode(failure: unknown, code: string): boolean {
  return failure instanceof AwsFailure && failure.code === code;
}

/** Whether the action leaves the account as it is. Tokens of STS count: they end by themselves. */
export function isReadOnlyAction({ service, action }: Pick<AwsCall, 'service' | 'action'>): boolean {
  return service === 'sts' || /^(?:Get|List|Describe)/.test(action);
}

/** A region becomes part of a host name. */
export function isAwsRegion(text: string): boolean {
  return /^[a-z\d][a-z\d-]{0,62}$/i.test(text);
}

/** An http or https URL, or a host, without credentials, query or fragment. */
export function isAwsEndpoint(text: string): boolean {
  return /^(?:https?:\/\/)?(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?(?:\/[^\s\\@?#]*)?$/i.test(text);
}
