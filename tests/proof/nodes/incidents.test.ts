/**
 * Over generated states of two sites with three nodes, the CLI, the Web UI and the alerts name the same condition and the same next
 * step, and exactly one alert pages. promtool evaluates the shipped rules with their real durations. `alerts.test.ts` has real nodes.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LINK, WRITES } from '@holdfast/api/checks';
import { stepOf } from '@holdfast/api/conditions/condition';
import { CONDITIONS, type Code, type CodeWithValues, conditionOf } from '@holdfast/api/conditions/table';
import { summarize } from '@holdfast/api/summary/summarize';
import { check, type Node, of, type Status, site } from '@holdfast/api/summary/testing/sites';
import type { Site, Survey } from '@holdfast/api/survey/survey';
import { alertRules } from '../../../tools/reference/alert-rules.ts';
import { evaluate, SHIPPED } from './promtool.ts';

const NODES = {
  up: 'uuu',
  'one down': 'uud',
  'one sealed': 'uus',
  'no quorum': 'udd',
  sealed: 'sss',
  down: 'ddd',
};
const FAULTS = ['disk', 'audit', 'commits', 'damage', 'public-address', 'certificate', 'revived'] as const;
const EVENTS = ['cut', 'split brain', 'fenced', 'taken over'] as const;
type Name = 'a' | 'b';

type State = Readonly<Record<Name, keyof typeof NODES>> & {
  readonly mode: 'asynchronous' | 'synchronous' | 'armed';
  readonly event?: (typeof EVENTS)[number];
  /** A fault of the primary's active node. */
  readonly fault?: (typeof FAULTS)[number];
};

/** Samples are 15 s apart. Each incident begins after a minute, and lasts longer than the slowest page. */
const [BEFORE, DURING] = [4, 48];

/** Values for every condition, each of which matches any text. */
const ANY = { former: '.*', primary: '.*', secondary: '.*', peer: '.*', peerNodes: '.*', node: '.*' };

/** Returns a pattern for the next step of a condition, whatever its values. */
function stepPattern(code: Code): string {
  if (code === 'quorum')
    return stepOf(CONDITIONS.quorum).text.replace('the missing voters', '.*').replace('Only if', '.*Only if');
  // `adviceOf` marks the conditions with values.
  const advice = 'adviceOf' in CONDITIONS[code] ? conditionOf(code as CodeWithValues, ANY) : CONDITIONS[code];
  return stepOf(advice).text.replace(' (.*)', '.*');
}

function* states(): Generator<State> {
  const shapes = Object.keys(NODES).slice(1) as State['a'][];
  for (const mode of ['asynchronous', 'synchronous', 'armed'] as const) {
    const healthy = { a: 'up', b: 'up', mode } as const;
    // An operator who seals the primary disarms the pair.
    for (const a of shapes) if (a !== 'sealed' || mode !== 'armed') yield { ...healthy, a };
    for (const b of shapes) yield { ...healthy, b };
    for (const event of EVENTS)
      if (event !== 'taken over' || mode === 'armed')
        yield { ...healthy, event, a: event === 'taken over' ? 'down' : 'up' };
    if (mode === 'asynchronous') for (const fault of FAULTS) yield { ...healthy, fault };
  }
}

/** What the servers of one site know. */
function viewOf(state: State, name: Name) {
  const { event, mode } = state;
  const runs = (one: Name) => NODES[state[one]].startsWith('uu');
  const isPromoted = event !== undefined && event !== 'cut';
  const isLinked = runs('a') && runs('b') && event === undefined;
  const isPrimary = name === 'a' || isPromoted;
  const isFenced = name === 'a' && event === 'fenced';
  return {
    isPrimary,
    isFenced,
    isLinked,
    runs: runs(name),
    isPromoted: name === 'b' && isPromoted,
    isBlocked: name === 'a' && mode === 'synchronous' && !isLinked && !isFenced,
    fault: name === 'a' ? state.fault : undefined,
  };
}

