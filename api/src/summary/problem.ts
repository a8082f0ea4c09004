/** The problems that a summary can name, their order, and their next steps. */
import type { RunbookSection } from '../manual.ts';
import { shellWord } from '../shell-word.ts';
import { addressOf, type Site } from './facts.ts';

export type Severity = 'critical' | 'warning' | 'unknown';

/** Within a severity this is the order: the worst first, and a cause before its effects. */
export const PROBLEM_SECTIONS = {
  'two-primaries': 'two-clusters-are-primary',
  'failover-pending': 'after-an-automatic-failover',
  'primary-down': 'the-primary-is-down',
  revived: 'the-old-primary-is-back',
  audit: 'requests-fail',
  disk: 'a-disk-is-full',
  damage: 'data-corruption',
  sealed: 'a-server-is-sealed',
  quorum: 'a-cluster-has-lost-its-quorum',
  storage: 'requests-fail',
  'secondary-down': 'the-dr-secondary-is-behind-or-not-ready',
  fenced: 'the-old-primary-is-back',
  'old-primary-away': 'the-old-primary-is-back',
  'link-down': 'the-dr-secondary-is-behind-or-not-ready',
  'writes-blocked': 'requests-fail',
  'lost-writes': 'the-old-primary-is-back',
  seal: 'a-seal-is-failing',
  'node-down': 'a-node-is-down',
  address: 'a-node-is-down',
  'secondary-behind': 'the-dr-secondary-is-behind-or-not-ready',
  backups: 'backups-are-failing',
  witness: 'automatic-failover-is-not-armed',
  'not-armed': 'automatic-failover-is-not-armed',
  readiness: 'the-dr-secondary-is-behind-or-not-ready',
  // Some of these outlast their cause, so they must not displace a step of an incident.
  alert: 'requests-fail',
  token: 'the-on-call-token',
  'no-secondary': 'the-dr-secondary-is-behind-or-not-ready',
  'no-backup': 'backups-are-failing',
  unchecked: 'the-on-call-token',
} as const satisfies Readonly<Record<string, RunbookSection>>;

export type ProblemKind = keyof typeof PROBLEM_SECTIONS;

export type NextStep = {
  readonly text: string;
  /** Without the name of the program. Absent for an action on a host. */
  readonly command?: string;
  /** The same step in the Web UI. `path` is below /ui/, and `address` is '' for the node that was asked. */
  readonly page?: { readonly label: string; readonly address: string; readonly path: string };
};

export type Problem = {
  readonly kind: ProblemKind;
  readonly severity: Severity;
  readonly text: string;
  readonly risk: string;
  readonly next: NextStep;
  /** In place of the section of its kind. */
  readonly section?: RunbookSection;
  /** Its entry in docs/alerts.md is linked in place of a section. */
  readonly alert?: string;
};

/** The `operator dr` commands that a summary advises, each with the label and the path of its page. */
const PAGES = {
  status: ['Open its status', ''],
  doctor: ['Diagnose', 'dr/doctor'],
  failover: ['Fail over', 'dr/failover'],
  follow: ['Rejoin', 'dr/follow'],
  revived: ['Review revived credentials', 'replication/dr/recovery'],
  'put-back': ['Put back lost writes', 'replication/dr/recovery'],
  'auto-failover status': ['Open automatic failover', 'dr/auto-failover'],
  'auto-failover resume': ['Open automatic failover', 'dr/auto-failover'],
} as const;

export function stepOn(site: Site, text: string, name: keyof typeof PAGES, ...flags: string[]): NextStep {
  const [label, path] = PAGES[name];
  const address = addressOf(site);
  return {
    text,
    command: commandAt(address, `operator dr ${name}`, ...flags),
    page: { label, path, address: site.isAsked ? '' : address },
  };
}

/** Addresses and IDs come from servers, and the operator pastes the result into a shell. */
export function commandAt(address: string, name: string, ...args: readonly string[]): string {
  return [name, ...[`-address=${address}`, ...args].map(shellWord)].join(' ');
}
