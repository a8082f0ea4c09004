/**
 * The Query APIs of AWS. Core chooses the calls and which may be repeated; the server's I/O layer signs, sends and paces the
 * retries.
 */

import type { ConnectionOwner } from './connection-owner.ts';
import type { Signal } from './env.ts';

export type AwsService = 'iam' | 'sts' | 'ec2';

export type AwsKeys = {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
};

/**
 * Request parameters, named as in AWS's API reference: `{ Tags: [{ Key, Value }] }`. Undefined values and empty lists are not
 * sent.
 */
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
  /** A retry gets a longer timeout than a first attempt. */
  readonly isRetry?: boolean;
};

/**
 * The XML below `<ActionResult>`, or for EC2 below `<ActionResponse>`. Every leaf is a string, and a list is below `member`
 * (EC2: `item`). Read it with `textAt` and `itemsAt`.
 */
export type AwsResponse = unknown;

/** The region and credentials from the server's environment, files or instance role. Only `logical/aws-client.ts` may use them. */
export interface AmbientAws {
  region(): string | undefined;
  /** Rejects with AwsFailure when the server has none, or when `endpoint` would get them in the clear. */
  keys(endpoint: string): Promise<AwsKeys>;
  /** Drops the cached credentials after AWS has rejected them, so that the next call resolves them again. */
  forget(): void;
}

/** Backs off after a failed attempt. Returns false if the call must not be retried. */
export type AwsRetries = (failure: AwsFailure, signal: Signal) => Promise<boolean>;

export interface Aws {
  /** One attempt. Rejects with AwsFailure. */
  call(call: AwsCall, signal: Signal, connectionOwner?: ConnectionOwner): Promise<AwsResponse>;
  /** Creates the retry strategy for one call; a negative maximum selects the default. Absent where nothing is retried. */
  readonly retries?: ((retriesMax: number) => AwsRetries) | undefined;
  readonly ambient?: AmbientAws;
}

/** How a call failed. Only after `lost` may it have taken effect. */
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

/** A failed call. Its message is safe to show: it holds no secret, and nothing of a response that is not from AWS. */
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

/**
 * Whether the failure may be transient. A rejected key counts too, unless its secret is wrong: a new key takes some seconds to
 * propagate.
 */
export function isAwsOutage({ kind, code }: AwsFailure): boolean {
  return kind !== 'refused' && code !== 'SignatureDoesNotMatch';
}

export function hasAwsCode(failure: unknown, code: string): boolean {
  return failure instanceof AwsFailure && failure.code === code;
}

/** Whether the action leaves the account unchanged. STS actions count as read-only, because their tokens expire. */
export function isReadOnlyAction({ service, action }: Pick<AwsCall, 'service' | 'action'>): boolean {
  return service === 'sts' || /^(?:Get|List|Describe)/.test(action);
}

/** Whether `text` is a valid region name, which becomes part of a host name. */
export function isAwsRegion(text: string): boolean {
  return /^[a-z\d][a-z\d-]{0,62}$/i.test(text);
}

/** Whether `text` is an http or https URL, or a host, without credentials, query or fragment. */
export function isAwsEndpoint(text: string): boolean {
  return /^(?:https?:\/\/)?(?:[\w.-]+|\[[\da-f:.]+\])(?::\d{1,5})?(?:\/[^\s\\@?#]*)?$/i.test(text);
}
