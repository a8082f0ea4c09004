/** What automatic failover adds to the heartbeats. An empty text stands for none. */
import { SECONDARIES_MAX } from '../../../base/limits.ts';
import { flag, list, number, type Of, oneOf, shown, struct, text, whole } from '../../link/frames/fields.ts';
import { FAILOVER_MODES } from './settings.ts';

const REASON = shown(300);
/** The secondaries of a primary, and those of the one before it. */
const RIVALS_MAX = 2 * SECONDARIES_MAX;

/** In a pong. A permit holds only under the settings beside it. */
export const FAILOVER_TERMS = struct({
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
  /** Without it the heartbeat counts as none: the secondary keeps its permit, and its delay runs. */
  isAsking: flag,
  /** The stamp of the primary's last write to the record. */
  permit: text,
  /** Why there is no permit. */
  reason: REASON,
  recordId: text,
});
export type FailoverTerms = Of<typeof FAILOVER_TERMS>;

/** In a ping. */
export const FAILOVER_REPORT = struct({
  /** Why this secondary would not promote itself. */
  obstacle: REASON,
  /** The record that it looked for last, and the stamp or the error that it found. */
  recordId: text,
  stamp: text,
  witnessError: REASON,
});
export type FailoverReport = Of<typeof FAILOVER_REPORT>;
