/** The auto seals of a running server, as core uses them. */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log, Signal } from '@holdfast/core/base/env';
import {
  type KeyScope,
  type KeyWrapper,
  SealError,
  type SealSettings,
  type WrappedKey,
} from '@holdfast/core/seal/key-wrapper';
import type { SealConfig, SealsConfig } from '../config/seal-stanza.ts';
import type { KeyService } from './key-service.ts';

/** Of one call, with loading the library and fetching credentials. */
const CALL_MS_MAX = 20_000;

export class Seals {
  readonly #log: Log;
  readonly #open = new Map<SealConfig, Promise<KeyService>>();
  #settings: SealSettings;

  constructor(config: SealsConfig, log: Log) {
    this.#log = log;
    this.#settings = this.#start(config);
  }

  /** The same object until the next reload. */
  current(): SealSettings {
    return this.#settings;
  }

  /** A rewrap that is under way may still use an old seal, which then opens again until the next reload. */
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

  /** Opens each at once: a transit token needs renewing even while nobody uses the seal. */
  #start({ seals, ...switches }: SealsConfig): SealSettings {
    for (const seal of seals) void this.#serviceOf(seal);
    return { wrappers: seals.map((seal) => this.#wrapperOf(seal)), ...switches };
  }

  #serviceOf(seal: SealConfig): Promise<KeyService> {
    const known = this.#open.get(seal);
    if (known !== undefined) return known;
    const service = seal.open(this.#log.named(seal.name));
    this.#open.set(seal, service);
    // The next call tries again, and reports the failure.
    service.catch(() => this.#open.delete(seal));
    return service;
  }

  #wrapperOf(seal: SealConfig): KeyWrapper {
    const { type, name, priority, disabled } = seal;
    return {
      ...{ type, name, priority, disabled },
      wrap: (plaintext: Bytes, signal: Signal) =>
        withDeadline(signal, async (ended) => (await this.#serviceOf(seal)).wrap(plaintext, ended)),
      unwrap: (wrapped: WrappedKey, signal: Signal, scope: KeyScope = 'any-key') =>
        withDeadline(signal, async (ended) => (await this.#serviceOf(seal)).unwrap(wrapped, ended, scope)),
      reread: () => {
        const files = seal.reread();
        if (files === 'changed') this.#close(seal);
        return files instanceof SealError ? files : undefined;
      },
    };
  }
}

/** Settles in time even if a cloud's library ignores the signal, and rejects only with SealError. */
async function withDeadline<T>(signal: Signal, call: (ended: AbortSignal) => Promise<T>): Promise<T> {
  const ending = new AbortController();
  const gaveUp = Promise.withResolvers<never>();
  const end = (why: string) => {
    gaveUp.reject(new SealError('unreachable', why));
    ending.abort();
  };
  const cancel = () => end('the key service had not responded when the call was cancelled');
  const timer = setTimeout(
    end,
    CALL_MS_MAX,
    `the key service did not respond within ${CALL_MS_MAX / 1000} s`,
  );
  signal.addEventListener('abort', cancel, { once: true });
  if (signal.aborted) cancel();
  try {
    return await Promise.race([gaveUp.promise, ...(signal.aborted ? [] : [call(ending.signal)])]);
  } catch (error) {
    throw error instanceof SealError ? error : new SealError('unreachable', messageOf(error));
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', cancel);
  }
}
