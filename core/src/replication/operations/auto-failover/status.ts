/**
 * The state of automatic failover as the API, the readiness checks and the gauges show it. "The pair" is the primary and its
 * designated secondary, the one that may promote itself. Pure.
 */

import type { AutoFailoverStatus, RejoinStatus, WitnessStatus } from '@holdfast/api/auto-failover';
import { AUTO_FAILOVER, WITNESS } from '@holdfast/api/checks';
import type { Check } from '@holdfast/api/failover';
import type { Role } from '../../dr/role.ts';
import type { FailoverView, WitnessView } from '../../dr/witness/view.ts';
import { reasonOf, timeOrNull } from '../../skeleton/words.ts';
import { finding } from '../findings/table.ts';
import type { GaugeValues } from '../gauges.ts';
import type { FailoverRecords } from './records.ts';

const OBSERVING = 'the mode is "observe": a failover would only be recorded';

export function autoFailoverStatusOf(
  view: FailoverView,
  records: FailoverRecords,
  rejoin: RejoinStatus | null,
): AutoFailoverStatus {
  const { settings, witness } = view;
  const isObserving = view.armed && settings.mode === 'observe';
  return {
    mode: settings.mode,
    secondary: settings.secondary,
    delay: settings.delayMs / 1000,
    max_loss: settings.maxLossMs / 1000,
    ttl: settings.ttlMs / 1000,
    cooldown: settings.cooldownMs / 1000,
    cooldown_until: timeOrNull(view.cooldownUntil),
    stop_reads: settings.stopReads,
    lossless_renewals: settings.losslessRenewals ?? true,
    paused: settings.paused,
    armed: view.armed && !isObserving,
    reason: isObserving ? OBSERVING : view.reason,
    witness: witness === undefined ? null : witnessStatus(view, witness),
    last_failover: records.lastFailover,
    observations: records.observations,
    rejoin,
  };
}

/** The readiness checks of automatic failover. They only warn, because a manual failover remains possible. */
export function autoFailoverChecks(view: FailoverView, role: Role): readonly Check[] {
  const { settings, secondaryWitnessError } = view;
  if (settings.mode === 'off') return [];
  return [
    witnessCheck(view),
    ...(secondaryWitnessError === undefined ? [] : [finding('witness-unusable-on-secondary', view)]),
    ...(isOfPair(view, role) ? [armedCheck(view)] : []),
  ];
}

/** The readiness check of whether this node can use the witness. */
export function witnessCheck(view: FailoverView): Check<'witness'> {
  const { witness } = view;
  if (witness === undefined) return finding('no-witness');
  if (witness.state === 'unknown') return finding('witness-silent', witness);
  const problem = problemOf(view, witness);
  return problem === undefined
    ? WITNESS.go(`The ${witness.type} witness at ${witness.location} is reachable.`)
    : finding('witness-unusable', { view, witness, problem });
}

export function autoFailoverGauges(view: FailoverView, role: Role): GaugeValues {
  const { mode } = view.settings;
  return {
    auto_failover_armed: mode === 'on' && isOfPair(view, role) ? view.armed : undefined,
    witness_reachable: mode === 'off' ? undefined : view.witness?.state === 'ok',
  };
}

function armedCheck(view: FailoverView): Check {
  if (!view.armed) return finding('not-armed', view);
  return AUTO_FAILOVER.go(
    `Automatic failover is ${view.settings.mode === 'on' ? 'armed' : 'only observing'}.`,
  );
}

function isOfPair({ isDesignated }: FailoverView, role: Role): boolean {
  return role === 'primary' || isDesignated;
}

function witnessStatus(view: FailoverView, witness: WitnessView): WitnessStatus {
  const problem = problemOf(view, witness);
  return {
    type: witness.type,
    location: witness.location,
    state: witness.state === 'unknown' ? 'unknown' : problem === undefined ? 'reachable' : 'unreachable',
    error: problem ?? '',
    last_contact: timeOrNull(witness.lastContact),
    ...(view.secondaryWitnessError !== undefined && { secondary_error: view.secondaryWitnessError }),
  };
}

function problemOf({ settings }: FailoverView, { state, error }: WitnessView): string | undefined {
  // The record is created when automatic failover is enabled.
  if (state === 'ok' || state === 'unknown' || (state === 'missing' && settings.mode === 'off'))
    return undefined;
  return reasonOf(error ?? `the record of this replication set is ${state}`);
}
