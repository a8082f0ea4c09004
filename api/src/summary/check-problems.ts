/**
 * Derives the problems of the status summary from a site's (cluster's) readiness checks, and from the state of the backups and
 * the on-call token, which only the primary knows. An `Occurrence` is one instance of a problem. Pure.
 */
import { THRESHOLDS } from '../conditions/condition.ts';
import { isCoolingDown } from '../conditions/released.ts';
import { CONDITIONS, codeOf } from '../conditions/table.ts';
import type { Reported } from '../dr-status.ts';
import type { Check } from '../failover.ts';
import { utc } from '../time.ts';
import { checksOf, clusterLabel, type Facts, type Site } from './facts.ts';
import { type Occurrence, occurrenceOf } from './problem.ts';

/** Returns a problem for each reportable readiness check of `site` that has not passed. */
export function checkProblems(site: Site, primary: Site | undefined, facts: Facts): readonly Occurrence[] {
  const failed = failedBackups(facts).map(({ name }) => name);
  const auto = site.status?.auto_failover ?? {};
  const isHeld = site.state === 'serving' && (auto.paused || isCoolingDown(auto));
  return checksOf(site)
    .filter(({ name, subject }) => name !== 'backup' || !failed.includes(subject))
    .filter((check) => check.state !== 'go' && isReportable(check, site, primary))
    .map(
      ({
        name = '',
        subject = '',
        state = '',
        reason,
        remedy = '',
        code = codeOf({ name, subject, state }),
      }) => ({
        // A later release may have a condition that this one lacks.
        code: Object.hasOwn(CONDITIONS, code) ? code : 'not-ready',
        variant: name === 'auto-failover' && isHeld ? 'held' : 'check',
        site,
        text: `${clusterLabel(site)}${subject && ` (${name === 'backup' ? 'backup ' : ''}${subject})`}: ${reason}`,
        values: { remedy },
        isMinor: state !== 'stop' || site.state !== 'serving',
      }),
    );
}

/** Returns the problems of failed or missing backups, and of an on-call token that expires soon. */
export function primaryProblems(site: Site, facts: Facts): readonly Occurrence[] {
  const { backups, tokenExpires = Number.POSITIVE_INFINITY, tokenRole = 'on-call', now } = facts;
  return [
    ...failedBackups(facts).map(({ name = '', last_error, proof }) => {
      const what = last_error ? 'backup' : 'restore test of';
      return occurrenceOf('backup', {
        site,
        values: { what, name, reason: last_error || proof?.error || '' },
      });
    }),
    ...(backups?.length === 0 ? [occurrenceOf('no-backup', { site })] : []),
    ...(tokenExpires - now < THRESHOLDS.tokenSeconds * 1000
      ? [occurrenceOf('token', { site, values: { time: utc(tokenExpires), role: tokenRole } })]
      : []),
  ];
}

/**
 * Returns storage warnings as notes instead of problems. One slow write, or a verification that is under way, must not displace
 * the next step of an incident.
 */
export function storageNotes(site: Site): readonly string[] {
  return checksOf(site)
    .filter(({ name, subject, state }) => name === 'storage' && subject !== 'raft' && state === 'warn')
    .map(({ reason }) => `${clusterLabel(site)}: ${reason}`);
}

/** Whether a check is reported as a problem. False for what another rule reports with more context, and for routine reminders. */
function isReportable(
  { name, subject, state }: Reported<Check>,
  site: Site,
  primary: Site | undefined,
): boolean {
  const active = site.nodes.find((node) => node.state === 'active');
  const isReportedByPrimary = site !== primary && (primary === undefined || primary.status !== undefined);
  if (subject === 'this node' && active?.unfit) return false;
  switch (name) {
    case 'link':
    case 'lag':
      return subject === 'writes' || site.status?.source !== undefined;
    case 'epoch':
    case 'equality':
    case 'drill':
      return false;
    case 'keys':
      return subject !== '';
    case 'storage':
      return subject !== 'raft' && state === 'stop' && !active?.damaged;
    case 'seal':
      return !isReportedByPrimary || subject === '';
    case 'auto-failover':
      return !isReportedByPrimary && site.status?.auto_failover?.mode === 'on';
    default:
      return true;
  }
}

/**
 * Returns the backups that failed or whose restore test failed. Unlike the readiness check, which needs no token, these rows
 * include the error.
 */
function failedBackups({ backups = [] }: Facts) {
  return backups.filter(({ last_error, proof }) => last_error || proof?.passed === false);
}
