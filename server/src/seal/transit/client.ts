/**
 * Encrypts with a key of the transit engine of Vault, OpenBao or Holdfast. The ciphertext is JSON that names mount and key.
 * `unwrapForeign` decrypts a value that Vault or OpenBao wrapped, which is the engine's plain ciphertext.
 */
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log } from '@holdfast/core/base/env';
import type { TrackerEnv } from '@holdfast/core/base/jobs';
import { fieldOf } from '@holdfast/core/base/parsed';
import {
  type ForeignCiphertext,
  type KeyScope,
  SealError,
  type SealErrorKind,
  type WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';
import { asSealError } from '@holdfast/core/storage/seal/seal-calls';
import { jsonObjectOf } from '../../outside/configured.ts';
import { fromBase64, type JsonReply, kindOfStatus, requiredText, toBase64 } from '../http.ts';
import { type Access, decryptWithEither, KeyNotCreated, type KeyService } from '../key-service.ts';
import { reasonOf, TransitConnection } from './connection.ts';
import { renewToken } from './renewal.ts';
import type { TransitConfig, TransitKey } from './settings.ts';

const ADVICE: Readonly<Partial<Record<SealErrorKind, string>>> = {
  denied: 'the token is missing, expired or revoked, or lacks "update" on this path',
  'key-unusable': 'check mount_path, key_name and namespace, and that the key and its version still exist',
  'wrong-key': 'this is not the key that wrapped the value',
};

export class TransitClient implements KeyService {
  readonly #config: TransitConfig;
  readonly #log: Log;
  readonly #access: Access;
  readonly #env: TrackerEnv | undefined;
  readonly #connection: TransitConnection;
  readonly #closed = new AbortController();
  #renewal: { readonly token: string; readonly stop: AbortController } | undefined;

  constructor(config: TransitConfig, log: Log, access: Access, env?: TrackerEnv) {
    this.#config = { ...config, renews: config.renews && access === 'full' };
    this.#access = access;
    this.#env = env;
    this.#log = log;
    this.#connection = new TransitConnection(config);
    if (config.tls.skipVerify)
      log.write('warn', "tls_skip_verify is set: the transit server's certificate is not verified");
    this.#keepRenewing(config.token);
  }

  async wrap(plaintext: Bytes, signal: AbortSignal): Promise<WrappedKey> {
    const { key, keyIdPrefix, namespace } = this.#config;
    if (this.#access === 'read-only') await this.#mustExist(key, signal);
    const reply = await this.#call('encrypt', key, { plaintext: toBase64(plaintext) }, signal);
    const ciphertext = requiredText(reply, 'data', 'ciphertext');
    const [, version] = ciphertext.split(':');
    const path = [namespace?.replace(/\/+$/, ''), key.mount, key.name, version].filter(Boolean).join('/');
    return {
      keyId: keyIdPrefix + path,
      ciphertext: new TextEncoder().encode(JSON.stringify({ ...key, ciphertext })),
    };
  }

  async unwrap(wrapped: WrappedKey, signal: AbortSignal, scope: KeyScope): Promise<Bytes> {
    const { mount, name, ciphertext } = jsonObjectOf(wrapped.ciphertext);
    if (!isPath(mount) || !isPath(name) || typeof ciphertext !== 'string')
      throw new SealError('wrong-key', 'the value was not wrapped by a transit seal');
    const configured = this.#config.key;
    const earlier = mount === configured.mount && name === configured.name ? undefined : { mount, name };
    return decryptWithEither({ configured, earlier }, scope, (key) => this.#decrypt(key, ciphertext, signal));
  }

  unwrapForeign({ ciphertext }: ForeignCiphertext, signal: AbortSignal): Promise<Bytes> {
    return this.#decrypt(this.#config.key, new TextDecoder().decode(ciphertext), signal);
  }

  close(): void {
    this.#closed.abort();
  }

  /**
   * Throws if the key does not exist, without creating it as an encryption would. A seal's token may be unable to read keys, so
   * this attempts a decryption, which looks the key up first.
   */
  async #mustExist(key: TransitKey, signal: AbortSignal): Promise<void> {
    const error = await this.#decrypt(key, 'none', signal).then(() => undefined, asSealError);
    if (error === undefined || error.kind === 'wrong-key') return;
    if (!/key not found/.test(error.message)) throw error;
    const paths = [`${key.mount}/encrypt/${key.name}`];
    const { json } = await this.#connection.post('sys/capabilities-self', { paths }, signal);
    const granted = fieldOf(json, 'data', 'capabilities');
    const mayCreate = Array.isArray(granted) && (granted.includes('create') || granted.includes('root'));
    throw mayCreate ? new KeyNotCreated(`${key.mount} has no key "${key.name}"`) : error;
  }

  async #decrypt(key: TransitKey, ciphertext: string, signal: AbortSignal): Promise<Bytes> {
    return fromBase64(
      requiredText(await this.#call('decrypt', key, { ciphertext }, signal), 'data', 'plaintext'),
    );
  }

  async #call(
    operation: 'encrypt' | 'decrypt',
    key: TransitKey,
    body: object,
    signal: AbortSignal,
  ): Promise<JsonReply> {
    this.#keepRenewing(await this.#connection.token());
    const path = `${key.mount}/${operation}/${key.name}`;
    const reply = await this.#connection.post(path, body, signal);
    if (reply.status === 200) return reply;
    const reason = reasonOf(reply);
    const kind = kindOf(reply, reason);
    const advice = ADVICE[kind] === undefined ? '' : `; ${ADVICE[kind]}`;
    throw new SealError(
      kind,
      `${this.#config.address} returned ${reply.status} for ${path} (${reason})${advice}`,
    );
  }

  #keepRenewing(token: string): void {
    if (!this.#config.renews || token === '' || token === this.#renewal?.token) return;
    this.#renewal?.stop.abort();
    this.#renewal = { token, stop: new AbortController() };
    void renewToken(
      this.#connection,
      this.#log,
      AbortSignal.any([this.#closed.signal, this.#renewal.stop.signal]),
      this.#env,
    );
  }
}

function kindOf({ status, json }: JsonReply, reason: string): SealErrorKind {
  // A load balancer's page, or plain HTTP sent to a TLS port.
  if (!Array.isArray(json['errors'])) return 'unreachable';
  if (/missing client token/.test(reason)) return 'denied';
  if (/message authentication failed|version is too new|invalid ciphertext/.test(reason)) return 'wrong-key';
  return kindOfStatus(status);
}

/** A stored value must not send the token to another API path. */
function isPath(value: unknown): value is string {
  return typeof value === 'string' && value.split('/').every((part) => !/^\.{0,2}$/.test(part));
}
