/** Calls IAM and STS with the root credentials of a mount. */

import { type AwsKeys, type AwsParameters, awsFailedAs, hasAwsCode } from '../../../base/aws.ts';
import { type AwsAccess, type AwsClient, awsClient } from '../../../model/logical/aws-client.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { withRootKey } from '../../accounts/aws-root-key.ts';
import { type Account, getAccount, type Settings } from './account.ts';

export function iamOf(external: ExternalContext, account: Account): AwsClient {
  return asRoot(external, account, iamAccess(account.settings));
}

/** Returns an IAM client that uses `keys` instead of the root credentials. */
export function iamAs(external: ExternalContext, { settings }: Account, keys: AwsKeys): AwsClient {
  return awsClient(external, { ...iamAccess(settings), keys });
}

/** Returns an STS client. Only the last endpoint gets retries, so that an unresponsive one leaves time for the next. */
export function stsOf(external: ExternalContext, account: Account): AwsClient {
  const { stsEndpoint, stsRegion, region, stsFallbacks, retriesMax } = account.settings;
  const endpoints = [{ endpoint: stsEndpoint, region: stsRegion || region }, ...stsFallbacks];
  const clients = endpoints.map((target, at) =>
    asRoot(external, account, {
      service: 'sts',
      ...target,
      retriesMax: at < stsFallbacks.length ? 0 : retriesMax,
    }),
  );
  return clients.reduceRight(
    (next, client) => (action, parameters) =>
      client(action, parameters).catch((error: unknown) => {
        const isDown = awsFailedAs(error, 'unreached', 'lost', 'throttled');
        if (isDown || hasAwsCode(error, 'RegionDisabledException')) return next(action, parameters);
        throw error;
      }),
  );
}

export function tagsOf(tags: Readonly<Record<string, string>> | undefined): readonly AwsParameters[] {
  return Object.entries(tags ?? {}).map(([Key, Value]) => ({ Key, Value }));
}

function iamAccess({ region, iamEndpoint: endpoint, retriesMax }: Settings): Omit<AwsAccess, 'keys'> {
  return { service: 'iam', region, endpoint, retriesMax };
}

function asRoot(external: ExternalContext, { root }: Account, access: Omit<AwsAccess, 'keys'>): AwsClient {
  return withRootKey(external, root, access, async () => (await external.read(getAccount)).root);
}
