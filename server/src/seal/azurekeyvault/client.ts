/** Wraps with an RSA key of Azure Key Vault or Managed HSM, through the REST API. The key ID is the URL of the key version. */
import type { Bytes } from '@holdfast/core/base/bytes';
import { textAt } from '@holdfast/core/base/parsed';
import {
  type ForeignCiphertext,
  type KeyScope,
  SealError,
  type SealErrorKind,
  type WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';
import { quoted } from '../../outside/configured.ts';
import {
  fromBase64,
  getJson,
  type JsonReply,
  kindOfStatus,
  postJson,
  requiredText,
  toBase64,
} from '../http.ts';
import { decryptWithEither, type KeyService } from '../key-service.ts';
import { azureTokens } from './credentials.ts';
import type { AzureConfig } from './settings.ts';

const API_VERSION = '7.4';
const ALGORITHM = 'RSA-OAEP-256';
const KEY_URL = /^https?:\/\/([^/]+)\/(?:.*\/)?keys\/([\w-]+)\/([\w-]+)$/;

export class KeyVaultClient implements KeyService {
  readonly #config: AzureConfig;
  #token: ReturnType<typeof azureTokens>;

  constructor(config: AzureConfig) {
    this.#config = config;
    this.#token = azureTokens(config);
  }

  async wrap(plaintext: Bytes, signal: AbortSignal): Promise<WrappedKey> {
    const key = `${this.#config.vaultUrl}/keys/${this.#config.keyName}`;
    const keyId = requiredText(await this.#call(key, undefined, signal), 'key', 'kid');
    const version = KEY_URL.exec(keyId)?.[3];
    if (version === undefined) throw new SealError('key-unusable', `${key} has no version: ${quoted(keyId)}`);
    const reply = await this.#call(`${key}/${version}/wrapkey`, plaintext, signal);
    return { keyId, ciphertext: fromBase64(requiredText(reply, 'value')) };
  }

  /**
   * Decrypts with the stored key version: of the configured key, or else of the key that the value names. A key that was restored
   * into another vault keeps its versions.
   */
  async unwrap({ keyId, ciphertext }: WrappedKey, signal: AbortSignal, scope: KeyScope): Promise<Bytes> {
    const { vaultUrl, suffix, keyName } = this.#config;
    const [, host = '', name, version] = KEY_URL.exec(keyId) ?? [];
    if (version === undefined)
      throw new SealError('wrong-key', 'the value was not wrapped by Azure Key Vault');
    // A stored value must not send the access token outside this cloud.
    const isVault = suffix !== undefined && host.replace(/^[\w-]+\./, '') === suffix;
    const configured = `${vaultUrl}/keys/${keyName}`;
    const named = `${isVault ? `https://${host}` : vaultUrl}/keys/${name}`;
    const earlier = named.toLowerCase() === configured.toLowerCase() ? undefined : named;
    return decryptWithEither({ configured, earlier }, scope, async (key) =>
      fromBase64(requiredText(await this.#call(`${key}/${version}/unwrapkey`, ciphertext, signal), 'value')),
    );
  }

  /**
   * Decrypts a value that Vault or OpenBao wrapped. Vault's key ID is the version alone. Its older releases store the ciphertext
   * in base64url.
   */
  unwrapForeign({ keyId, ciphertext }: ForeignCiphertext, signal: AbortSignal): Promise<Bytes> {
    const { vaultUrl, keyName } = this.#config;
    const text = Buffer.from(ciphertext).toString('latin1');
    const wrapped = {
      keyId: `${vaultUrl}/keys/${keyName}/${keyId}`,
      ciphertext: /^[\w-]+$/.test(text) ? fromBase64(text) : ciphertext,
    };
    return this.unwrap(wrapped, signal, 'configured-key');
  }

  async #call(address: string, value: Bytes | undefined, signal: AbortSignal): Promise<JsonReply> {
    const url = new URL(`${address}?api-version=${API_VERSION}`);
    const request = { url, headers: { authorization: `Bearer ${await this.#token(signal)}` } };
    const reply = await (value === undefined
      ? getJson(request, signal)
      : postJson(request, { alg: ALGORITHM, value: toBase64(value, 'base64url') }, signal));
    if (reply.status === 200) return reply;
    // The token may have been revoked before its expiry.
    if (reply.status === 401) this.#token = azureTokens(this.#config);
    const code = textAt(reply.json, 'error', 'innererror', 'code') || textAt(reply.json, 'error', 'code');
    const reason = `${code || 'no code'}: ${quoted(textAt(reply.json, 'error', 'message'))}`;
    const kind = code === '' ? 'unreachable' : kindOf(reply.status, reason, address);
    throw new SealError(kind, `${address} returned ${reply.status}: ${reason}`);
  }
}

function kindOf(status: number, reason: string, address: string): SealErrorKind {
  // Key Vault refuses a disabled or expired key with 403, like a missing permission.
  if (status === 403 && /KeyDisabled|KeyExpired|(?:disabled|expired) key|KeyOperationForbidden/i.test(reason))
    return 'key-unusable';
  return status === 400 && address.endsWith('/unwrapkey') ? 'wrong-key' : kindOfStatus(status);
}
