/**
 * The secondaries that a primary has enrolled, one row each. A row is created with the activation token, so it exists before the
 * secondary first connects, and is deleted when the ID is revoked. A pin is the hash of a certificate's public key. After a root
 * key rotation the primary renews each secondary's credentials, and keeps them as offers until the secondary confirms one.
 */

import { toHex, utf8 } from '../../../base/bytes.ts';
import { SECONDARIES_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { ENROLL_TEXT } from './texts.ts';

export type EnrolledSecondary = {
  readonly id: string;
  /**
   * The pin of its certificate: the SHA-256 of the public key info, in hex. The primary identifies the secondary by it, so
   * deleting this row shuts out a revoked secondary (R23).
   */
  readonly pin: string;
  /** Unix time, ms. */
  readonly created: number;
  /** The activation token must be used before this time. */
  readonly expires: number;
  /** ID of the cluster that used the token, undefined until one has. Any other cluster is refused. */
  readonly usedBy: string | undefined;
  /**
   * The X25519 key, base64, to which root keys are encrypted for it: the key that its activation token was encrypted
   * to, or else the key of its first request. Its certificate alone therefore decrypts no root key.
   */
  readonly packageKey?: string | undefined;
  /** The ID of the root key when the activation token was issued. Undefined before the first rotation. */
  readonly tokenRotation?: string | undefined;
  /**
   * The root key ID after the last rekey that its unused, wrapped token has survived. Unwrapping the token then issues a new
   * certificate.
   */
  readonly reissueAfter?: string | undefined;
  /** The root key rotation after which `pin` and `packageKey` were renewed. */
  readonly rotation?: string | undefined;
  /** The pin under which it knows its primary. Absent until the first rotation after its enrolment. */
  readonly primaryPin?: string | undefined;
  /** Renewed credentials that it may have stored, newest first. All are valid until it confirms one. */
  readonly offers?: readonly CredentialOffer[] | undefined;
  /** The pin of its activation token, once that is replaced. */
  readonly firstPin?: string | undefined;
};

/** Renewed credentials that a secondary has not confirmed yet. */
export type CredentialOffer = {
  readonly pin: string;
  readonly packageKey: string;
  readonly rotation: string;
  readonly primaryPin: string;
};

export function pinsOf(row: EnrolledSecondary): readonly string[] {
  return [row, ...(row.offers ?? [])].map(({ pin }) => pin);
}

export function holdsPin(row: EnrolledSecondary | undefined, pin: string): boolean {
  return row !== undefined && pinsOf(row).includes(pin);
}

export function holdsPackageKey(row: EnrolledSecondary, key: string): boolean {
  return [row, ...(row.offers ?? [])].some(({ packageKey }) => packageKey === key);
}

/** Whether both rows stem from one activation token. */
export function isSameEnrolment(
  one: EnrolledSecondary | undefined,
  other: EnrolledSecondary | undefined,
): boolean {
  return (one?.firstPin ?? one?.pin) === (other?.firstPin ?? other?.pin);
}

/**
 * Whether the activation token has expired. A rotation also invalidates an unused token's certificate, because the old keys
 * decrypt it from a snapshot or the WAL.
 */
export function isExpired(row: EnrolledSecondary, now: number, rotation: string | undefined): boolean {
  return row.usedBy === undefined && (now > row.expires || row.tokenRotation !== rotation);
}

/** The secondaries whose credentials are older than `rotation`. */
export function unrenewed<Row extends EnrolledSecondary>(
  rows: readonly Row[],
  rotation: string | undefined,
): readonly Row[] {
  return rows.filter((row) => row.usedBy !== undefined && row.rotation !== rotation);
}

/** Vault's generic name pattern: letters, digits and "_", with "." and "-" inside. */
const ID_PATTERN = /^\w(?:[\w.-]{0,126}\w)?$/;

export function checkSecondaryId(id: string): void {
  if (id === '') throw badRequest(ENROLL_TEXT.missingId);
  if (!ID_PATTERN.test(id)) throw badRequest(ENROLL_TEXT.badId);
}

/** The rows under one storage prefix. Each kind of replication has its own prefix, and may add fields to a row. */
export class SecondaryRegistry<Row extends EnrolledSecondary> {
  readonly #prefix: string;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** Sorted by ID. */
  async list(tx: ReadTx): Promise<readonly Row[]> {
    const rows: Row[] = [];
    for (const key of await tx.scan(this.#prefix, SECONDARIES_MAX)) {
      const row = await getJson<Row>(tx, key);
      if (row !== undefined) rows.push(row);
    }
    return rows.sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  find(tx: ReadTx, id: string): Promise<Row | undefined> {
    return getJson<Row>(tx, this.#keyOf(id));
  }

  /** Refusal 400 when the ID is taken or the registry is full. */
  async add(tx: Tx, row: Row): Promise<void> {
    const known = await this.list(tx);
    if (known.some((other) => other.id === row.id)) throw badRequest(ENROLL_TEXT.duplicateId(row.id));
    if (known.length >= SECONDARIES_MAX) throw badRequest(ENROLL_TEXT.tooManySecondaries(SECONDARIES_MAX));
    this.save(tx, row);
  }

  /** Refusal 400 when the ID is unknown. */
  async remove(tx: Tx, id: string): Promise<void> {
    if ((await this.find(tx, id)) === undefined) throw badRequest(ENROLL_TEXT.noSuchSecondary(id));
    tx.delete(this.#keyOf(id));
  }

  /** Writes a row without the checks of `add`. */
  save(tx: Tx, row: Row): void {
    putJson(tx, this.#keyOf(row.id), row);
  }

  /** An ID may contain characters that a storage key should not, so the key holds its hex form. */
  #keyOf(id: string): string {
    return this.#prefix + toHex(utf8(id));
  }
}
