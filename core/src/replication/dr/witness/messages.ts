/**
 * The fields that automatic failover adds to the heartbeats: terms in the primary's pong, and a report in the secondary's ping. A
 * stamp identifies one write to the record at the witness. A grant is the secondary's renewal of the primary's write lease. "The
 * pair" is the primary and the secondary that may take over. An empty string means none.
 */
import { SECONDARIES_MAX } from '../../../base/limits.ts';
import {
  appended,
  flag,
  list,
  mapped,
  number,
  type Of,
  oneOf,
  shown,
  struct,
  text,
  whole,
} from '../../link/frames/fields.ts';
import { FAILOVER_MODES, type FailoverSettings } from './settings.ts';

const REASON = shown(300);
/** The limit of `rivals`, the clusters whose grants the lease needs: the secondaries of a primary, and those of the one before it. */
const RIVALS_MAX = 2 * SECONDARIES_MAX;

/** What the primary tells the secondary to do: disarm (`open`), keep its state, or arm. No stamp looks like these. */
export const PERMITS = { open: '', unchanged: 'unchanged', armed: 'armed' } as const;

const SENT_TERMS = struct({
  settings: struct({
    mode: oneOf('mode of automatic failover', FAILOVER_MODES),
    secondary: text,
    delayMs: whole,
    maxLossMs: whole,
    ttlMs: whole,
    cooldownMs: whole,
    stopReads: flag,
    paused: flag,
    revision: number,
    primaryClusterId: text,
    secondaryClusterId: text,
    cooldownUntil: whole,
    isTtlChosen: flag,
    rivals: list(RIVALS_MAX, text),
  }),
  /**
   * Whether the primary requests a grant. If it does not, the secondary counts the time towards its failover delay, and `permit`
   * can arm it but not disarm it.
   */
  isAsking: flag,
  /** One of `PERMITS`. The stamp of the primary's last write to the record also means `armed`. */
  permit: text,
  /** Why the pair is not armed. */
  reason: REASON,
  recordId: text,
  /** The primary understands `isUnstored` in a grant. A secondary of 0.5.0 reads it. */
  takesUnstored: appended(flag, false),
  /** For how long the primary has been unable to serve clients; 0 if it can. */
  unfitMs: appended(whole, 0),
  /** One of the settings. */
  losslessRenewals: appended(flag, true),
});
type SentTerms = Of<typeof SENT_TERMS>;
export type FailoverTerms = Omit<SentTerms, 'settings' | 'losslessRenewals'> & {
  readonly settings: FailoverSettings;
};

/** The automatic failover fields of a pong. */
export const FAILOVER_TERMS = mapped<SentTerms, FailoverTerms>(
  SENT_TERMS,
  (terms) => ({ ...terms, losslessRenewals: terms.settings.losslessRenewals }),
  ({ losslessRenewals, ...terms }) =>
    losslessRenewals === false ? { ...terms, settings: { ...terms.settings, losslessRenewals } } : terms,
);

/** The automatic failover fields of a ping. */
export const FAILOVER_REPORT = struct({
  /** Why this secondary would not promote itself. */
  obstacle: REASON,
  /** The record that it looked for last, and the stamp or the error that it found. */
  recordId: text,
  stamp: text,
  witnessError: REASON,
});
export type FailoverReport = Of<typeof FAILOVER_REPORT>;