function siteOf(state: State, name: Name): Site {
  const { isPrimary, isFenced, isLinked, isPromoted, isBlocked, runs, fault } = viewOf(state, name);
  const letters = [...NODES[state[name]]];
  const unfit = fault === 'disk' ? 'storage' : fault === 'audit' || fault === 'commits' ? fault : undefined;
  const faults = {
    certificate: ['certificate', 'public-address', 'certificate-expired'],
    'public-address': ['public-address'],
  } as const;
  const nodes = letters.map((letter, at): Node => {
    if (letter !== 'u') return { state: letter === 'd' ? 'down' : 'sealed' } as const;
    if (!runs) return { state: 'no-quorum' } as const;
    if (at > 0) return {};
    return {
      ...(unfit && { unfit }),
      ...(fault === 'damage' && { damaged: true as const }),
      faults: Object(faults)[fault ?? ''] ?? [],
    };
  });
  if (!runs) return site(name, letters.includes('s') ? 'sealed' : 'unreachable', undefined, ...nodes);
  const count = Number(isLinked);
  const status: Status = isPrimary
    ? {
        protection: { protected: isLinked, known: Number(!isPromoted), connected: count },
        secondaries: isLinked ? [{ cluster_name: 'b', connection_status: 'connected' }] : [],
        ...(isPromoted && { lost_writes: { state: 'unknown' } }),
        ...(state.event === 'taken over' && { auto_failover: { last_failover: { epoch: 2 } } }),
        ...(isBlocked && check(WRITES, 'stop')),
      }
    : {
        serving: { cluster_id: 'a' },
        ...(!isLinked && { ...check(LINK), seconds_since_contact: 700 }),
        ...(state.mode === 'armed' && { auto_failover: { mode: 'on', armed: true, delay: 30 } }),
      };
  const role = isFenced ? 'replaced' : isPrimary ? 'serving' : 'standby';
  return { ...site(name, role, status, ...nodes), epoch: isPromoted ? 2 : 1 };
}

/** The CLI reads every status. A browser reads only that of the site which an operator opens: the primary, or else a survivor. */
function factsOf(state: State, isBrowser: boolean): Survey {
  const sites = [siteOf(state, 'b'), siteOf(state, 'a')];
  const asked = sites.find(({ state }) => state === 'serving') ?? sites.find(({ status }) => status);
  return {
    ...of(
      ...sites.map((one) =>
        one === asked ? { ...one, isAsked: true } : isBrowser ? { ...one, status: undefined } : one,
      ),
    ),
    readsOtherSites: !isBrowser,
    ...(state.fault === 'revived' && {
      lost: {
        isComplete: true,
        sets: [
          {
            id: 's',
            keeper: 'b',
            isOfRestore: false,
            ready: 0,
            undecided: 0,
            revocations: 1,
            restrictions: 0,
          },
        ],
      },
    }),
  };
}

