/**
 * Types and helpers for declaring a condition: a problem that the status, readiness checks, the doctor and Prometheus alerts
 * report under one code, with its advice (docs/decisions/0160-one-table-of-conditions.md). A condition's causes are other
 * conditions that explain it, and that are reported in its place.
 */
import type { RunbookSection } from '../manual.ts';
import type { Severity } from '../severity.ts';

/** The groups of conditions that the status has as `kind`. Within a severity, this is the order of its problems. */
export const KINDS = [
  ...['two-primaries', 'failover-pending', 'primary-down', 'revived', 'audit', 'disk', 'damage', 'sealed'],
  ...['quorum', 'storage', 'secondary-down', 'fenced', 'old-primary-away', 'link-down', 'writes-blocked'],
  ...['lost-writes', 'seal', 'node-down', 'address', 'secondary-behind', 'backups', 'witness', 'not-armed'],
  ...['readiness', 'alert', 'token', 'no-secondary', 'no-backup', 'unchecked'],
] as const;

/** Limits that the alerts share with the status, the doctor and the nodes. */
export const THRESHOLDS = {
  tokenSeconds: 7 * 86_400,
  certificateSeconds: 86_400,
  errorShare: 0.05,
  etcdShare: 0.8,
  /** How long a failover counts as recent. */
  failoverSeconds: 3600,
  /** How long a listener may see no connection from a load balancer before it is reported. */
  proxyIdleSeconds: 30,
} as const;

/**
 * Where a cause must be to explain a consequence: on the same `node`, at the same `site`, at a `peer` site, or anywhere in the
 * replication `set`. The last two apply only to a pair of sites, of which the one named has no active node. With more sites, a stopped
 * one may have nothing to do with the incident.
 */
export type Scope = 'node' | 'site' | 'peer' | 'set' | 'stopped-cause' | 'stopped-consequence';

/** The scope of each cause, by the cause's condition code. */
export type Causes = Readonly<Record<string, Scope>>;

export type Alert = {
  /** The alert name, without the prefix `Holdfast`. */
  readonly name: string;
  /** `stop` pages. */
  readonly severity: Extract<Severity, 'stop' | 'warn'>;
  /** The `for` of its rule; '' for none. */
  readonly delay: string;
  readonly expr: string;
  readonly summary: string;
  /** Causes in addition to those of its condition. They page instead of this alert, while the status shows both. */
  readonly causes?: Causes;
  /** The next step of a condition that is only this alert. */
  readonly next?: string;
  /** A caveat about what the rule cannot detect, shown before the next step. */
  readonly caution?: string;
  /** The labels that identify it, if it has no `instance`. */
  readonly by?: string;
};

/**
 * What a condition learns from a readiness check that has found it: the address of the site, and the remedy of the finding. The
 * node words that remedy, because a client may be of another release, and not know the finding.
 */
export type FailedCheck = { readonly address: string; readonly remedy: string };

export type Step = {
  readonly text: string;
  /** The name of the CLI command. `args` follow its `-address`. */
  readonly command?: string | undefined;
  readonly args?: readonly string[];
  /** The label and the path below /ui/ of the same step in the Web UI. */
  readonly page?: readonly [label: string, path: string];
};

export type Advice = {
  /** `stop` counts as `warn` where no client is affected. */
  readonly severity: Exclude<Severity, 'go' | 'skipped'>;
  readonly kind: (typeof KINDS)[number];
  /** What the condition means for clients or data. */
  readonly risk: string;
  /** The next step. A plain text describes an action on a host. */
  readonly next: Step | string;
  /** The runbook section to link. Defaults to the entry of the condition's first alert in docs/alerts.md. */
  readonly section?: RunbookSection;
  /** The alert whose entry in docs/alerts.md is linked, even if `section` is set. */
  readonly alert?: string;
};

/** The part of the advice that depends on a condition's values. */
export type NamedAdvice = Pick<Advice, 'next'> & Partial<Pick<Advice, 'risk'>>;

export type Condition = Advice & {
  /** How the advice differs if a readiness check has found the condition, or if a node reports it as a fault in its metrics. */
  readonly ofCheck?: (check: FailedCheck) => Partial<Advice>;
  readonly ofFault?: Partial<Advice>;
  readonly causes?: Causes;
  /** The condition's alerts. A firing alert inhibits the later ones in this list at the same site. */
  readonly alerts?: Alert | readonly Alert[];
};

/** A condition as written in the tables. `severity` defaults to `warn`, and `kind` to `alert`. */
export type Declaration = Omit<Condition, 'severity' | 'kind'> & Partial<Condition>;

/** The node of an alert, and how its summary sends the reader to the status. */
export const NODE = '{{ $labels.instance }}';
export const STATUS = "run 'holdfast operator dr status -brief'";

export const ANY_CHECK: FailedCheck = { address: NODE, remedy: 'Apply the remedy that the status names.' };

const rule =
  (severity: Alert['severity']) =>
  (name: string, delay: string, rest: Omit<Alert, 'name' | 'severity' | 'delay'>): Alert => ({
    name,
    severity,
    delay,
    ...rest,
  });
export const [page, warn] = [rule('stop'), rule('warn')];

/** Returns the advice's next step as a `Step`. */
export const stepOf = ({ next }: Pick<Advice, 'next'>): Step =>
  typeof next === 'object' ? next : { text: next };
export const alertsOf = ({ alerts = [] }: Pick<Condition, 'alerts'>): readonly Alert[] => [alerts].flat();

/** Returns `Causes` in which each of the condition `codes` has the same `scope`. */
export function causesIn(scope: Scope, ...codes: readonly string[]): Causes {
  return Object.fromEntries(codes.map((code) => [code, scope]));
}

/**
 * Declares a condition's values, and the advice that names them. `unnamed` gives their type, and stands in for them in the general
 * advice, because an alert knows less than the status.
 */
export function naming<Values, Named extends NamedAdvice>(
  unnamed: Values,
  adviceOf: (values: Values) => Named,
) {
  return { ...adviceOf(unnamed), adviceOf };
}
