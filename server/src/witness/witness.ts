/**
 * Code shared by all types of witness: a deadline for each call, and connection management.
 *
 * A call has a session to itself, and only a session that has just responded is used again. So no call waits behind another one,
 * and a connection that has gone silent costs one call. Nothing is retried: a swap that was applied would conflict with itself.
 */
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import type { Versioned, WitnessStore } from '@holdfast/core/replication/dr/witness/store';
import type { WitnessConfig } from '../config/witness-stanza.ts';

/** The most calls in progress, including those that their callers have abandoned. */
const CALLS_MAX = 16;
/** Added to the deadline, in ms, so that the client library's own timeout fires first. Its error message is more specific. */
const GRACE_MS = 100;

/** A connection to the witness, opened by its first call. */
export interface Session {
  read(name: string): Promise<Versioned | undefined>;
  /**
   * Writes `value` if the record has the version `expected` (undefined: if it does not exist). Resolves to the new version, or to
   * undefined on a conflict. Sends no write once `signal` is aborted.
   */
  swap: WitnessStore['swap'];
  remove(name: string): Promise<void>;
  /** Closes the connection. A call in progress fails. */
  close(): void;
}

/** What the configuration does not name: ARNs, AWS key IDs, service accounts, and the role behind a pooler. */
const IDENTITIES = /\barn:[^\s"']+|\bA[KS]IA[A-Z\d]+|[\w.+-]{1,64}@[\w.-]+|(?<=\b(?:user|role) ")[^"]+/g;

/**
 * The errors of a witness appear in the DR status, which needs no token. They must not reveal whose credentials it uses. Replaces
 * user names, key IDs and other identities in `message` with "[redacted]".
 */
function withoutIdentities(message: string, config: WitnessConfig): string {
  const names = namesIn(config).flatMap((name) => (name ? RegExp.escape(name) : []));
  const patterns = [IDENTITIES, ...names.map((name) => new RegExp(`(?<!\\w)${name}(?!\\w)`, 'g'))];
  return patterns.reduce((text, pattern) => text.replace(pattern, '[redacted]'), message);
}

function namesIn(config: WitnessConfig): readonly (string | undefined)[] {
  switch (config.type) {
    case 'etcd':
      return [config.login?.username];
    case 'postgresql':
      return [config.address.user];
    case 's3':
      return [config.bucket.aws_access_key_id, config.bucket.aws_s3_kms_key];
  }
}

export class Witness implements WitnessStore {
  readonly type: string;
  readonly location: string;
  readonly #config: WitnessConfig;
  readonly #newSession: () => Session;
  readonly #busy = new Set<Session>();
  #idle: Session | undefined;
  #isClosed = false;

  constructor(config: WitnessConfig, newSession: () => Session) {
    this.type = config.type;
    this.location = config.location;
    this.#config = config;
    this.#newSession = newSession;
  }

  read(name: string, signal: Signal): Promise<Versioned | undefined> {
    return this.#call(signal, (session) => session.read(name));
  }

  swap(
    name: string,
    expected: string | undefined,
    value: string,
    signal: Signal,
  ): Promise<string | undefined> {
    return this.#call(signal, (session) => session.swap(name, expected, value, signal));
  }

  remove(name: string, signal: Signal): Promise<void> {
    return this.#call(signal, (session) => session.remove(name));
  }

  close(): void {
    this.#isClosed = true;
    for (const session of [this.#idle, ...this.#busy]) session?.close();
    this.#idle = undefined;
  }

  /** An abandoned call runs on until its deadline, so that a connection that is slow to open serves the next one. */
  async #call<T>(signal: Signal, work: (session: Session) => Promise<T>): Promise<T> {
    if (signal.aborted) throw signal.reason;
    if (this.#isClosed) throw new Fault('the server is shutting down');
    if (this.#busy.size >= CALLS_MAX) this.#dropOldest();
    const session = this.#idle ?? this.#newSession();
    this.#idle = undefined;
    this.#busy.add(session);
    return orAborted(this.#run(session, work, signal), signal);
  }

  async #run<T>(session: Session, work: (session: Session) => Promise<T>, signal: Signal): Promise<T> {
    const { requestTimeoutMs } = this.#config;
    const deadline = AbortSignal.timeout(Math.ceil(requestTimeoutMs) + GRACE_MS);
    let hasAnswered = true;
    try {
      return await orAborted(work(session), deadline);
    } catch (error) {
      // A swap that was never sent has left its connection usable.
      hasAnswered = signal.aborted && error === signal.reason;
      if (deadline.aborted) throw new Fault(`no response within ${requestTimeoutMs / 1000} s`);
      throw new Fault(withoutIdentities(messageOf(error), this.#config));
    } finally {
      const isOpen = this.#busy.delete(session) && !this.#isClosed;
      if (isOpen && hasAnswered && this.#idle === undefined) this.#idle = session;
      else session.close();
    }
  }

  #dropOldest(): void {
    const [oldest] = this.#busy;
    if (oldest !== undefined && this.#busy.delete(oldest)) oldest.close();
  }
}