/** The samples of one node, `step` samples into the incident. Negative before it. */
function samplesOf(
  incident: State,
  name: Name,
  at: number,
  step: number,
): Readonly<Record<string, number | boolean>> {
  const state: State = step < 0 ? { a: 'up', b: 'up', mode: incident.mode } : incident;
  // An automatic failover takes 45 s.
  const { event, ...beforeEvent } = state;
  const now = event === 'taken over' && step < 3 ? beforeEvent : state;
  const { isPrimary, isFenced, isLinked, isPromoted, isBlocked, runs, fault } = viewOf(now, name);
  const letter = NODES[state[name]][at];
  if (letter === 'd' || (fault === 'certificate' && at === 0)) return { up: 0 };
  const isActive = runs && at === 0;
  const errors =
    isActive && (isBlocked || ['disk', 'audit', 'commits', 'damage'].includes(fault ?? '')) ? step * 10 : 0;
  const ofNode = {
    up: 1,
    vault_core_unsealed: letter === 'u',
    vault_core_active: isActive && !isFenced,
    vault_core_fenced: isActive && isFenced,
    vault_raft_quorum: state[name] !== 'no quorum',
    vault_storage_reachable: state[name] !== 'no quorum',
    ...(letter === 'u' && { [`holdfast_node_info dr_set="set",dr_cluster="${name}"`]: 1 }),
    holdfast_listener_certificate_expiry_time:
      incident.fault === 'certificate' && name === 'a' && at === 0 ? BEFORE * 15 - 1 : 1e9,
  };
  if (!isActive) return ofNode;
  const dr = isPrimary
    ? {
        serving_epoch: isFenced ? -1 : isPromoted ? 2 : 1,
        protected: isLinked,
        'check check="link"': !isLinked,
        ...(state.mode === 'synchronous' &&
          !isPromoted && { durability_required: 1, durability_following: isLinked }),
        public_address_reached: fault !== 'public-address',
        revived_credentials: fault === 'revived',
        former_primary_away_seconds: isPromoted ? step * 15 : -1,
        seconds_since_auto_failover: isPromoted && event === 'taken over' ? step * 15 : -1,
      }
    : {
        connected: isLinked,
        seconds_since_contact: isLinked ? 0 : step * 15 + 5,
        auto_failover_armed: state.mode === 'armed' ? 1 : -1,
      };
  return {
    ...ofNode,
    ...Object.fromEntries(Object.entries(dr).map(([key, value]) => [`vault_replication_dr_${key}`, value])),
    vault_raft_peers: 3,
    vault_autopilot_healthy: state[name] === 'up',
    vault_autopilot_failure_tolerance: state[name] === 'up',
    vault_storage_disk_full: fault === 'disk',
    vault_storage_damaged: fault === 'damage',
    vault_storage_writes_refused: fault === 'disk' ? errors : 0,
    vault_audit_log_request_failure: fault === 'audit' ? errors : 0,
    'vault_core_unfit cause="commits"': fault === 'commits',
    'vault_core_response_status_code type="5xx",code="500"': errors,
  };
}

function seriesOf(state: State): readonly object[] {
  const steps = Array.from({ length: BEFORE + DURING }, (_, at) => at - BEFORE);
  return (['a', 'b'] as const).flatMap((name) =>
    [0, 1, 2].flatMap((at) => {
      const samples = steps.map((step) => samplesOf(state, name, at, step));
      return [...new Set(samples.flatMap(Object.keys))].map((key) => {
        const [metric, more] = key.split(' ');
        const cluster = /^vault_core_(?:unsealed|active|fenced)$/.test(key) && `cluster="${name}"`;
        const labels = ['job="holdfast"', `instance="${name}${at + 1}"`, cluster, more].filter(Boolean);
        const values = samples.map((one) => (key in one ? Number(one[key]) : 'stale'));
        return { series: `${metric}{${labels.join()}}`, values: values.join(' ') };
      });
    }),
  );
}

function pages(pattern: string, count: number): object {
  const fired = `max_over_time(ALERTS{severity="page",alertstate="firing",alertname${pattern}}[1h])`;
  return {
    expr: count === 0 ? `count by (alertname) (${fired})` : `count(count by (alertname) (${fired}))`,
    eval_time: `${(BEFORE + DURING - 1) * 15}s`,
    exp_samples: count === 0 ? [] : [{ labels: '{}', value: count }],
  };
}

test('each incident pages once, and the status and the Web UI name its condition and its next step', (t) => {
  const rules = alertRules();
  const tests = [...states()].map((state) => {
    const name = JSON.stringify(state);
    const [inCli, inUi] = [false, true].map((isBrowser) => summarize(factsOf(state, isBrowser)).problems[0]);
    assert.ok(inCli && inUi, name);
    assert.deepEqual([inUi.code, inUi.next], [inCli.code, inCli.next], name);
    const own = rules.filter(({ code }) => code === inCli.code);
    const step = new RegExp(`^${stepPattern(inCli.code)}$`, 'i');
    for (const text of [
      inCli.next.text,
      ...own.map(({ nextStep, caution = '' }) => nextStep.replace(caution, '').trim()),
    ])
      assert.match(text, step, name);
    const names = `"${own.map((rule) => `Holdfast${rule.name}`).join('|')}"`;
    return {
      name,
      interval: '15s',
      input_series: seriesOf(state),
      promql_expr_test: [pages(`=~${names}`, 1), pages(`!~${names}`, 0)],
    };
  });
  evaluate(t, SHIPPED, tests, '15s');
});

