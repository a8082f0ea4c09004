/**
 * Renders a run of a DR workflow (failover, switchover, failback or follow) as a report: when it happened, which clusters took
 * part, which writes are missing, and what to do next. This file does no I/O.
 */

import type { MissingWrites, Report, ReportStep, Step } from '@holdfast/api/failover';
import type { HookDelivery, PublicAddressCheck } from '@holdfast/api/hooks';
import { rfc3339 } from '../../../base/time.ts';
import type { Peer, Promotion } from '../../dr/rows.ts';
import { stepsAfterStandby } from '../../dr/source/texts.ts';
import { durationText, timeOrNull, utc, walEntries } from '../../skeleton/words.ts';
import { modeAtFailover } from '../facts/durability-mode.ts';
import { clusterView } from '../facts/peers.ts';
import { sourcePromotion } from '../facts/source.ts';
import { clusterNameOf, nameAndAddressOf } from '../facts/words.ts';
import { automaticFailoverOf, automaticRows } from './automatic-text.ts';
import type { WorkflowRun } from './journal.ts';
import { STEPS, stepsOf } from './steps.ts';

/** The present state of the cluster, with which a report compares its run. */
export type CurrentState = {
  readonly state: Report['state'];
  /** What has changed since the run. Undefined while its result holds. */
  readonly outdated: string | undefined;
  /** The clusters that do not follow this one yet. */
  readonly absent: readonly Peer[];
  /** IDs of the secondaries that will follow by themselves. */
  readonly inherited: readonly string[];
  /** The former primary has not connected since the promotion. */
  readonly awaitsFormer: boolean;
  /** What the performance secondaries of this cluster need after a failover. */
  readonly performanceSteps: readonly string[];
  /** One next step for each node that lacks the binary of a plugin in use. */
  readonly pluginSteps?: readonly string[];
  /** Names the mounts whose calls to external systems were interrupted. */
  readonly interruption?: { readonly reason: string; readonly remedy: string } | undefined;
  /** The last contact with the primary, if it is unreachable now. */
  readonly unreachableSince: number | undefined;
  /** Whether stranded writes of this run exist, or may still be reported. */
  readonly lostWrites: boolean;
  /** This cluster keeps a stranded set of another event, such as a restore, which `put-back -all` might act on. */
  readonly hasOtherSets?: boolean;
  /** Why the write lease or synchronous replication is blocked or suspended on this cluster now. */
  readonly shortfall: string | undefined;
  /** A notice that one cluster lacks a rekey, or that says which key shares are valid after one. */
  readonly shares?: string | undefined;
  /** Set while the cooldown keeps automatic failover from arming. */
  readonly cooldownUntil?: number | undefined;
  readonly hooks: readonly HookDelivery[];
  /** `public_addr`, even if the report has no check of it. */
  readonly publicUrl: string | undefined;
  readonly publicAddress?: PublicAddressCheck | undefined;
};

/** A next step that has its own words in the Web UI. `line` is what the CLI prints. */
type UiStep = ReportStep & { readonly line: string };

const LOST_WRITES_PAGE = 'replication/dr/recovery';
const AUTO_FAILOVER_PAGE = 'dr/auto-failover';

const NOTHING_MISSING: MissingWrites = {
  exact: true,
  records: 0,
  from_index: null,
  to_index: null,
  complete_until: null,
  stranded_sets: [],
  summary: 'Nothing is missing.',
};

const CURRENT_STEP: { readonly [state in Report['state']]: Step['state'] } = {
  running: 'running',
  waiting: 'running',
  interrupted: 'failed',
  abandoned: 'failed',
  done: 'done',
};

/**
 * Builds the report of `run`. `run.claim` is set for an automatic failover, and `promotion.source` if a warm standby took over
 * from Vault or OpenBao.
 */
