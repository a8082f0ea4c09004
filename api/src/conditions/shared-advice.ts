/**
 * The steps, risks and causes that several conditions (reportable problems) share. A cause is another condition that explains
 * one, and is reported in its place.
 */
import { type Causes, causesIn, type FailedCheck, type Step } from './condition.ts';

export const NO_SERVICE = 'Clients get no secrets.';
export const MAYBE_NO_SERVICE = 'Clients may get no secrets.';
export const NO_FAILOVER = 'If the primary is lost now, its latest writes are lost with it.';

/** The `operator dr` commands that a step may have, each with its page. */
const PAGES = {
  status: ['Open its status', ''],
  doctor: ['Diagnose', 'dr/doctor'],
  failover: ['Fail over', 'dr/failover'],
  demote: ['Stop this former primary', 'dr/demote'],
  follow: ['Rejoin', 'dr/follow'],
  'put-back': ['Put back lost writes', 'replication/dr/recovery'],
  'auto-failover status': ['Open automatic failover', 'dr/auto-failover'],
  'auto-failover resume': ['Open automatic failover', 'dr/auto-failover'],
} as const;

/** Returns a step that runs an `operator dr` command, with the matching page of the Web UI. */
export function commandStep(name: keyof typeof PAGES, text: string, ...args: readonly string[]): Step {
  return { text, command: `operator dr ${name}`, args, page: PAGES[name] };
}

/** Returns a step that reads the brief DR status. */
export function statusStep(text: string): Step {
  return commandStep('status', text, '-brief');
}

export const CHECK_NODES = commandStep('doctor', 'Check its nodes.');

/** The next step of a condition whose remedy depends on what a check has found. */
export const REMEDY = ({ address, remedy }: FailedCheck) => ({ next: `On ${address}: ${remedy}` });

/** Causes for which the other site has stopped, and has its own alert that says why. */
export const SITE_STOPPED = causesIn('stopped-cause', 'quorum', 'sealed', 'no-active-node', 'secondary-down');

/** Codes of the conditions in which the roles are changing, or the former primary has not rejoined yet. */
export const ROLE_CHANGES = ['split-brain', 'failover-pending', 'primary-down', 'fenced', 'old-primary-away'];
export const FAILING_OVER = causesIn('set', ...ROLE_CHANGES);

/** All causes that interrupt replication as a whole. */
export const NO_REPLICATION: Causes = { ...SITE_STOPPED, ...FAILING_OVER, 'writes-blocked': 'set' };

/** If a stopped DR secondary makes the primary refuse writes, on-call is paged for the blocked writes instead. */
export const BLOCKING: Causes = { 'writes-blocked': 'stopped-consequence' };

/**
 * The PromQL expression that matches a primary that refuses writes. It also explains server errors while its own alert is
 * inhibited.
 */
export const WRITES_BLOCKED =
  '(vault_replication_dr_write_lease_held == 0 or vault_replication_dr_durability_following < vault_replication_dr_durability_required) unless vault_replication_dr_safety_suspended == 1';

/** The next step for a restored copy that is fenced because another cluster serves. */
export const DETACH_COPY =
  'To rehearse on this copy, detach it with "holdfast write sys/replication/dr/primary/disable force=true". A rejoin would make it a DR secondary of the original.';

/** The next step for a DR secondary that has left its replication set. */
export const SECONDARY_LEFT = ({ peer, primary }: { peer: string; primary: string }) =>
  `Keep clients away from ${peer}. Revoke it on ${primary}, and add it again if it is to be a DR secondary.`;
export const PRIMARY_LEFT = 'Do not fail over while it serves. Read its status.';

export const AFTER_EXPORT =
  'Move the clients to the target of the export. If that lacks the data, stop it, and run "holdfast operator export -cancel -force" on the primary.';
