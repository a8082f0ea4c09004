/** The AWS client of a mount: which credentials and region it uses, and which calls it may retry. */
import {
  type AmbientAws,
  type AwsCall,
  AwsFailure,
  type AwsKeys,
  type AwsParameters,
  type AwsResponse,
  type AwsService,
  awsFailedAs,
  isReadOnlyAction,
} from '../../base/aws.ts';
import { orAborted } from '../../base/scope.ts';
import type { ExternalContext } from './external-call.ts';

export type AwsAccess = {
  readonly service: AwsService;
  /** Undefined selects the server's own credentials. */
  readonly keys: AwsKeys | undefined;
  /** Empty for the server's region, or else us-east-1. */
  readonly region: string;
  /** Empty for AWS's default endpoint. */
  readonly endpoint: string;
  /** Vault's `max_retries`: negative for the default. */
  readonly retriesMax: number;
};

/**
 * Calls an AWS action. Rejects with AwsFailure, and with Refusal 503 for a change while the write lease has lapsed. The failure
 * has the kind `lost` (outcome unknown) if any attempt may have changed the account. After such an attempt a Create action is
 * retried only if `prepare` is given, which runs first.
 */
export type AwsClient = (
  action: string,
  parameters?: AwsParameters,
  prepare?: () => Promise<void>,
) => Promise<AwsResponse>;

type CallContext = Pick<ExternalContext, 'env' | 'outside' | 'signal' | 'instance'>;

const DEFAULT_REGION = 'us-east-1';
/**
 * Without `max_retries`, no attempt starts later than this, so that a client learns of an unresponsive endpoint before it times
 * out.
 */
const DEFAULT_RETRIES_MS_MAX = 30_000;

export function awsClient(external: CallContext, access: AwsAccess): AwsClient {
  const { service, retriesMax } = access;
  return async (action, parameters = {}, prepare) => {
    let mayHaveChanged = false;
    const attempt = async (isRetry: boolean) => {
      if (mayHaveChanged) await prepare?.();
      return callOnce(external, access, { action, parameters, isRetry });
    };
    const mayRepeat = ({ kind }: AwsFailure) => {
      mayHaveChanged ||= kind === 'lost' && !isReadOnlyAction({ service, action });
      return !mayHaveChanged || prepare !== undefined || !action.startsWith('Create');
    };
    return withAwsRetries(external, retriesMax, attempt, mayRepeat).catch((failure: unknown) => {
      throw mayHaveChanged && failure instanceof AwsFailure
        ? new AwsFailure('lost', failure.message, failure.code)
        : failure;
    });
  };
}

/** Repeats `attempt` after an AwsFailure, when and as often as the SDK's retry strategy says. */
export async function withAwsRetries<T>(
  { env: { clock }, outside, signal }: CallContext,
  retriesMax: number,
  attempt: (isRetry: boolean) => Promise<T>,
  mayRepeat: (failure: AwsFailure) => boolean = () => true,
): Promise<T> {
  const retries = outside.aws?.retries?.(retriesMax);
  const began = clock.monotonic();
  for (let isRetry = false; ; isRetry = true) {
    try {
      return await attempt(isRetry);
    } catch (failure) {
      if (!(failure instanceof AwsFailure && mayRepeat(failure))) throw failure;
      const isLate = retriesMax < 0 && clock.monotonic() - began >= DEFAULT_RETRIES_MS_MAX;
      if (isLate || !(await retries?.(failure, signal))) throw failure;
    }
  }
}

async function callOnce(
  external: CallContext,
  access: AwsAccess,
  call: Pick<AwsCall, 'action' | 'parameters' | 'isRetry'>,
): Promise<AwsResponse> {
  const { outside, signal } = external;
  const { service, endpoint } = access;
  if (outside.aws === undefined) throw new AwsFailure('refused', 'this server has no connection to AWS');
  const ambient = ambientAwsOf(external);
  const region = access.region || ambient?.region() || DEFAULT_REGION;
  const keys = access.keys ?? (await orAborted(ambientKeys(ambient, endpoint), signal));
  return outside.aws.call({ ...call, service, region, endpoint, keys }, signal).catch((failure: unknown) => {
    if (access.keys === undefined && awsFailedAs(failure, 'denied')) ambient?.forget();
    throw failure;
  });
}

/** The only way from a mount to the server's own AWS credentials and region. Undefined when the mount may not use them. */
function ambientAwsOf({ outside }: CallContext): AmbientAws | undefined {
  return outside.aws?.ambient;
}

async function ambientKeys(ambient: AmbientAws | undefined, endpoint: string): Promise<AwsKeys> {
  if (ambient !== undefined) return ambient.keys(endpoint);
  throw new AwsFailure(
    'refused',
    "no access_key is set, and this mount may not use the server's own AWS credentials",
  );
}
