/**
 * docs/alerts.yml, from the table of conditions.
 *
 * A rule hides its own consequences, so that one incident pages once with any receiver. Prometheus evaluates a group in order: each
 * cause comes first, and records the nodes that it applies to for the rules after it.
 */
import assert from 'node:assert/strict';
import { type Alert, alertsOf, type Condition, type Scope, stepOf } from '@holdfast/api/conditions/condition';
import { CONDITIONS } from '@holdfast/api/conditions/table';
import { WARNINGS } from '@holdfast/api/conditions/warnings';
import { manualPath } from '@holdfast/api/manual';
import { IN_ALERTS } from '@holdfast/api/severity';

export const ALERT_RULES = 'docs/alerts.yml';

export type Rule = Alert & {
  readonly code: string;
  readonly nextStep: string;
  readonly hiddenBy: readonly (readonly [Alert, Scope])[];
};

const HEADER = `# Prometheus rules for Holdfast. Load this file with "rule_files:"; the thresholds are starting points.
# Each alert has a section in alerts.md. Scrape every node, and give each cluster its own cluster_name.
# Keep the rules in one group and in this order: a cause comes before the alerts that it hides.
# "npm run generate" generates this file from api/src/conditions.
groups:
  - name: holdfast
    rules:
      # Every node serves the manual. The label "url" is where a browser reaches each node that is up; the last line applies if none is.
      - record: holdfast:node
        expr: |
          label_replace(up{job="holdfast"} == 1, "url", "https://$1:8200", "instance", "(.+?)(:[0-9]+)?")
          or on () label_replace(vector(0), "url", "http://127.0.0.1:8200", "", "")
      # The node to which runbook_url points. A DR secondary comes first, so that the link outlives the primary's site.
      - record: holdfast:manual
        expr: topk(1, (holdfast:node and on (instance) vault_core_replication_dr_secondary == 1) or on () holdfast:node)
      # The cluster and the replication set of each node, also while it is down or sealed.
      - record: holdfast:member
        expr: holdfast_node_info or on (job, instance) (last_over_time(holdfast:member[1h]) and on (job, instance) up)
      # The nodes of the clusters that have no active node, in replication sets of at most two clusters.
      - record: holdfast:stopped
        expr: holdfast:member unless on (dr_cluster) (holdfast:member and on (instance) (vault_core_active + vault_core_fenced) > 0) unless on (dr_set) count by (dr_set) (count by (dr_set, dr_cluster) (holdfast:member)) > 2
      # A certificate that has expired keeps Prometheus from scraping its node, so its last value stays.
      - record: holdfast:certificate_expiry
        expr: holdfast_listener_certificate_expiry_time or on (job, instance) (holdfast:certificate_expiry < time() + 60 and on (job, instance) up == 0)
      # The active node of each primary that serves, with its epoch.
      - record: holdfast:serving
        expr: holdfast:member * on (job, instance) group_left () (vault_replication_dr_serving_epoch > 0)
`;

/** The nodes that the `cause` series hide an alert of. */
const HIDDEN: Readonly<Record<Scope, (cause: string) => string>> = {
  node: (cause) => cause,
  site: (cause) => `(${cause} or (holdfast:member and on (dr_cluster) ${cause}))`,
  peer: (cause) => `(holdfast:member and on (dr_set) ${cause} unless on (dr_cluster) ${cause})`,
  set: (cause) => `(holdfast:member and on (dr_set) ${cause})`,
  'stopped-cause': (cause) =>
    `(holdfast:member and on (dr_set) (holdfast:stopped and on (instance) ${cause}))`,
  'stopped-consequence': (cause) => `(holdfast:stopped and on (dr_set) ${cause})`,
};

