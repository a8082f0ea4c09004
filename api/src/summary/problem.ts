/**
 * Builds the problems of the status summary. A condition is a kind of problem with its general advice, a `Finding` is one instance
 * of it at a site (cluster), and a `Problem` is the text and next step that users see. Pure.
 */
import { type Advice, alertsOf, KINDS, type Scope, stepOf } from '../conditions/condition.ts';
import { CONDITIONS, type Code, type CodeWithValues } from '../conditions/table.ts';
import { manualPath, type RunbookSection, runbookPath } from '../manual.ts';
import type { NodeHealth } from '../node-health.ts';
import { bySeverity, IN_STATUS, worstOf } from '../severity.ts';
import { shellWord } from '../shell-word.ts';
import { addressOf, isRunning, type Site, type Survey } from '../survey/survey.ts';

/** The general step of a condition with values names none of them, so its finding has the step from `conditionOf`, or its own. */
export type Found = Partial<Advice> &
  ({ readonly code: Exclude<Code, CodeWithValues> } | ({ readonly code: Code } & Pick<Advice, 'next'>));

/** A finding has the advice of its condition, except for the fields that it sets itself. */
export type Finding = Found & {
  /** What was found. */
  readonly text: string;
  /** The site at which the problem appears and its alert fires. */
  readonly site?: Site | undefined;
  readonly nodes?: readonly NodeHealth[];
  /** Where the next step is taken, if not at `site`. */
  readonly target?: Site | NodeHealth | undefined;
  /** More arguments for the command of the next step. */
  readonly args?: readonly string[];
  /** No client is affected. */
  readonly isMinor?: boolean;
};

export type NextStep = {
  readonly text: string;
  /** The CLI command, without the program name. Absent for an action on a host. */
  readonly command?: string;
  /** The same step in the Web UI. `path` is below /ui/, and `address` is '' for the node that was asked. */
  readonly page?: { readonly label: string; readonly address: string; readonly path: string };
};

export type Problem = Pick<Advice, 'kind' | 'alert'> & {
  readonly code: Code;
  readonly severity: (typeof IN_STATUS)[keyof typeof IN_STATUS];
  readonly text: string;
  readonly risk: string;
  /** The code of another problem that explains this one. */
  readonly caused_by?: Code;
  readonly next: NextStep;
  readonly section: RunbookSection;
  /** A URL, or only its path if no node responds. */
  readonly runbook: string;
};

/** Converts findings to problems, causes first and the worst of those first. A cause is as severe as its worst consequence. */
export function problemsOf(
  all: readonly Finding[],
  { asked, sites }: Pick<Survey, 'asked' | 'sites'>,
): readonly Problem[] {
  const manualHost = [asked, ...sites.flatMap(({ nodes }) => nodes)].find(({ state }) => state !== 'down');
  const stopped = sites.filter((site) => sites.length <= 2 && !isRunning(site));
  const causeOf = (one: Finding): Finding | undefined => {
    const cause = all.find((other) =>
      isCauseInScope(CONDITIONS[one.code].causes?.[other.code], other, one, stopped),
    );
    return cause && (causeOf(cause) ?? cause);
  };
  const causes = new Map(all.map((one) => [one, causeOf(one)]));
  return all
    .map((finding) => {
      const explained = all.filter((other) => other === finding || causes.get(other) === finding);
      const state = worstOf(explained.map((one) => ({ state: severityOf(one) })));
      return { finding, state, cause: causes.get(finding), order: KINDS.indexOf(adviceOf(finding).kind) };
    })
    .toSorted(
      (one, other) =>
        Number(one.cause !== undefined) - Number(other.cause !== undefined) ||
        bySeverity(one, other) ||
        one.order - other.order,
    )
    .map(({ finding, state, cause }) => ({
      ...problemOf(finding, asked.api_address, manualHost?.api_address ?? ''),
      severity: IN_STATUS[state],
      ...(cause && { caused_by: cause.code }),
    }));
}

/**
 * Builds a shell-quoted command for `address`. Addresses and IDs come from servers, and the operator pastes the result into a
 * shell.
 */
export function commandAt(address: string, name: string, ...args: readonly string[]): string {
  return [name, ...[`-address=${address}`, ...args].map(shellWord)].join(' ');
}

function isCauseInScope(
  scope: Scope | undefined,
  cause: Finding,
  { site, nodes = [] }: Finding,
  stopped: readonly Site[],
): boolean {
  switch (scope) {
    case 'node':
      return cause.site === site && (!cause.nodes || nodes.every((node) => cause.nodes?.includes(node)));
    case 'site':
      return cause.site === site;
    case 'peer':
      return cause.site !== site;
    case 'stopped-cause':
    case 'stopped-consequence':
      return stopped.some((one) => one === (scope === 'stopped-cause' ? cause.site : site));
    default:
      return scope === 'set';
  }
}

function adviceOf(finding: Finding): Advice {
  return { ...CONDITIONS[finding.code], ...finding };
}

function severityOf(finding: Finding): Advice['severity'] {
  const { severity } = adviceOf(finding);
  return finding.isMinor && severity === 'stop' ? 'warn' : severity;
}

function problemOf(finding: Finding, asked: string, manualHost: string): Omit<Problem, 'severity'> {
  const { code, text, site, target = site } = finding;
  const { kind, risk, section, alert, next } = adviceOf(finding);
  const { text: step, command, args = [], page } = stepOf({ next });
  const address = target && 'nodes' in target ? addressOf(target) : (target?.api_address ?? asked);
  const isAsked = target && 'nodes' in target ? target.isAsked : address === asked;
  const entry = alert ?? (section ? undefined : `Holdfast${alertsOf(CONDITIONS[code])[0]?.name}`);
  return {
    code,
    kind,
    text,
    risk,
    next: {
      text: step,
      ...(command && { command: commandAt(address, command, ...args, ...(finding.args ?? [])) }),
      ...(page && { page: { label: page[0], path: page[1], address: isAsked ? '' : address } }),
    },
    ...(entry && { alert: entry }),
    section: section ?? 'requests-fail',
    runbook:
      manualHost + (section && !entry ? runbookPath(section) : manualPath('alerts', entry?.toLowerCase())),
  };
}
