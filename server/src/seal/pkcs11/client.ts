/**
 * Encrypts with a key in an HSM. The vendor's library runs in a process of its own, because it may block, crash or keep a dead
 * connection. After any failure that process is ended, so the next call loads the library and logs in again. `unwrapForeign`
 * decrypts a value that OpenBao wrapped.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { assert } from '@holdfast/core/base/assert';
import type { Bytes } from '@holdfast/core/base/bytes';
import { Mutex } from '@holdfast/core/base/mutex';
import {
  type ForeignCiphertext,
  type KeyScope,
  SealError,
  type WrappedKey,
} from '@holdfast/core/storage/seal/key-wrapper';
import { startProcess } from '../../threads/programs.ts';
import { type Access, KeyNotCreated, type KeyService } from '../key-service.ts';
import { covers, foreignEnvelope, parseEnvelope } from './envelope.ts';
import type { Reply, Request } from './serve.ts';
import type { Pkcs11Config } from './settings.ts';

/** The timeout for C_Finalize, which frees the session in the HSM. */
const EXIT_MS_MAX = 2000;

export class Pkcs11Client implements KeyService {
  readonly #mutex = new Mutex();
  readonly #config: Pkcs11Config;
  readonly #access: Access;
  /** True until the configured key is known to have existed. Its loss is a failure to report, not a reason to generate a new key. */
  #mayGenerate: boolean;
  #process: ChildProcess | undefined;
  /** An HSM locks its user after a few wrong PINs, so a rejected one is not tried again. */
  #rejectedPin: SealError | undefined;

  constructor(config: Pkcs11Config, access: Access) {
    this.#access = access;
    this.#config = config;
    this.#mayGenerate = config.generatesKey;
  }

  async wrap(plaintext: Bytes, signal: AbortSignal): Promise<WrappedKey> {
    const isWithheld = this.#mayGenerate && this.#access === 'read-only';
    const reply = await this.#call(
      { kind: 'wrap', config: this.#config, bytes: plaintext, mayGenerate: this.#mayGenerate && !isWithheld },
      signal,
    ).catch((error: Error) => {
      throw isWithheld && /^the token has no /.test(error.message) ? new KeyNotCreated(error.message) : error;
    });
    assert(reply.kind === 'wrapped', 'the HSM process answers the request it was sent');
    this.#mayGenerate = false;
    return { keyId: reply.keyId, ciphertext: new Uint8Array(reply.ciphertext) };
  }

  async unwrap({ ciphertext }: WrappedKey, signal: AbortSignal, scope: KeyScope): Promise<Bytes> {
    if (covers(this.#config.key, parseEnvelope(ciphertext).key)) this.#mayGenerate = false;
    const reply = await this.#call(
      { kind: 'unwrap', config: this.#config, bytes: ciphertext, scope },
      signal,
    );
    assert(reply.kind === 'unwrapped', 'the HSM process answers the request it was sent');
    const { buffer, byteOffset, length } = reply.plaintext;
    return new Uint8Array(buffer, byteOffset, length);
  }

  unwrapForeign(foreign: ForeignCiphertext, signal: AbortSignal): Promise<Bytes> {
    const ciphertext = Buffer.from(JSON.stringify(foreignEnvelope(foreign, this.#config)));
    return this.unwrap({ keyId: foreign.keyId, ciphertext }, signal, 'any-key');
  }

  close(): void {
    void this.#mutex.run(async () => this.#endProcess());
  }

  #call(request: Request, signal: AbortSignal): Promise<Reply> {
    return this.#mutex.run(async () => {
      if (this.#rejectedPin !== undefined) throw this.#rejectedPin;
      const hadSession = this.#process !== undefined;
      let reply = await this.#sendRequest(request, signal);
      // The session may predate an outage of the token.
      if (reply.kind === 'failed' && hadSession) reply = await this.#sendRequest(request, signal);
      if (reply.kind !== 'failed') return reply;
      if (reply.error !== 'denied') throw new SealError(reply.error, reply.message);
      const advice =
        'correct the PIN, then send SIGHUP or restart; it is not retried, because the HSM would lock it';
      this.#rejectedPin = new SealError('denied', `${reply.message}: ${advice}`);
      throw this.#rejectedPin;
    });
  }

  async #sendRequest(request: Request, signal: AbortSignal): Promise<Reply> {
    signal.throwIfAborted();
    this.#process ??= this.#start();
    const child = this.#process;
    const answered = new AbortController();
    const options = { signal: AbortSignal.any([signal, answered.signal]) };
    const failed = (why: string): Reply => ({
      kind: 'failed',
      error: 'unreachable',
      message: `the process for the PKCS#11 library ${request.config.lib} ${why}`,
    });
    child.send(request);
    const reply: Reply = await Promise.race([
      once(child, 'message', options).then(([message]) => message),
      once(child, 'exit', options).then(([code, name]) =>
        failed(`ended with ${name ?? `exit code ${code}`}`),
      ),
    ]).catch((error: Error) => failed(`failed: ${error.message}`));
    answered.abort();
    if (reply.kind === 'failed') this.#endProcess();
    return reply;
  }

  #start(): ChildProcess {
    const child = startProcess('hsm');
    // A call in progress gets the error too.
    child.on('error', () => undefined);
    child.unref();
    child.channel?.unref();
    return child;
  }

  #endProcess(): void {
    const child = this.#process;
    this.#process = undefined;
    if (child?.connected) child.disconnect();
    setTimeout(() => child?.kill('SIGKILL'), EXIT_MS_MAX).unref();
  }
}
