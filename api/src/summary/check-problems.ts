/** The readiness checks of a site as problems, and the backups and the token, which only the primary knows. Pure. */
import type { Reported } from '../dr-status.ts';
import type { Check, CheckName } from '../failover.ts';
import { utc } from '../time.ts';
import { addressOf, checksOf, type Facts, nameOf, type Site } from './facts.ts';
import { commandAt, type NextStep, type Problem, type ProblemKind, stepOn } from './problem.ts';

/** As in the doctor and the alert. */
const TOKEN_LIFETIME_MS_MIN = 7 * 86_400_000;
const NO_RECOVERY = 'Replication also copies a deletion, and only a backup can undo one.';
const BY_HAND = 'If the primary is lost, an operator may have to fail over.';

const KINDS: { readonly [name in CheckName]?: readonly [kind: ProblemKind, risk: string] } = {
  seal: ['seal', 'A node that restarts may stay sealed.'],
  disk: ['disk', 'Writes fail once the disk is full.'],
  audit: ['audit', 'A node without a working audit device fails every request.'],
  storage: ['storage', 'Requests may be slow, or fail.'],
  certificate: ['readiness', 'Clients refuse a certificate that is not valid.'],
  backup: ['backups', NO_RECOVERY],
  witness: ['witness', BY_HAND],
  'auto-failover': ['not-armed', BY_HAND],
};

export function checkProblems(site: Site, primary: Site | undefined, facts: Facts): readonly Problem[] {
  const failed = failedBackups(facts).map(({ name }) => name);
  return checksOf(site)
    .filter(({ name, subject }) => name !== 'backup' || !failed.includes(subject))
    .filter((check) => check.state !== 'go' && isNews(check, site, primary))
    .map((check) => {
      const isCritical = check.state === 'stop' && site.state === 'serving' && check.name !== 'version';
      const [kind, risk] =
        check.name === 'link' && isCritical
          ? (['writes-blocked', 'Writes and logins fail.'] as const)
          : ((check.name && KINDS[check.name]) ??
            (['readiness', 'A failover may fail, or lose data.'] as const));
      return {
        kind,
        severity: isCritical ? 'critical' : 'warning',
        text: `${nameOf(site)}${check.subject ? ` (${check.subject})` : ''}: ${check.reason}`,
        risk,
        next: stepFor(check, site),
      };
    });
}

export function primaryProblems(primary: Site, facts: Facts): readonly Problem[] {
  const { backups, tokenExpires, tokenRole = 'on-call', now } = facts;
  const address = addressOf(primary);
  const problems = failedBackups(facts).map(
    ({ name, last_error, proof }): Problem => ({
      kind: 'backups',
      severity: 'warning',
      text: `The ${last_error ? 'backup' : 'restore test of'} "${name}" has failed: ${last_error || proof?.error}`,
      risk: NO_RECOVERY,
      next: {
        text: 'Correct that error at the backup destination. The server retries by itself, and the runbook shows how to retry at once.',
      },
    }),
  );
  if (backups?.length === 0)
    problems.push({
      kind: 'no-backup',
      severity: 'warning',
      text: 'Nothing is backed up.',
      risk: NO_RECOVERY,
      next: {
        text: 'Have an administrator schedule backups to a destination that all nodes share.',
        page: { label: 'Schedule backups', address: primary.isAsked ? '' : address, path: 'tasks/backups' },
      },
    });
  if (tokenExpires !== undefined && tokenExpires - now < TOKEN_LIFETIME_MS_MIN)
    problems.push({
      kind: 'token',
      severity: 'warning',
      text: `Your on-call token expires at ${utc(tokenExpires)}.`,
      risk: 'After that, a failover needs a quorum of key holders.',
      next: {
        text: 'Have an administrator create a new one with their own token, and with your name in -display-name.',
        command: commandAt(address, 'token create', `-role=${tokenRole}`, '-ttl=720h', '-field=token'),
      },
    });
  return problems;
}

/** One slow write, or a verification that is under way, must not displace the next step of an incident. */
export function storageNotes(site: Site): readonly string[] {
  return checksOf(site)
    .filter(({ name, subject, state }) => name === 'storage' && subject !== 'raft' && state === 'warn')
    .map(({ reason }) => `${nameOf(site)}: ${reason}`);
}

/** False for what another rule reports with more context, and for routine reminders. */
function isNews({ name, subject, state }: Reported<Check>, site: Site, primary: Site | undefined): boolean {
  const active = site.nodes.find((node) => node.state === 'active');
  const isEcho = site !== primary && (primary === undefined || primary.status !== undefined);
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
      return !isEcho || subject === '';
    case 'auto-failover':
      return !isEcho && site.status?.auto_failover?.mode === 'on';
    default:
      return true;
  }
}

function stepFor({ name, remedy = '' }: Reported<Check>, site: Site): NextStep {
  const { paused, reason } = site.status?.auto_failover ?? {};
  switch (name) {
    case 'seal':
      return stepOn(
        site,
        'Do not restart a node. Find the affected nodes, and repair their key service.',
        'doctor',
      );
    case 'witness':
      return stepOn(site, `${remedy} The doctor tries it from each node.`, 'doctor');
    case 'auto-failover':
      return site.state === 'serving' && (paused || reason?.includes('cooldown'))
        ? stepOn(site, 'Once both sites are stable, arm it again.', 'auto-failover resume')
        : stepOn(site, 'It arms itself once that cause is gone. Read the details.', 'auto-failover status');
    default:
      return { text: `On ${addressOf(site)}: ${remedy}` };
  }
}

/** Unlike the readiness check, which needs no token, these have the error. */
function failedBackups({ backups = [] }: Facts) {
  return backups.filter(({ last_error, proof }) => last_error || proof?.passed === false);
}
