/**
 * Encrypts with a symmetric key of AWS KMS. The ciphertext is KMS's own, which names its key. A `scope` of 'configured-key'
 * forbids decrypting with any other key than the configured one.
 */
import { DecryptCommand, DescribeKeyCommand, EncryptCommand, KMSClient } from '@aws-sdk/client-kms';
import { fromTokenFile } from '@aws-sdk/credential-provider-web-identity';
import { getDefaultRoleAssumer } from '@aws-sdk/nested-clients/sts';
import { messageOf } from '@holdfast/api/values';
import type { AwsKeys } from '@holdfast/core/base/aws';
import type { Bytes } from '@holdfast/core/base/bytes';
import { fieldOf } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import {
  type ForeignCiphertext,
  type KeyScope,
  SealError,
  type SealErrorKind,
  type WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';
import { Credentials, providerChain, uncached } from '../../outside/aws/credentials.ts';
import { isSdkOutage } from '../../outside/aws/retries.ts';
import { shortCalls } from '../../outside/aws/transport.ts';
import { quoted } from '../../outside/configured.ts';
import { regionOfMachine } from '../../raft/discovery/aws-region.ts';
import { kindOfStatus } from '../http.ts';
import { decryptWithEither, type KeyService } from '../key-service.ts';
import { type AwsConfig, regionOfArn } from './settings.ts';

/** Vault's default. */
const DEFAULT_REGION = 'us-east-1';

/** KMS returns most errors with status 400. */
const KINDS: readonly (readonly [RegExp, SealErrorKind])[] = [
  [/^(?:InvalidCiphertext|IncorrectKey)/, 'wrong-key'],
  [/AccessDenied|Unrecognized|Expired|Signature|Token|NotAuthorized/, 'denied'],
  [/Throttling|LimitExceeded|Timeout|Internal|Unavailable/, 'unreachable'],
];

type Key = { readonly id: string; readonly region: string | undefined };

export class AwsKmsClient implements KeyService {
  readonly #config: AwsConfig;
  readonly #clients = new Map<string | undefined, KMSClient>();

  constructor(config: AwsConfig) {
    this.#config = config;
  }

  async wrap(Plaintext: Bytes, abortSignal: AbortSignal): Promise<WrappedKey> {
    const { key: KeyId, region } = this.#config;
    const key = { id: KeyId, region };
    // Encrypt does not report which key material it used. This permission is optional, since KMS keeps rotated material.
    const metadata = await this.#call('DescribeKey', key, (client) =>
      client.send(new DescribeKeyCommand({ KeyId }), { abortSignal }).then(
        ({ KeyMetadata }) => KeyMetadata,
        (error: unknown) => (/^AccessDenied/.test(nameOf(error)) ? undefined : Promise.reject(error)),
      ),
    );
    const { KeyState: state = 'Enabled', CurrentKeyMaterialId: material } = metadata ?? {};
    if (state !== 'Enabled' && state !== 'Updating')
      throw new SealError('key-unusable', `the KMS key ${KeyId} is not enabled: its state is ${state}`);
    const { KeyId: arn, CiphertextBlob } = await this.#call('Encrypt', key, (client) =>
      client.send(new EncryptCommand({ KeyId, Plaintext }), { abortSignal }),
    );
    if (arn === undefined || CiphertextBlob === undefined) throw notKms();
    return {
      keyId: material === undefined ? arn : `${arn}#${material}`,
      ciphertext: new Uint8Array(CiphertextBlob),
    };
  }

  /**
   * Decrypts with the configured key, or else with the key that the stored value names. The configured one may be an alias that
   * has moved, or a replica of a multi-Region key.
   */
  unwrap({ keyId, ciphertext }: WrappedKey, abortSignal: AbortSignal, scope: KeyScope): Promise<Bytes> {
    const { key: id, region } = this.#config;
    const [arn = ''] = keyId.split('#');
    const isConfigured = arn === id || arn.endsWith(`:key/${id}`);
    const earlier = isConfigured ? undefined : { id: arn, region: regionOfArn(arn) ?? region };
    return decryptWithEither<Key>({ configured: { id, region }, earlier }, scope, async (key) => {
      const { Plaintext } = await this.#call('Decrypt', key, (client) =>
        client.send(new DecryptCommand({ KeyId: key.id, CiphertextBlob: ciphertext }), { abortSignal }),
      );
      if (Plaintext === undefined) throw notKms();
      return Plaintext;
    });
  }

  /** Decrypts a value that Vault or OpenBao wrapped. Vault stores the ARN of the key too, except in its oldest format. */
  unwrapForeign({ keyId, ciphertext }: ForeignCiphertext, signal: AbortSignal): Promise<Bytes> {
    return this.unwrap({ keyId: keyId || this.#config.key, ciphertext }, signal, 'any-key');
  }

  async #call<T>(
    operation: string,
    { id, region }: Key,
    send: (client: KMSClient) => Promise<T>,
  ): Promise<T> {
    const client = this.#clients.get(region) ?? (await this.#clientFor(region));
    this.#clients.set(region, client);
    try {
      return await send(client);
    } catch (error) {
      // The next call looks for the region again: its file may have been replaced.
      this.#clients.delete(region);
      if (error instanceof SealError) throw error;
      const what = `kms:${operation} of ${id} in ${await client.config.region()} failed`;
      const status = fieldOf(error, '$metadata', 'httpStatusCode');
      if (typeof status !== 'number')
        throw new SealError('unreachable', `${what}: ${quoted(messageOf(error))}`);
      if (fieldOf(error, '$fault') === undefined)
        throw isSdkOutage(error) ? new SealError('unreachable', `${what} with status ${status}`) : notKms();
      const kind =
        KINDS.find(([pattern]) => pattern.test(nameOf(error)))?.[1] ??
        (isSdkOutage(error) ? 'unreachable' : kindOfStatus(status));
      throw new SealError(kind, `${what}: ${nameOf(error)}: ${quoted(messageOf(error))}`);
    }
  }

  async #clientFor(given: string | undefined): Promise<KMSClient> {
    const { endpoint, profile } = this.#config;
    const common = {
      ...shortCalls(),
      // The mode "auto" would ask the instance metadata service.
      defaultsMode: 'standard',
      ...(profile !== undefined && { profile }),
    } as const;
    const region =
      given ??
      (await new KMSClient(common).config
        .region()
        .catch(() => regionOfMachine(process.env, new AbortController().signal))
        .catch(() => DEFAULT_REGION));
    const credentials = new Credentials(() => providerOf(this.#config, region));
    const client = new KMSClient({
      ...common,
      region,
      credentials: uncached(() =>
        credentials.get().catch((error: unknown) => {
          const kind = error instanceof Fault || isSdkOutage(error) ? 'unreachable' : 'denied';
          throw new SealError(kind, `could not get AWS credentials: ${quoted(messageOf(error))}`);
        }),
      ),
      ...(endpoint !== undefined && { endpoint, useFipsEndpoint: false, useDualstackEndpoint: false }),
    });
    client.middlewareStack.add((next) => (call) => credentials.renewing(() => next(call)), {
      step: 'initialize',
    });
    return client;
  }
}

function nameOf(error: unknown): string {
  return error instanceof Error ? error.name : '';
}

function notKms(): SealError {
  return new SealError('unreachable', 'the response is not from AWS KMS: check "endpoint"');
}

/** Returns the credential provider: configured keys or the SDK's chain, with an assumed role if one is set. */
function providerOf({ keys, sharedFile, profile, role }: AwsConfig, region: string): () => Promise<AwsKeys> {
  const clientConfig = { region, ...shortCalls() };
  if (role?.webIdentityTokenFile !== undefined) {
    const { arn: roleArn, sessionName: roleSessionName, webIdentityTokenFile } = role;
    const provider = fromTokenFile({ roleArn, roleSessionName, webIdentityTokenFile, clientConfig });
    return () => provider();
  }
  const chain = providerChain({
    clientConfig,
    ...(sharedFile !== undefined && { filepath: sharedFile }),
    ...(profile !== undefined && { profile }),
  });
  // Copy the configured keys, because the SDK modifies them.
  const source = async () => (keys === undefined ? chain() : { ...keys });
  if (role === undefined) return source;
  return async () =>
    getDefaultRoleAssumer(clientConfig)(await source(), {
      RoleArn: role.arn,
      RoleSessionName: role.sessionName,
    });
}
