/**
 * Finds problems in a site's (cluster's) readiness checks, and in the state of the backups and the on-call token, which only the
 * primary knows. Pure.
 */
import { THRESHOLDS } from '../conditions/condition.ts';
import { commandStep } from '../conditions/shared-advice.ts';
import { CONDITIONS } from '../conditions/table.ts';
import type { Check } from '../failover.ts';
import { addressOf, checksOf, clusterLabel, type Site, type Survey } from '../survey/survey.ts';
import { utc } from '../time.ts';
import type { Finding } from './problem.ts';

const RESUME = commandStep('auto-failover resume', 'Once both sites are stable, arm it again.');

/** Returns a finding for each reportable readiness check of `site` that has not passed. */
export function checkProblems(site: Site, primary: Site | undefined, survey: Survey): readonly Finding[] {
  const failed = failedBackups(survey).map(({ name }) => name);
  const auto = site.status?.auto_failover;
  const isHeld = site.state === 'serving' && Boolean(auto?.paused || auto?.cooldown_until);
  return checksOf(site)
    .filter(({ name, subject }) => name !== 'backup' || !failed.includes(subject))
    .filter((check) => check.state !== 'go' && isReportable(check, site, primary))
    .map(({ name, subject, state, reason, remedy, code: given }) => {
      // A later release may have a condition that this one lacks.
      const code = given && Object.hasOwn(CONDITIONS, given) ? given : 'not-ready';
      const { next, ofCheck } = CONDITIONS[code];
      return {
        next,
        ...ofCheck?.({ address: addressOf(site), remedy }),
        ...(name === 'auto-failover' && isHeld && { next: RESUME }),
        code,
        site,
        text: `${clusterLabel(site)}${subject && ` (${name === 'backup' ? 'backup ' : ''}${subject})`}: ${reason}`,
        isMinor: state !== 'stop' || site.state !== 'serving',
      };
    });
}

/** Returns the problems of failed or missing backups, and of an on-call token that expires soon. */
export function primaryProblems(site: Site, survey: Survey): readonly Finding[] {
  const { backups, tokenExpires = Number.POSITIVE_INFINITY, tokenRole = 'on-call', now } = survey;
  const findings = failedBackups(survey).map(({ name, last_error, proof }): Finding => {
    const text = `The ${last_error ? 'backup' : 'restore test of'} "${name}" has failed: ${last_error || proof?.error}`;
    return { code: 'backup', site, text };
  });
  if (backups?.length === 0) findings.push({ code: 'no-backup', site, text: 'Nothing is backed up.' });
  if (tokenExpires - now < THRESHOLDS.tokenSeconds * 1000) {
    const args = [`-role=${tokenRole}`, '-ttl=720h', '-field=token'];
    findings.push({ code: 'token', site, text: `Your on-call token expires at ${utc(tokenExpires)}.`, args });
  }
  return findings;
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
function isReportable({ name, subject, state }: Check, site: Site, primary: Site | undefined): boolean {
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
function failedBackups({ backups = [] }: Survey) {
  return backups.filter(({ last_error, proof }) => last_error || proof?.passed === false);
}
