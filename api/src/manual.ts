/** Where a server serves the manual, and the sections of the runbook to which the status and the Web UI link. */

export const MANUAL_PATH = '/ui/manual/';

/** Anchors in docs/runbook.md. */
const FIRST_PAGE = [
  'the-primary-is-down',
  'the-old-primary-is-back',
  'after-an-automatic-failover',
  'planned-switchover',
  'a-secret-or-mount-was-deleted',
  'the-whole-cluster-must-go-back-in-time',
] as const;

/** The runbook continues in docs/incidents.md. Alerts and bookmarks link to these anchors, so a released one must not change. */
export const RUNBOOK_SECTIONS = [
  ...FIRST_PAGE,
  'a-server-is-sealed',
  'the-dr-secondary-is-behind-or-not-ready',
  'a-node-is-down',
  'backups-are-failing',
  'a-cluster-has-lost-its-quorum',
  'two-clusters-are-primary',
  'automatic-failover-is-not-armed',
  'a-disk-is-full',
  'a-seal-is-failing',
  'data-corruption',
  'requests-fail',
  'permission-is-denied',
  'the-on-call-token',
  'an-automatic-failover-is-pending',
  'revoked-credentials-are-valid-again',
  'the-primary-refuses-writes',
  'the-public-address-is-down',
  'a-certificate-has-expired',
  'a-plugin-fails',
  'a-cluster-has-no-active-node',
  'no-audit-device-works',
  'commits-fail-or-hang',
] as const;

export type RunbookSection = (typeof RUNBOOK_SECTIONS)[number];

/** `page` is a path below docs/, without `.md`. */
export function manualPath(page: string, anchor?: string): string {
  return `${MANUAL_PATH}${page}.html${anchor === undefined ? '' : `#${anchor}`}`;
}

export function runbookPath(section: RunbookSection): string {
  return manualPath(FIRST_PAGE.some((first) => first === section) ? 'runbook' : 'incidents', section);
}
