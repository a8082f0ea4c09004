/**
 * AWS credentials that renew themselves, for backups, the witness, seals, engines and `auto_join`. They are kept in memory only,
 * until shortly before they expire or until AWS refuses them: a credentials file states no expiry, and an agent may replace it.
 */
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { messageOf } from '@holdfast/api/values';
import type { AwsKeys } from '@holdfast/core/base/aws';
import { Outage } from '@holdfast/core/base/outage';
import { fieldOf } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { isSdkOutage } from './retries.ts';
import { shortCalls } from './transport.ts';

type Keys = AwsKeys & { readonly expiration?: Date };
type Provider = () => Promise<Keys>;

/** The SDK would ask the instance metadata service only once. */
const METADATA_RETRIES_MAX = 3;
const RENEW_BEFORE_MS = 5 * 60_000;

export class Credentials {
  readonly #create: () => Provider;
  #provider: Provider | undefined;
  #held: { readonly keys: Promise<Keys>; renewAt: number } | undefined;

  /** `create` is called again after a refusal, because the SDK's providers cache what they have read. */
  constructor(create: () => Provider) {
    this.#create = create;
  }

  /** Returns a copy, because the SDK modifies it. */
  async get(): Promise<Keys> {
    if (this.#held === undefined || Date.now() >= this.#held.renewAt) {
      this.#provider ??= this.#create();
      const held = { keys: this.#provider(), renewAt: Number.POSITIVE_INFINITY };
      held.keys.then(
        ({ expiration }) => {
          if (expiration) held.renewAt = expiration.getTime() - RENEW_BEFORE_MS;
        },
        () => this.#held === held && this.forget(),
      );
      this.#held = held;
    }
    return { ...(await this.#held.keys) };
  }

  /** Drops the credentials after AWS has refused them. */
  forget(): void {
    this.#provider = undefined;
    this.#held = undefined;
  }

  /** Runs a request of the SDK. If AWS refuses it, and the credentials have been replaced since, it is sent once more. */
  async renewing<T>(send: () => Promise<T>): Promise<T> {
    const before = this.#held;
    try {
      return await send();
    } catch (error) {
      const status = fieldOf(error, '$metadata', 'httpStatusCode');
      if (status !== 400 && status !== 403) throw error;
      // Of several requests that are refused together, the first reads the credentials again.
      const used = before ?? this.#held;
      if (used === this.#held) this.forget();
      const refused = await used?.keys.catch(() => undefined);
      const renewed = await this.get().catch(() => refused);
      if (renewed?.accessKeyId === refused?.accessKeyId && renewed?.sessionToken === refused?.sessionToken)
        throw error;
      return send();
    }
  }
}

/** Marks a provider so that a client of the SDK asks it for each request, and keeps no copy. */
export function uncached(provider: Provider): Provider {
  return Object.assign(() => provider(), { memoized: true });
}

/** The SDK's chain of environment, profile, web identity, container and instance role. */
export function providerChain(options: Parameters<typeof defaultProvider>[0] = {}): Provider {
  const chain = defaultProvider({
    ignoreCache: true,
    maxRetries: METADATA_RETRIES_MAX,
    clientConfig: shortCalls(),
    ...options,
  });
  // Without arguments, or it would use the endpoint of the calling client for STS.
  return () => chain();
}

/**
 * The credentials of this process. Only its environment controls them: the endpoint, region or CA of a backup could otherwise
 * send the web identity token to another party.
 */
export const ownCredentials: Credentials = new Credentials(providerChain);

/** Resolves the server's own credentials. `keySetting` is the setting that would have given keys, for the error. */
export async function serverCredentials(keySetting = 'aws_access_key_id'): Promise<Keys> {
  try {
    return await ownCredentials.get();
  } catch (error) {
    if (isSdkOutage(error))
      throw new Outage(`could not get the server's own AWS credentials: ${messageOf(error)}`);
    throw new Fault(
      `no ${keySetting} is set, and the server has no AWS credentials of its own (${messageOf(error)})`,
    );
  }
}
