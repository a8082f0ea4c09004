/**
 * Builds the problems of the status summary. A condition is a kind of problem with its advice, an `Occurrence` is one instance of
 * it at a site (cluster), and a `Problem` is the text and next step that users see. Pure.
 */
import {
  type Advice,
  alertsOf,
  fill,
  KINDS,
  type Scope,
  type Severity,
  stepOf,
} from '../conditions/condition.ts';
import { CONDITIONS, type Code, type Variant } from '../conditions/table.ts';
import { manualPath, type RunbookSection, runbookPath } from '../manual.ts';
import type { NodeHealth } from '../node-health.ts';
import { shellWord } from '../shell-word.ts';
import { addressList, addressOf, clusterLabel, type Facts, isRunning, type Site } from './facts.ts';

export type Occurrence = {
  readonly code: Code;
  readonly variant?: string | undefined;
  /** The site at which the problem appears and its alert fires. */
  readonly site?: Site | undefined;
  readonly nodes?: readonly NodeHealth[];
  /** Where the next step is taken, if not at `site`. */
  readonly target?: Site | NodeHealth | undefined;
  readonly values?: Readonly<Record<string, string | number>>;
  /** Overrides the condition's text. */
  readonly text?: string;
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

export type Problem = Pick<Advice, 'kind' | 'severity' | 'text' | 'risk' | 'alert'> & {
  readonly code: Code;
  /** The code of another problem that explains this one. */
  readonly caused_by?: Code;
  readonly next: NextStep;
  readonly section: RunbookSection;
  /** A URL, or only its path if no node responds. */
  readonly runbook: string;
};

const SEVERITIES: readonly Severity[] = ['critical', 'warning', 'unknown'];

/** Creates an occurrence of the condition `code`. */
export function occurrenceOf<C extends Code>(
  code: C,
  more: Omit<Occurrence, 'code' | 'variant'> & { readonly variant?: Variant<C> | undefined },
): Occurrence {
  return { code, ...more };
}

/** Converts occurrences to problems, causes first and the worst of those first. A cause is as severe as its worst consequence. */
export function problemsOf(
  all: readonly Occurrence[],
  { asked, sites }: Pick<Facts, 'asked' | 'sites'>,
): readonly Problem[] {
  const manualHost = [asked, ...sites.flatMap(({ nodes }) => nodes)].find(({ state }) => state !== 'down');
  const stopped = sites.filter((site) => sites.length <= 2 && !isRunning(site));
  const rank = (one: Occurrence) => SEVERITIES.indexOf(adviceOf(one).severity);
  const causeOf = (one: Occurrence): Occurrence | undefined => {
    const cause = all.find((other) =>
      isCauseInScope(CONDITIONS[one.code].causes?.[other.code], other, one, stopped),
    );
    return cause && (causeOf(cause) ?? cause);
  };
  const causes = new Map(all.map((one) => [one, causeOf(one)]));
  return all
    .map((one): Problem => {
      const cause = causes.get(one);
      const worst = Math.min(...all.filter((other) => other === one || causes.get(other) === one).map(rank));
      return {
        ...problemOf(one, asked.api_address, manualHost?.api_address ?? ''),
        severity: SEVERITIES[worst] ?? 'unknown',
        ...(cause && { caused_by: cause.code }),
      };
    })
    .toSorted(
      (one, other) =>
        Number('caused_by' in one) - Number('caused_by' in other) ||
        SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity) ||
        KINDS.indexOf(one.kind) - KINDS.indexOf(other.kind),
    );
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
  cause: Occurrence,
  { site, nodes = [] }: Occurrence,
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

function adviceOf({ code, variant = '', isMinor }: Occurrence): Advice {
  const advice = { ...CONDITIONS[code], ...CONDITIONS[code].variants?.[variant] };
  return isMinor && advice.severity === 'critical' ? { ...advice, severity: 'warning' } : advice;
}

function problemOf(occurrence: Occurrence, asked: string, manualHost: string): Problem {
  const { code, site, nodes = [], target = site } = occurrence;
  const advice = adviceOf(occurrence);
  const [{ severity, kind, text, risk, section, alert }, next] = [advice, stepOf(advice)];
  const address = target && 'nodes' in target ? addressOf(target) : (target?.api_address ?? asked);
  const isAsked = target && 'nodes' in target ? target.isAsked : address === asked;
  const name = site ? clusterLabel(site) : '';
  const where = `on ${addressList(nodes)} (${name})`;
  const values = {
    site: name,
    nodes: addressList(nodes),
    where,
    address,
    asked,
    caution: '',
    ...occurrence.values,
  };
  const filled = (template: string) => fill(template, values).trim();
  const [command, ...args] = next.command?.split(/ (?=[-{])/) ?? [];
  const entry = alert ?? (section ? undefined : `Holdfast${alertsOf(CONDITIONS[code])[0]?.name}`);
  return {
    code,
    kind,
    severity,
    text: occurrence.text ?? filled(text),
    risk: filled(risk),
    next: {
      text: filled(next.text),
      ...(command && { command: commandAt(address, command, ...args.map(filled).filter(Boolean)) }),
      ...(next.page && {
        page: { label: next.page[0], path: next.page[1], address: isAsked ? '' : address },
      }),
    },
    ...(entry && { alert: entry }),
    section: section ?? 'requests-fail',
    runbook:
      manualHost + (section && !entry ? runbookPath(section) : manualPath('alerts', entry?.toLowerCase())),
  };
}