export function reportOf(run: WorkflowRun, present: CurrentState): Report {
  const { state, hooks, publicAddress } = present;
  const { finished, servedUntil } = run;
  const missing = state === 'done' ? missingOf(run, present) : null;
  const next = nextStepsOf(run, present, missing).map(
    (step): UiStep => (typeof step === 'string' ? { line: step, text: step } : step),
  );
  const report = {
    id: run.id,
    verb: run.workflow,
    command: run.byPromote ? ('promote' as const) : run.workflow,
    current: present.outdated === undefined,
    state,
    summary: summaryOf(run, present),
    error: run.error ?? (state === 'interrupted' ? 'the server stopped during the operation' : null),
    started: rfc3339(run.started),
    finished: timeOrNull(finished),
    ordered_by: run.orderedBy,
    ...(run.automatic && { automatic: run.automatic }),
    ...(run.claim && { auto_failover: automaticFailoverOf(run, run.claim) }),
    cluster: clusterView(run.self),
    other: run.other === undefined ? null : clusterView(run.other),
    epoch: run.promotion?.epoch.counter ?? null,
    attempts: run.attempts,
    gap_ms:
      finished === undefined || servedUntil === undefined
        ? null
        : Math.max(0, Math.round(finished - servedUntil)),
    skipped: run.skipped,
    missing,
    ...(run.promotion?.durability && {
      durability_mode: modeAtFailover(run.promotion.durability, clusterNameOf(run.other)),
    }),
    ...(run.promotion?.source && { source: sourcePromotion(run.promotion.source) }),
    steps: stepViews(run, CURRENT_STEP[state]),
    ...(hooks.length > 0 && { hooks }),
    ...(publicAddress && { public_address: publicAddress }),
    next: next.map(({ line }) => line),
    next_steps: next.map(({ line: _, ...step }) => step),
  };
  return { ...report, text: textOf(run, report) };
}

/** Lists the steps of a run. `current` is the state of the first step that is not done. */
export function stepViews(
  run: Pick<WorkflowRun, 'workflow' | 'byPromote' | 'ofSource' | 'self' | 'other' | 'done'>,
  current: Step['state'],
): readonly Step[] {
  const names = run.byPromote ? (['promote'] as const) : stepsOf(run);
  const first = names.find((name) => run.done[name] === undefined);
  return names.map((name) => {
    const ms = run.done[name] ?? null;
    const state = ms !== null ? 'done' : name === first ? current : 'pending';
    return { name, text: STEPS[name].text(clusterNameOf(run.self), clusterNameOf(run.other)), state, ms };
  });
}

function summaryOf(run: WorkflowRun, { state, outdated, unreachableSince }: CurrentState): string {
  const [self, other] = [clusterNameOf(run.self), clusterNameOf(run.other)];
  if (state === 'waiting' && run.ofSource) return `${self} waits for ${other}: ${run.waiting}.`;
  if (state === 'waiting')
    return `${self} was catching up with ${other} when the last request ended: ${run.waiting}.`;
  if (run.finished === undefined) return `The ${run.workflow} on ${self} is ${state}.`;
  const at = `${run.automatic ? 'automatically ' : ''}at ${utc(run.finished)}`;
  const since = outdated === undefined ? '' : ` ${outdated}`;
  if (run.promotion !== undefined)
    return `${self} took over from ${other} ${at}, in epoch ${run.promotion.epoch.counter}.${since}`;
  const unreachable =
    unreachableSince === undefined ? '' : ` ${other} has been unreachable since ${utc(unreachableSince)}.`;
  return `${self} became a secondary of ${other} ${at}.${since || unreachable}`;
}

function missingOf(run: WorkflowRun, { interruption, outdated }: CurrentState): MissingWrites {
  const { promotion, stranded = [] } = run;
  if (promotion?.source !== undefined) {
    const { requested, writtenAfter, summary } = promotion.source;
    return {
      ...NOTHING_MISSING,
      exact: false,
      records: writtenAfter === 'no' ? 0 : null,
      complete_until: rfc3339(requested),
      summary,
    };
  }
  // A demoted primary may have been promoted again without this cluster's knowledge.
  if (promotion !== undefined && (!promotion.planned || (run.formerEnd ?? 0) > promotion.lastIndex))
    return lossOf(run, promotion);
  if (stranded.length === 0)
    return interruption && !outdated
      ? { ...NOTHING_MISSING, summary: `No WAL entry is missing. ${interruption.reason}` }
      : NOTHING_MISSING;
  const records = stranded.reduce((sum, set) => sum + set.records, 0);
  const ids = stranded.map(({ id }) => id);
  return {
    ...NOTHING_MISSING,
    exact: stranded.every(({ complete }) => complete),
    records,
    from_index: Math.min(...stranded.map(({ from }) => from)),
    to_index: Math.max(...stranded.map(({ to }) => to)),
    stranded_sets: ids,
    summary: `${walEntries(records)} of ${clusterNameOf(run.self)} never reached ${clusterNameOf(run.other)}. See the stranded set ${ids.join(', ')}.`,
  };
}

