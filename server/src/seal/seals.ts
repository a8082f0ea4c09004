/**
 * Holds the key service clients of a server's auto seals, and gives them to core as `KeyWrapper`s. A wrapper's `reread` reads the
 * files that its seal refers to again, and reopens the client if they have changed. `unwrapForeign` decrypts a value that Vault
 * or OpenBao wrapped.
 */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log, Signal } from '@holdfast/core/base/env';
import type { TrackerEnv } from '@holdfast/core/base/jobs';
import {
  type ForeignCiphertext,
  type KeyScope,
  type KeyWrapper,
  SealError,
  type SealSettings,
  type WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';
import type { SealConfig, SealsConfig } from '../config/seal-stanza.ts';
import type { Access, KeyService } from './key-service.ts';
import { SEAL_TYPES } from './seal-types.ts';

export class Seals {
  readonly #log: Log;
  readonly #access: Access;
  readonly #env: TrackerEnv | undefined;
  readonly #open = new Map<SealConfig, Promise<KeyService>>();
  #settings: SealSettings;

  constructor(config: SealsConfig, log: Log, access: Access = 'full', env?: TrackerEnv) {
    this.#access = access;
    this.#env = env;
    this.#log = log;
    this.#settings = this.#start(config);
  }

  /** The current seal settings. It is the same object until the next reload. */
  current(): SealSettings {
    return this.#settings;
  }

  /** Applies a new configuration. A rewrap in progress may still use an old seal, which is then reopened until the next reload. */
  reload(config: SealsConfig): void {
    this.close();
    this.#settings = this.#start(config);
  }

  close(): void {
    for (const seal of this.#open.keys()) this.#close(seal);
  }

  #close(seal: SealConfig): void {
    this.#open.get(seal)?.then(
      (opened) => opened.close?.(),
      () => undefined,
    );
    this.#open.delete(seal);
  }

  /** Opens each seal immediately: a transit token needs renewing even while the seal is unused. */
  #start({ seals, ...switches }: SealsConfig): SealSettings {
    for (const seal of seals) void this.#serviceOf(seal);
    return { wrappers: seals.map((seal) => this.#wrapperOf(seal)), ...switches };
  }

  #serviceOf(seal: SealConfig): Promise<KeyService> {
    const known = this.#open.get(seal);
    if (known !== undefined) return known;
    const service = seal.open(this.#log.named(seal.name), this.#access, this.#env);
    this.#open.set(seal, service);
    // The next call tries again, and reports the failure.
    service.catch(() => this.#open.delete(seal));
    return service;
  }

  #wrapperOf(seal: SealConfig): KeyWrapper {
    const { type, name, priority, disabled } = seal;
    return {
      ...{ type, name, priority, disabled },
      isMetered: SEAL_TYPES.get(type)?.isMetered === true,
      wrap: (plaintext: Bytes, signal: Signal) =>
        abortable(signal, async (ended) => (await this.#serviceOf(seal)).wrap(plaintext, ended)),
      unwrap: (wrapped: WrappedKey, signal: Signal, scope: KeyScope = 'any-key') =>
        abortable(signal, async (ended) => (await this.#serviceOf(seal)).unwrap(wrapped, ended, scope)),
      unwrapForeign: (foreign: ForeignCiphertext, signal: Signal) =>
        abortable(signal, async (ended) => (await this.#serviceOf(seal)).unwrapForeign(foreign, ended)),
      reread: () => {
        const files = seal.reread();
        if (files === 'changed') this.#close(seal);
        return files instanceof SealError ? files : undefined;
      },
    };
  }
}

/** Core sets the deadline, and stops waiting by itself. The libraries need its signal as an AbortSignal. */
async function abortable<T>(signal: Signal, call: (ended: AbortSignal) => Promise<T>): Promise<T> {
  const ending = new AbortController();
  const cancel = () => ending.abort();
  signal.addEventListener('abort', cancel, { once: true });
  if (signal.aborted) cancel();
  try {
    return await call(ending.signal);
  } catch (error) {
    if (signal.aborted) throw new SealError('unreachable', 'the call to the key service was cancelled');
    throw error instanceof SealError ? error : new SealError('unreachable', messageOf(error));
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}
