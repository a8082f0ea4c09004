/**
 * The server's own AWS credentials, for a backup or `auto_join` without keys: the SDK's chain of environment, profile, web
 * identity, container and instance role.
 *
 * Only the server's environment controls the chain. No setting of a backup reaches it: its endpoint, region or CA could otherwise
 * send the web identity token to another party.
 */
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { messageOf } from '@holdfast/api/values';
import { Outage } from '@holdfast/core/base/outage';
import { Fault } from '@holdfast/core/base/refusal';
import { isSdkOutage } from '../../outside/aws/retries.ts';
import { METADATA_RETRIES_MAX, shortCalls } from './transport.ts';

type Chain = ReturnType<typeof defaultProvider>;

/** The provider chain. It caches its credentials until shortly before they expire. */
let chain: Chain | undefined;

/** The AWS credentials of this process. `login -method=aws` uses them too. */
export function defaultCredentials(): ReturnType<Chain> {
  chain ??= defaultProvider({
    ignoreCache: true,
    maxRetries: METADATA_RETRIES_MAX,
    clientConfig: shortCalls(),
  });
  return chain();
}

/** Resolves the server's credentials. `keySetting` is the setting that would have given keys, for the error. */
export async function serverCredentials(keySetting = 'aws_access_key_id'): ReturnType<Chain> {
  try {
    return await defaultCredentials();
  } catch (error) {
    forgetServerCredentials();
    if (isSdkOutage(error))
      throw new Outage(`could not get the server's own AWS credentials: ${messageOf(error)}`);
    throw new Fault(
      `no ${keySetting} is set, and the server has no AWS credentials of its own (${messageOf(error)})`,
    );
  }
}

/** Drops the cached credentials after AWS has refused them, because a key file may have been replaced since. */
export function forgetServerCredentials(): void {
  chain = undefined;
}