function lossOf(run: WorkflowRun, { lastIndex, announcedIndex, forced }: Promotion): MissingWrites {
  const other = clusterNameOf(run.other);
  const exact = run.formerEnd !== undefined;
  const end = run.formerEnd ?? announcedIndex;
  const base = { ...NOTHING_MISSING, exact, complete_until: timeOrNull(run.completeUntil) };
  if (forced || end === undefined) {
    return {
      ...base,
      records: null,
      summary: `The data loss is unknown until ${other} rejoins and saves its unreplicated writes as a stranded set.`,
    };
  }
  const records = Math.max(0, end - lastIndex);
  const range = records > 0 && { records, from_index: lastIndex + 1, to_index: end };
  const which = `${walEntries(records)} of ${other}, ${records === 1 ? 'at index' : `from index ${lastIndex + 1} to`} ${end}`;
  if (run.claim?.maxLossMs === 0 && (range || !exact)) {
    const unacknowledged = exact
      ? `Exactly ${which}, for which no client had a confirmation.`
      : `${other} saves any unacknowledged ones as a stranded set when it rejoins.`;
    return { ...base, ...range, summary: `No acknowledged writes. ${unacknowledged}` };
  }
  if (exact) return range ? { ...base, ...range, summary: `Exactly ${which}.` } : base;
  const known = range
    ? `At least ${which}.`
    : `All WAL entries reported by ${other} were replicated, up to index ${lastIndex}.`;
  const after = run.completeUntil === undefined ? 'Later writes' : `Writes after ${utc(run.completeUntil)}`;
  return {
    ...base,
    ...range,
    summary: `${known} ${after} may be missing. The exact loss will be known when ${other} rejoins with its storage intact.`,
  };
}

function nextStepsOf(
  run: WorkflowRun,
  present: CurrentState,
  missing: MissingWrites | null,
): readonly (string | UiStep)[] {
  const { state, outdated, absent, shortfall, shares } = present;
  const command = (words: string) => `"holdfast operator dr ${words}"`;
  const linkedStep = (
    cluster: Peer | undefined,
    path: string,
    label: string,
    text: string,
    line: string,
  ): string | UiStep => {
    const address = cluster === run.self ? '' : cluster?.apiAddress || undefined;
    return address === undefined ? line : { line, text, page: { label, address, path } };
  };
  if (state === 'waiting' || state === 'interrupted') {
    const again = run.automatic
      ? linkedStep(
          run.self,
          AUTO_FAILOVER_PAGE,
          'Open automatic failover',
          'It continues by itself, unless automatic failover reports that it has stopped.',
          `It continues by itself, unless ${command('auto-failover status')} shows that it has stopped.`,
        )
      : linkedStep(
          run.self,
          `dr/${run.workflow}`,
          'Continue',
          'The operation resumes where it stopped.',
          `Run ${command(run.workflow)} again to continue.`,
        );
    return [...(shares && !outdated ? [shares] : []), again];
  }
  if (missing === null || outdated !== undefined) return [];
  const primary = run.promotion === undefined ? run.other : run.self;
  const lost = present.lostWrites && (missing.exact ? missing.records !== 0 : run.claim?.maxLossMs !== 0);
  const formerAbsent = absent.some(({ clusterId }) => clusterId === run.other?.clusterId);
  const cooldown =
    present.cooldownUntil && `Automatic failover is not armed before ${utc(present.cooldownUntil)}.`;
  const unplanned = run.promotion?.planned === false && formerAbsent && !run.automatic;
  return [
    shares,
    run.workflow === 'failover' && shortfall,
    run.promotion && clientsStep(run, present),
    ...((run.promotion && present.pluginSteps) ?? []),
    run.promotion && present.interruption && `${present.interruption.reason} ${present.interruption.remedy}`,
    ...(run.promotion?.source ? stepsAfterStandby(run.promotion.source) : []),
    unplanned &&
      `Keep clients away from ${clusterNameOf(run.other)}: it accepts writes until it learns of the promotion.`,
    ...(run.workflow === 'failover' ? present.performanceSteps : []),
    run.claim?.isUnfit &&
      `Repair ${clusterNameOf(run.other)}, which could not serve clients. Its log names the cause, as does "holdfast status" there while the fault lasts.`,
    run.claim &&
      present.awaitsFormer &&
      !formerAbsent &&
      `Bring ${clusterNameOf(run.other)} back. Once it is unsealed, it saves its unreplicated writes and follows this cluster by itself.`,
    ...present.inherited.map(
      (id) =>
        `The DR secondary "${id}" follows by itself once it is up and unsealed. If it does not, ${command('auto-failover status')} there gives the reason. If it is gone for good, revoke it.`,
    ),
    ...absent.map((peer) =>
      linkedStep(
        peer,
        'dr/follow',
        `Rejoin ${clusterNameOf(peer)}`,
        `Once ${clusterNameOf(peer)} is up and unsealed, make it a DR secondary.`,
        `Run ${command('follow')} on ${nameAndAddressOf(peer)}, once it is up and unsealed.`,
      ),
    ),
    lost &&
      linkedStep(
        primary,
        LOST_WRITES_PAGE,
        'Review lost writes',
        `List the missing writes on ${clusterNameOf(primary)}.`,
        `List the missing writes with ${command('put-back')} on ${clusterNameOf(primary)}.`,
      ),
    lost &&
      !present.hasOtherSets &&
      linkedStep(
        primary,
        LOST_WRITES_PAGE,
        'Put back lost writes',
        'Put them back, and resolve any conflicts.',
        `Put them back with ${command('put-back -all')}, or by path, and resolve any conflicts.`,
      ),
    cooldown &&
      linkedStep(
        primary,
        AUTO_FAILOVER_PAGE,
        'End the cooldown',
        cooldown,
        `${cooldown} To end this cooldown, run ${command('auto-failover resume')} on ${clusterNameOf(primary)}.`,
      ),
    run.workflow === 'follow' &&
      linkedStep(
        run.self,
        'dr/switchover',
        `Switch over to ${clusterNameOf(run.self)}`,
        `To serve from ${clusterNameOf(run.self)}, swap the roles.`,
        `To serve from ${clusterNameOf(run.self)}, run ${command('switchover')} on it.`,
      ),
  ].flatMap((step) => step || []);
}

