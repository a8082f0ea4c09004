/**
 * Encrypts with a symmetric key of Google Cloud KMS, through its REST API. The key ID is the name of the key version. Decryption
 * tries the configured key, and then the key that the value names, unless `scope` is 'configured-key'. `unwrapForeign` decrypts a
 * value that Vault or OpenBao wrapped.
 */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import { fieldOf, textAt } from '@holdfast/core/base/parsed';
import {
  type ForeignCiphertext,
  type KeyScope,
  SealError,
  type WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';
import type { AuthClient } from 'google-auth-library';
import { quoted } from '../../outside/configured.ts';
import { googleAuthClient } from '../../outside/google/credentials.ts';
import { fromBase64, type JsonReply, kindOfStatus, postJson, requiredText, toBase64 } from '../http.ts';
import { decryptWithEither, type KeyService } from '../key-service.ts';
import { crc32c } from './crc32c.ts';
import type { GcpConfig } from './settings.ts';

const KEY_OF_VERSION = /^projects\/\w[\w.:-]*\/locations\/[\w-]+\/keyRings\/[\w-]+\/cryptoKeys\/[\w-]+/;

export class GcpKmsClient implements KeyService {
  readonly #config: GcpConfig;
  #auth: AuthClient | undefined;

  constructor(config: GcpConfig) {
    this.#config = config;
  }

  async wrap(plaintext: Bytes, signal: AbortSignal): Promise<WrappedKey> {
    const reply = await this.#call(
      `${this.#config.key}:encrypt`,
      withChecksum('plaintext', plaintext),
      signal,
    );
    if (reply.json['verifiedPlaintextCrc32c'] === false) throw corrupted();
    return { keyId: requiredText(reply, 'name'), ciphertext: checked(reply, 'ciphertext') };
  }

  unwrap({ keyId, ciphertext }: WrappedKey, signal: AbortSignal, scope: KeyScope): Promise<Bytes> {
    const configured = this.#config.key;
    const named = KEY_OF_VERSION.exec(keyId)?.[0];
    return decryptWithEither(
      { configured, earlier: named === configured ? undefined : named },
      scope,
      async (key) =>
        checked(
          await this.#call(`${key}:decrypt`, withChecksum('ciphertext', ciphertext), signal),
          'plaintext',
        ),
    );
  }

  unwrapForeign(foreign: ForeignCiphertext, signal: AbortSignal): Promise<Bytes> {
    return this.unwrap(foreign, signal, 'any-key');
  }

  async #call(path: string, body: object, signal: AbortSignal): Promise<JsonReply> {
    const url = new URL(`${this.#config.endpoint}/v1/${path}`);
    const reply = await postJson({ url, headers: await this.#authorization() }, body, signal);
    if (reply.status === 200) return reply;
    // The token may have been revoked before its expiry.
    if (reply.status === 401) this.#auth = undefined;
    const code = textAt(reply.json, 'error', 'status');
    const reason = quoted(textAt(reply.json, 'error', 'message'));
    const message = `${url.host} returned ${reply.status} for ${path}: ${code || 'no code'}: ${reason}`;
    if (/checksum/i.test(reason) || reply.json['error'] === undefined)
      throw new SealError('unreachable', message);
    const isWrongKey = code === 'INVALID_ARGUMENT' && path.endsWith(':decrypt');
    throw new SealError(isWrongKey ? 'wrong-key' : kindOfStatus(reply.status), message);
  }

  async #authorization(): Promise<Readonly<Record<string, string>>> {
    const { credentials } = this.#config;
    try {
      this.#auth ??= await googleAuthClient(credentials);
      const { token } = await this.#auth.getAccessToken();
      const project = this.#auth.quotaProjectId;
      return { authorization: `Bearer ${token}`, ...(project && { 'x-goog-user-project': project }) };
    } catch (error) {
      this.#auth = undefined;
      const status = fieldOf(error, 'response', 'status');
      const wasSent = fieldOf(error, 'config') !== undefined;
      const isOutage = wasSent && (typeof status !== 'number' || kindOfStatus(status) === 'unreachable');
      const source =
        credentials === undefined ? 'the metadata service ("credentials" is not set)' : '"credentials"';
      throw new SealError(
        isOutage ? 'unreachable' : 'denied',
        `could not get a Google access token with ${source}: ${quoted(messageOf(error))}`,
      );
    }
  }
}

function withChecksum(field: string, bytes: Bytes): object {
  return { [field]: toBase64(bytes), [`${field}Crc32c`]: String(crc32c(bytes)) };
}

function checked(reply: JsonReply, field: string): Bytes {
  const bytes = fromBase64(requiredText(reply, field));
  const checksum = reply.json[`${field}Crc32c`];
  if (checksum !== undefined && Number(checksum) !== crc32c(bytes)) throw corrupted();
  return bytes;
}

function corrupted(): SealError {
  return new SealError(
    'unreachable',
    'a request to Cloud KMS or its response was corrupted in transit: checksum mismatch',
  );
}
