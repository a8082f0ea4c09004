/** How a mount calls AWS: with whose keys, in which region, and how often. */
import {
  type AmbientAws,
  type AwsAnswer,
  AwsFailure,
  type AwsKeys,
  type AwsParameters,
  type AwsService,
  awsFailedAs,
  changesNothing,
} from '../base/aws.ts';
import { orAborted } from '../base/scope.ts';
import type { World } from './reach.ts';

export type AwsAccess = {
  readonly service: AwsService;
  /** Undefined asks for the server's own credentials. */
  readonly keys: AwsKeys | undefined;
  /** Empty for the server's region, or else us-east-1. */
  readonly region: string;
  /** Empty for AWS's. */
  readonly endpoint: string;
  /** Vault's `max_retries`: negative for the default. */
  readonly retriesMax: number;
};

/** Rejects with AwsFailure, and with Refusal 503 for a change while the write lease has lapsed. */
export type AwsClient = (action: string, parameters?: AwsParameters) => Promise<AwsAnswer>;

type Caller = Pick<World, 'env' | 'outside' | 'signal' | 'instance'>;

const DEFAULT_REGION = 'us-east-1';
/** As in AWS's SDKs. */
const RETRIES_DEFAULT = 3;
/** Their pauses add up to the deadline of a request. */
const RETRIES_MAX = 10;
const PAUSE_MS_FIRST = 50;
const PAUSE_MS_MAX = 5000;

/** A call that changes something is never repeated after it may have had its effect. */
export function awsClient(world: Caller, access: AwsAccess): AwsClient {
  const { env, outside, signal } = world;
  const { service, endpoint } = access;
  const retries = access.retriesMax < 0 ? RETRIES_DEFAULT : Math.min(access.retriesMax, RETRIES_MAX);
  return async (action, parameters = {}) => {
    const { aws } = outside;
    if (aws === undefined) throw new AwsFailure('unreached', 'this server has no connection to AWS');
    const ambient = ambientAwsOf(world);
    const region = access.region || ambient?.region() || DEFAULT_REGION;
    const keys = access.keys ?? (await orAborted(ambientKeys(ambient, endpoint), signal));
    const call = { service, action, parameters, region, endpoint, keys };
    for (let attempt = 0; ; attempt++) {
      try {
        return await aws.call(call, signal);
      } catch (failure) {
        if (access.keys === undefined && awsFailedAs(failure, 'denied')) ambient?.forget();
        const mayRepeat =
          awsFailedAs(failure, 'unreached', 'throttled') ||
          (awsFailedAs(failure, 'lost') && changesNothing(call));
        if (!mayRepeat || attempt >= retries) throw failure;
        await env.timers.sleep(Math.min(PAUSE_MS_FIRST * 3 ** attempt, PAUSE_MS_MAX), signal);
      }
    }
  };
}

/** The only way from a mount to the server's own AWS credentials and region. Undefined when the mount may not use them. */
function ambientAwsOf({ outside }: Caller): AmbientAws | undefined {
  return outside.aws?.ambient;
}

async function ambientKeys(ambient: AmbientAws | undefined, endpoint: string): Promise<AwsKeys> {
  if (ambient !== undefined) return ambient.keys(endpoint);
  throw new AwsFailure(
    'unreached',
    "no access_key is set, and this mount may not use the server's own AWS credentials",
  );
}