test('a cause that flaps hides its consequence only at first', (t) => {
  const series = (metric: string, values: string) => ({
    series: `${metric}{job="holdfast",instance="a"}`,
    values,
  });
  const input_series = [
    series('up', '1x60'),
    series('vault_storage_disk_full', '1 0 '.repeat(30)),
    series('vault_core_active', '1x60'),
    { series: 'vault_core_unfit{job="holdfast",instance="a",cause="commits"}', values: '1x60' },
  ];
  evaluate(
    t,
    SHIPPED,
    [{ interval: '15s', input_series, promql_expr_test: [pages('="HoldfastCommitsFailing"', 1)] }],
    '15s',
  );
});

test('a standing alert, or a recent failover, hides no later outage', (t) => {
  const node = (instance: string, cluster: string, samples: Readonly<Record<string, string>>) =>
    Object.entries({
      up: '1x40',
      [`holdfast_node_info{dr_set="s",dr_cluster="${cluster}"}`]: '1x4 stale',
      ...samples,
    }).map(([metric, values]) => ({
      series: metric.replace(
        /\{|$/,
        `{job="holdfast",instance="${instance}"${metric.includes('{') ? ',' : '}'}`,
      ),
      values,
    }));
  const [active, dies] = [{ vault_core_active: '1x40', vault_core_fenced: '0x40' }, { up: '1x19 0x20' }];
  const serving = {
    ...active,
    vault_replication_dr_serving_epoch: '1x40',
    'vault_replication_dr_check{check="link"}': '1x40',
  };
  const fires = (name: string, instance: string, ...nodes: readonly object[][]) => ({
    interval: '15s',
    input_series: nodes.flat(),
    promql_expr_test: [pages(`="Holdfast${name}",instance="${instance}"`, 1)].map((one) => ({
      ...one,
      eval_time: '10m',
    })),
  });
  const silent = { ...active, vault_replication_dr_seconds_since_contact: '0x19 15+15x20' };
  const blocked = {
    vault_replication_dr_former_primary_away_seconds: '0+15x40',
    vault_replication_dr_write_lease_held: '0x40',
  };
  evaluate(
    t,
    SHIPPED,
    [
      fires(
        'PrimarySilent',
        'b',
        node('a', 'a', dies),
        node('b', 'b', silent),
        node('c', 'c', { vault_core_unsealed: '0x40' }),
      ),
      fires(
        'SecondaryDown',
        'b',
        node('a', 'a', serving),
        node('b', 'b', dies),
        node('c', 'c', { up: '1x4 0x35' }),
      ),
      fires(
        'WritesBlocked',
        'b',
        node('a', 'a', { up: '1x4 0x35' }),
        node('b', 'b', { ...serving, ...blocked }),
      ),
    ],
    '15s',
  );
});

test('a fenced copy pages as a copy, and not as a replaced primary', (t) => {
  const input_series = Object.entries({
    up: 1,
    vault_core_fenced: 1,
    vault_core_copy: 1,
    vault_replication_dr_protected: 0,
    vault_replication_dr_can_take_over: 0,
    vault_replication_dr_write_lease_held: 0,
  }).map(([metric, value]) => ({ series: `${metric}{job="holdfast",instance="c"}`, values: `${value}x80` }));
  const promql_expr_test = [pages('="HoldfastCopy"', 1), pages('!="HoldfastCopy"', 0)].map((one) => ({
    ...one,
    eval_time: '20m',
  }));
  evaluate(t, SHIPPED, [{ interval: '15s', input_series, promql_expr_test }], '15s');
});

test('revived credentials page only if whoever has rejoined the site leaves them', (t) => {
  const pagesAfter = (minutes: number) => ({
    interval: '1m',
    input_series: [
      { series: 'vault_replication_dr_revived_credentials{instance="b"}', values: `1x${minutes} 0x20` },
    ],
    promql_expr_test: [
      {
        expr: 'count(count_over_time(ALERTS{alertname="HoldfastCredentialsRevived",alertstate="firing"}[20m])) or vector(0)',
        eval_time: '15m',
        exp_samples: [{ labels: '{}', value: minutes < 5 ? 0 : 1 }],
      },
    ],
  });
  evaluate(t, SHIPPED, [pagesAfter(2), pagesAfter(6)]);
});