/** Each after its causes. Throws Error for an unknown cause, or a cycle. */
export function alertRules(): readonly Rule[] {
  const declared = new Map<string, Pick<Condition, 'causes' | 'alerts' | 'next'>>([
    ...Object.entries(CONDITIONS),
    ...Object.entries(WARNINGS).map(([code, alerts]) => [code, { alerts, next: alerts.next ?? '' }] as const),
  ]);
  const asCause = (code: string) => {
    const alerts = alertsOf(declared.get(code) ?? assert.fail(`the cause ${code} is no condition`));
    return alerts.filter(({ severity }) => severity === alerts[0]?.severity);
  };
  const rules = [...declared].flatMap(([code, condition]) =>
    alertsOf(condition).map(
      (alert, at, alerts): Rule => ({
        ...alert,
        code,
        nextStep: `${alert.caution ?? ''} ${stepOf(condition).text}`
          .trim()
          .replace(/^./, (first) => first.toUpperCase()),
        hiddenBy: [
          ...alerts.slice(0, at).map((earlier) => [earlier, 'site'] as const),
          ...Object.entries({ ...condition.causes, ...alert.causes }).flatMap(([cause, scope]) =>
            asCause(cause).map((other) => [other, scope] as const),
          ),
        ].filter(([other]) => mayHide(other, alert)),
      }),
    ),
  );
  const ordered = new Set<Rule>();
  const visit = (rule: Rule, path: readonly string[]): void => {
    assert.ok(!path.includes(rule.name), `causes form a cycle: ${[...path, rule.name].join(', ')}`);
    if (ordered.has(rule)) return;
    for (const cause of rules.filter(({ name }) => rule.hiddenBy.some(([other]) => other.name === name)))
      visit(cause, [...path, rule.name]);
    ordered.add(rule);
  };
  for (const rule of rules) visit(rule, []);
  return [...ordered];
}

export function alertRulesText(): string {
  const rules = alertRules();
  const causes = new Set(rules.flatMap(({ hiddenBy }) => hiddenBy.map(([{ name }]) => name)));
  return (
    HEADER + rules.map((rule) => ruleText(rule) + (causes.has(rule.name) ? causeText(rule) : '')).join('')
  );
}

/** Somebody is paged in any case. `old-primary-away` says why it is an exception. */
function mayHide(cause: Alert, consequence: Alert): boolean {
  return cause.severity === 'stop' || consequence.severity === 'warn' || cause.name === 'FormerPrimaryAway';
}

function ruleText({ name, code, severity, delay, expr, summary, nextStep, hiddenBy, by }: Rule): string {
  // A counter's increase outlasts its cause by its range.
  const range = delay === '' ? /increase\(\w+(\[\w+\])/.exec(expr)?.[1] : undefined;
  const terms = [...Map.groupBy(hiddenBy, ([, scope]) => scope)].map(([scope, causes]) => {
    const series = `holdfast:cause{cause=~"${causes.map(([cause]) => cause.name).join('|')}"}`;
    const nodes = HIDDEN[scope](range ? `last_over_time(${series}${range})` : series);
    return by
      ? `unless on (${by}) (vault_core_unsealed and on (instance) ${nodes})`
      : `unless on (instance) ${nodes}`;
  });
  const link = manualPath('alerts', `holdfast${name.toLowerCase()}`);
  return lines(
    `- alert: Holdfast${name}`,
    ...(terms.length === 0
      ? [`  expr: ${expr}`]
      : ['  expr: |', ...[`(${expr})`, ...terms].map((line) => `    ${line}`)]),
    delay && `  for: ${delay}`,
    `  labels: { severity: ${IN_ALERTS[severity]} }`,
    '  annotations:',
    `    summary: ${JSON.stringify(summary)}`,
    `    condition: ${code}`,
    `    next_step: ${JSON.stringify(nextStep)}`,
    `    runbook_url: "{{ with query \`holdfast:manual\` }}{{ first . | label \`url\` }}{{ end }}${link}"`,
  );
}

/** A pending alert counts only for its first minutes, so that one that flaps cannot hide its consequences for ever. */
function causeText({ name, by, delay }: Rule): string {
  const inState = (state: string) => `ALERTS{alertname="Holdfast${name}",alertstate="${state}"}`;
  const pending = `(${inState('pending')} unless last_over_time(${inState('pending')}[10m] offset 3m))`;
  const active = delay === '' ? inState('firing') : `(${inState('firing')} or ${pending})`;
  const nodes = by ? `(vault_core_unsealed and on (${by}) ${active})` : active;
  return lines(
    '- record: holdfast:cause',
    `  labels: { cause: ${name} }`,
    `  expr: group by (instance, dr_cluster, dr_set) ((holdfast:member or on (instance) up) and on (instance) ${nodes})`,
  );
}

function lines(...all: readonly (string | undefined)[]): string {
  return all.map((line) => (line ? `      ${line}\n` : '')).join('');
}