function clientsStep(
  { self }: WorkflowRun,
  { publicUrl, publicAddress }: CurrentState,
): string | UiStep | undefined {
  if (publicUrl === undefined) return `Point clients at ${nameAndAddressOf(self)}.`;
  if (publicAddress?.state === 'reaches') return undefined;
  const otherwise = 'If no health check or hook moves it there, update the load balancer or DNS record.';
  return {
    line: `Keep clients on ${publicUrl}, and check with "holdfast operator dr report" that it reaches ${clusterNameOf(self)}. ${otherwise}`,
    text: `Keep clients on ${publicUrl}, and check in this report that it reaches ${clusterNameOf(self)}. ${otherwise}`,
  };
}

function textOf(run: WorkflowRun, report: Omit<Report, 'text'>): string {
  const took = (ms: number) => (ms < 10_000 ? `${ms} ms` : durationText(ms));
  const rows = [
    [
      'Report',
      `${run.id}: ${report.command}, ${report.state}${run.attempts > 1 ? ` after ${run.attempts} attempts` : ''}`,
    ],
    ['Cluster', nameAndAddressOf(run.self)],
    [run.workflow === 'follow' ? 'Primary' : 'From', run.other && nameAndAddressOf(run.other)],
    ['Started', utc(run.started)],
    ['Started by', run.orderedBy],
    ...(run.claim ? automaticRows(run, run.claim) : []),
    ['Downtime', report.gap_ms === null ? undefined : downtimeText(run, took(report.gap_ms))],
    ['Replication', report.durability_mode?.summary],
    ['Missing', report.missing?.summary],
    ['Public name', report.public_address?.summary],
    ['Error', report.error],
    ...run.skipped.map((skipped) => ['Overridden', skipped]),
  ];
  const steps = report.steps.map(
    ({ state, text, ms }) => `  ${state.padEnd(8)} ${text}${ms === null ? '' : ` (${took(ms)})`}`,
  );
  const next = report.next.map((line, at) => `  ${at + 1}. ${line}`);
  return [
    report.summary,
    '',
    ...rows.flatMap(([title = '', value]) => (value ? [`${String(title).padEnd(13)}${value}`] : [])),
    '',
    'Steps',
    ...steps,
    ...(report.hooks === undefined ? [] : ['', 'Hooks', ...report.hooks.map(hookLine)]),
    ...(next.length === 0 ? [] : ['', 'Next', ...next]),
  ].join('\n');
}

/**
 * Formats the downtime. A primary can fail client requests while it still sends heartbeats, and this cluster cannot know when
 * that began.
 */
function downtimeText({ claim, promotion, other }: WorkflowRun, gap: string): string {
  if (claim?.isUnfit)
    return `${gap} since the last grant of the write lease. Requests may have failed earlier: see the log of ${clusterNameOf(other)}.`;
  const isFromHeartbeat = promotion?.planned === false && promotion.source === undefined;
  return `at most ${gap} without writes${isFromHeartbeat ? `, if ${clusterNameOf(other)} served until its last heartbeat` : ''}`;
}

function hookLine({ state, hook, event, attempts, error }: HookDelivery): string {
  const details = [event, attempts > 1 && `${attempts} attempts`, error].filter(Boolean);
  return `  ${state.padEnd(10)} ${hook} (${details.join(', ')})`;
}
