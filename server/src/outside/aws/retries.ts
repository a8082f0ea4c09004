/**
 * The SDK's standard retry strategy and its classes of errors, for its clients and for the calls that we sign ourselves. A
 * failure is `unreached` (not sent), `lost` (may have taken effect), `throttled`, `denied` (AWS does not accept the keys) or
 * `refused` (a final error). The first three are retried.
 */
import { backoffMs, isTransientStatus, jittered, retryAfterMs } from '@holdfast/api/retry';
import type { AwsFailureKind, AwsRetries } from '@holdfast/core/base/aws';
import { orAborted } from '@holdfast/core/base/scope';
import {
  isThrottlingError,
  isTransientError,
  MAXIMUM_RETRY_DELAY,
  StandardRetryStrategy,
  THROTTLING_RETRY_DELAY_BASE,
} from '@smithy/core/retry';

/** As in Vault. */
const RETRIES_DEFAULT = 3;

const UNKNOWN_KEYS =
  /^(?:InvalidClientTokenId|InvalidAccessKeyId|SignatureDoesNotMatch|AuthFailure|ExpiredToken)/;
/** IAM asks for another attempt with these, which the SDK's general lists lack. */
const IAM_IS_BUSY = /^(?:ConcurrentModification|EntityTemporarilyUnmodifiable)/;

const ERROR_TYPES = {
  throttled: 'THROTTLING',
  unreached: 'TRANSIENT',
  lost: 'TRANSIENT',
  denied: 'CLIENT_ERROR',
  refused: 'CLIENT_ERROR',
} as const satisfies Record<AwsFailureKind, string>;

/** Classifies an unsuccessful response. `code` is empty if AWS gave none. */
export function kindOf(status: number, code: string): AwsFailureKind {
  const error = { name: code, message: '', $metadata: { httpStatusCode: status } };
  if (UNKNOWN_KEYS.test(code)) return 'denied';
  if (isThrottlingError(error) || IAM_IS_BUSY.test(code)) return 'throttled';
  return isTransientError(error) || isTransientStatus(status) || status < 300 ? 'lost' : 'refused';
}

/** Whether a client of the SDK has failed for a transient reason. */
export function isSdkOutage(error: unknown): boolean {
  // The SDK's type only narrows `cause`.
  const thrown = error as Parameters<typeof isTransientError>[0];
  return error instanceof Error && (isThrottlingError(thrown) || isTransientError(thrown));
}

/**
 * Creates the SDK's retry strategy. A negative `retriesMax` selects the default. `baseDelay` is the first pause after a failure
 * other than throttling, ms.
 */
export function retryStrategy(retriesMax: number, baseDelay: number): StandardRetryStrategy {
  const maxAttempts = 1 + (retriesMax < 0 ? RETRIES_DEFAULT : retriesMax);
  return new StandardRetryStrategy({ maxAttempts, baseDelay, backoff: backoffWithFloor() });
}

/**
 * Returns the retry function of one call. It waits for the backoff, and resolves to whether the call may be retried. Each call
 * has its own strategy: with a shared one, the outage of one mount would use up the retries of all.
 */
export function awsRetries(retriesMax: number): AwsRetries {
  const strategy = retryStrategy(retriesMax, THROTTLING_RETRY_DELAY_BASE);
  let token = strategy.acquireInitialRetryToken('');
  return async ({ kind, retryAfter }, signal) => {
    if (signal.aborted) return false;
    const retryAfterHint = new Date(Date.now() + (retryAfterMs(retryAfter, Date.now()) ?? 0));
    // The strategy pauses before it gives a token, and rejects when it allows no retry.
    token = strategy.refreshRetryTokenForRetry(await token, { errorType: ERROR_TYPES[kind], retryAfterHint });
    return orAborted(token, signal).then(
      () => true,
      () => false,
    );
  };
}

/**
 * Exponential backoff with a minimum. The SDK's own pauses may be as short as zero, so one call in seven would use up its retries
 * within two seconds of throttling.
 */
function backoffWithFloor() {
  let baseMs = 0;
  return {
    setDelayBase(ms: number) {
      baseMs = ms;
    },
    computeNextBackoffDelay: (retry: number) =>
      Math.min(jittered(backoffMs(retry, baseMs), Math.random()), MAXIMUM_RETRY_DELAY),
  };
}
