/**
 * Parses the status of an attempt, the key ceremony that generates a DR operation token, and derives its stage as this browser
 * sees it. Pure.
 */

import type { Json } from '../../api/call.ts';
import { number, object, text } from '../../cluster/json-fields.ts';

export type Attempt = {
  readonly nonce: string;
  readonly started: boolean;
  readonly progress: number;
  readonly required: number;
  readonly failedRounds: number;
  readonly complete: boolean;
  readonly encodedToken: string;
  readonly pgpFingerprint: string;
  readonly otpLength: number;
  /** How the attempt before this one ended. */
  readonly last:
    | { readonly nonce: string; readonly outcome: string; readonly encodedToken: string }
    | undefined;
};

export function parseAttempt(json: Json): Attempt {
  const last = object(json['last_attempt']);
  return {
    nonce: text(json['nonce']),
    started: json['started'] === true,
    progress: number(json['progress']) ?? 0,
    required: number(json['required']) ?? 0,
    failedRounds: number(json['failed_rounds']) ?? 0,
    complete: json['complete'] === true,
    encodedToken: text(json['encoded_token']) || text(json['encoded_root_token']),
    pgpFingerprint: text(json['pgp_fingerprint']),
    otpLength: number(json['otp_length']) ?? 0,
    last: last && {
      nonce: text(last['nonce']),
      outcome: text(last['outcome']),
      encodedToken: text(last['encoded_token']),
    },
  };
}

/**
 * The secrets of an attempt that this browser holds: the one-time password, the nonce, and the encoded token if the last key was
 * entered here.
 */
export type HeldSecrets = {
  readonly otp: string | undefined;
  /** Nonce of the attempt that was started here. */
  readonly nonce: string | undefined;
  readonly encoded: string | undefined;
};

export type Stage =
  | 'idle'
  | 'running'
  /** Started here, but another attempt has taken its place. */
  | 'replaced'
  /** Started here, and cancelled in another browser. */
  | 'cancelled'
  | 'finished'
  | 'finished-elsewhere';

/**
 * Returns the stage to show. It is `finished` if this browser received the encoded token, and `finished-elsewhere` if the attempt
 * was started here but its last key was entered in another browser.
 */
export function attemptStage(attempt: Attempt, held: HeldSecrets): Stage {
  if (held.encoded !== undefined) return 'finished';
  if (attempt.started) {
    return held.nonce === undefined || held.nonce === attempt.nonce ? 'running' : 'replaced';
  }
  if (held.nonce === undefined) return 'idle';
  const mine = attempt.last?.nonce === held.nonce;
  return mine && attempt.last?.outcome === 'cancelled' ? 'cancelled' : 'finished-elsewhere';
}
