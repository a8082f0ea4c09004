import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AUTO_FAILOVER, BACKUP, DISK, DRILL, LAG, RAFT, SEAL, STORAGE, WRITES } from '../checks.ts';
import { nodeHealthOf } from '../node-health.ts';
import type { LostWork, Site, StrandedWork, Survey } from '../survey/survey.ts';
import { type Read, readLostWork, surveyDeployment } from '../survey/walk.ts';
import { observedClusterOf, sightingOf, whoServes } from '../who-serves.ts';
import { queriedNodeNeedsShares } from './node-problems.ts';
import { commandAt } from './problem.ts';
import { summarize } from './summarize.ts';
import {
  ALONE,
  ARMED,
  a,
  b,
  backups,
  CUT,
  check,
  DOWN,
  dead,
  type Node,
  of,
  PROMOTED,
  SEALED,
  type Status,
  site,
} from './testing/sites.ts';

const STRANDED = of(a({ lost_writes: { state: 'stranded' } }), b());
const lost = (work: Partial<LostWork>, set: Partial<StrandedWork>): Survey => ({
  ...STRANDED,
  lost: {
    isComplete: true,
    ...work,
    sets: [
      {
        id: 's',
        keeper: 'b',
        isOfRestore: false,
        ready: 0,
        undecided: 0,
        revocations: 0,
        restrictions: 0,
        ...set,
      },
    ],
  },
});
const REJOINED: Status = {
  lost_writes: { state: 'unknown' },
  secondaries: [{ cluster_name: 'b', connection_status: 'connected', stranded_records_pending: true }],
};
const UNREAD = of(site('a', 'serving'), site('b', 'standby'));
const NO_ANSWER = { asked: nodeHealthOf('https://asked') };

/** The facts, the health followed by the kind of each problem, and the command or else the text of the next step. */
const CASES: Readonly<Record<string, readonly [Survey, string, RegExp?]>> = {
  healthy: [of(a(), b()), 'ok'],
  'the data was exported': [
    of(a({}, { exported: true }), b()),
    'critical primary-down',
    /export -cancel -force/,
  ],
  'a browser cannot read the other site': [
    { ...of(a(), site('b', 'standby')), readsOtherSites: false },
    'unknown',
  ],
  'seal of a standby node failing': [
    of(a({}, {}, { faults: ['seal'] }), b()),
    'warning seal',
    /doctor \S+a1/,
  ],
  'an unread secondary cannot take over': [
    of(a(), site('b', 'standby', undefined, { faults: ['not-ready'] })),
    'warning readiness',
    /status .*-address=https:..b1/,
  ],
  'backups of an unread primary fail': [
    of(site('a', 'serving', undefined, { faults: ['backup'] }), b()),
    'warning backups',
    /status .*-address=https:..a1/,
  ],
  'a status that was read replaces those faults': [
    of(a({}, { faults: ['backup'] }), b({}, { faults: ['not-ready'] })),
    'ok',
  ],
  'one audit device failing': [of(a({}, { faults: ['audit'] }), b()), 'warning alert', /collector/],
  copy: [of(a({}, { copy: true }), b()), 'warning storage', /replace-original/],
  'a copy that has left its replication set': [
    of(site('b', 'serving', { mode: 'disabled' }, { copy: true, left_set: true })),
    'warning storage no-secondary',
    /keep clients away.* add it again.*replace-original/,
  ],
  'a copy that is fenced beside its original': [
    of(a(), b(), site('c', 'replaced', { fenced: { copy: true } }, { copy: true })),
    'warning storage',
    /^To rehearse on this copy, detach it/,
  ],
  'a fenced copy whose status is unread': [
    of(a(), b(), site('c', 'replaced', undefined, { copy: true })),
    'warning storage',
    /^To rehearse on this copy, detach it/,
  ],
  'the secondary hangs, and its link has not timed out yet': [
    of(
      a({ secondaries: [{ cluster_name: 'b', connection_status: 'connected', lag_unknown_since: 'then' }] }),
      dead('b'),
    ),
    'warning secondary-down',
    /Do not fail over/,
  ],
  'isolated copy': [of(a({}, { isolated: true }), b()), 'warning storage', /raft.isolated/],
  'primary hidden, link refused': [
    of(dead('a'), b({ ...CUT, link_refusal: 'busy' })),
    'critical primary-down',
    /doctor/,
  ],
  cooldown: [
    of(a({ ...check(AUTO_FAILOVER), auto_failover: { mode: 'on', cooldown_until: 'soon' } }), b()),
    'warning not-armed',
    /resume/,
  ],
  'two primaries, of which the epoch of one is unknown': [
    of({ ...site('b', 'serving'), epoch: 0 }, a()),
    'critical two-primaries',
    /dr status/,
  ],
  'public address down': [
    of(a({}, { faults: ['public-address'] }), b()),
    'critical address',
    /^Do not fail over/,
  ],
  'only the client finds the certificate expired': [
    { ...UNREAD, isExpired: true },
    'critical readiness',
    /^Install/,
  ],
  'primary down beside a sealed secondary': [
    of(dead('a'), b(CUT), site('c', 'sealed', undefined, SEALED, SEALED, SEALED)),
    'critical primary-down sealed',
    /failover \S+b1$/,
  ],
  'the new primary refuses writes': [
    of(a({ ...PROMOTED, ...check(WRITES, 'stop') }), dead('b')),
    'critical writes-blocked old-primary-away',
    /doctor \S+a1/,
  ],
  'a demoted primary that cannot see its successor': [
    of(site('a', 'standby', { role: 'idle' }), dead('b')),
    'critical primary-down',
    /^Ask b/,
  ],
  'a switchover that has stopped halfway': [
    of(site('a', 'standby', { role: 'idle' }), b({ primary_sealed: true, last_wal: 1 })),
    'critical primary-down',
    /failover \S+b1$/,
  ],
  'one load balancer down': [of(a(), b({}, { faults: ['load-balancer'] })), 'warning address', /^Start that/],
  'certificate expired': [
    of(a({}, { faults: ['certificate', 'public-address', 'certificate-expired'] }), b()),
    'critical readiness address alert',
    /^Install a new/,
  ],
  'no drill yet': [of(a(), b(check(DRILL))), 'ok'],
  'a revoked secondary that still runs': [of(a(), b(), { ...site('c', 'standby'), epoch: 2 }), 'ok'],
  'one slow write': [of(a(check(STORAGE)), b()), 'ok'],
  'quorum of the secondary lost': [
    of(a(ALONE), site('b', 'unreachable', undefined, { state: 'no-quorum' }, DOWN, DOWN)),
    'warning quorum',
    /for good, rebuild/,
  ],
  'a retired cluster': [of(a(), b(), dead('c')), 'ok'],
  'primary down': [
    of(dead('a'), b(CUT)),
    'critical primary-down',
    /^operator dr failover -address=https:..b1$/,
  ],
  'primary down, two secondaries': [
    of(dead('a'), b({ last_wal: 1 }), site('c', 'standby', { last_wal: 2 })),
    'critical primary-down',
    /failover \S+c1$/,
  ],
  'primary and witness down': [
    of(dead('a'), b({ auto_failover: { mode: 'on', witness: { state: 'unreachable' } } })),
    'critical primary-down',
    /failover \S+ -without-witness$/,
  ],
  'primary down, secondary incomplete': [
    of(dead('a'), b(check(LAG, 'stop'))),
    'critical primary-down',
    /^Start a/,
  ],
  'primary down, secondary unread': [
    of(dead('a'), site('b', 'standby')),
    'critical primary-down',
    /dr status \S+b1 -brief/,
  ],
  'primary hidden, link up': [
    of(dead('a'), b({ connection_state: 'ready', serving: { silent: false } })),
    'critical primary-down',
    /^Do not fail over/,
  ],
  'secondary left the replication set': [
    of(
      a({ ...ALONE, secondaries: [{ cluster_name: 'b', connection_status: 'disconnected' }] }),
      site('b', 'left'),
    ),
    'warning link-down',
    /^Keep clients away from b\./,
  ],
  'primary left the replication set': [
    of(site('a', 'left'), b(CUT)),
    'critical primary-down',
    /dr status \S+a1/,
  ],
  'primary out of service': [
    of(site('a', 'out-of-service', {}), dead('b')),
    'critical primary-down',
    /^Start the DR secondary or the witness/,
  ],
  'both sites down': [of(dead('a'), dead('b')), 'critical primary-down', /start the servers/],
  'link cut, from the secondary': [of(site('a', 'serving'), b(CUT)), 'warning link-down', /doctor \S+b1/],
  'link cut, from the primary': [of(a(ALONE), site('b', 'standby')), 'warning link-down', /doctor \S+b1/],
  'automatic failover pending': [of(dead('a'), b(ARMED)), 'critical failover-pending', /dr status/],
  'automatic failover overdue': [
    of(dead('a'), b({ ...ARMED, seconds_since_contact: 90 })),
    'critical failover-pending',
    /doctor/,
  ],
  'automatic failover happened': [
    of(a({ ...PROMOTED, auto_failover: { last_failover: { epoch: 2 } } }), dead('b')),
    'warning old-primary-away',
    /rejoins by itself/,
  ],
  'a second failover, while the stranded set of the first is kept': [
    of(a({ ...PROMOTED, lost_writes: { state: 'stranded', awaits_former_primary: true } }), dead('b')),
    'warning old-primary-away',
    /Start and unseal the servers of b/,
  ],
  'the former primary has rejoined, and has not reported its stranded writes yet': [
    of(a(REJOINED), b()),
    'unknown unchecked',
    /status \S+a1 -brief/,
  ],
  'automatic failover paused': [
    of(a({ ...check(AUTO_FAILOVER), auto_failover: { mode: 'on', paused: true } }), b()),
    'warning not-armed',
    /resume \S+a1/,
  ],
  'old primary fenced': [of(a(PROMOTED), site('b', 'replaced')), 'warning fenced', /follow \S+b1/],
  'old primary rejoining': [
    of(a(PROMOTED), site('b', 'replaced', { auto_failover: { rejoin: { state: 'running' } } })),
    'warning fenced',
    /dr status/,
  ],
  'secondary of the old primary': [
    of(a(ALONE), b({ ...CUT, serving: { cluster_id: 'c' } })),
    'warning fenced',
    /follow \S+b1/,
  ],
  'two primaries': [
    of(site('b', 'serving'), a(PROMOTED)),
    'critical two-primaries',
    /^operator dr demote \S+b1$/,
  ],
  'revived credentials': [
    lost({}, { ready: 1, revocations: 1 }),
    'critical revived lost-writes',
    /put-back \S+a1 -id=s$/,
  ],
  'lost writes': [lost({}, { ready: 1 }), 'warning lost-writes', /put-back \S+a1 -id=s -all$/],
  'only conflicts left': [lost({}, { undecided: 1 }), 'warning lost-writes', /-id=s$/],
  'all put back': [lost({}, {}), 'ok'],
  'writes undone by a restore': [lost({}, { isOfRestore: true, ready: 9 }), 'ok'],
  'a restriction that waits': [
    lost({}, { undecided: 1, restrictions: 1 }),
    'warning lost-writes lost-writes',
    /-id=s$/,
  ],
  'stranded writes unread': [STRANDED, 'unknown unchecked', /put-back/],
  'node down': [of(a({}, {}, DOWN), b()), 'warning node-down', /^Start the server on \S+a2/],
  'node behind a firewall': [of(a(check(RAFT, 'go'), {}, DOWN), b()), 'unknown unchecked', /doctor/],
  'node unhealthy for autopilot': [of(a(), b(check(RAFT))), 'warning node-down', /doctor \S+b1/],
  'node of the secondary sealed': [of(a(), b({}, {}, SEALED)), 'warning sealed', /^operator unseal \S+b2/],
  'node waiting for its key service': [
    of(a({}, {}, { ...SEALED, seal_state: 'waiting' }), b()),
    'warning sealed',
    /^status \S+a2/,
  ],
  'primary sealed': [
    of(site('a', 'sealed', undefined, SEALED, SEALED, SEALED), b(CUT)),
    'critical sealed',
    /unseal \S+a1/,
  ],
  'quorum lost': [
    of(site('a', 'unreachable', undefined, { state: 'no-quorum' }, DOWN, DOWN), b(CUT)),
    'critical quorum',
    /^Start the servers on \S+a2, \S+a3/,
  ],
  'secondary down': [of(a(ALONE), dead('b')), 'warning secondary-down', /Do not fail over/],
  'secondary down under a write lease': [
    of(a({ ...ALONE, ...check(WRITES, 'stop') }), dead('b')),
    'critical writes-blocked secondary-down',
    /doctor/,
  ],
  'secondary behind': [of(a(), b(check(LAG))), 'warning secondary-behind', /doctor/],
  'backups failing': [of(a(check(BACKUP)), b()), 'warning backups', /a1: Remedy/],
  'a backup has an error': [
    { ...of(a(), b()), ...backups({ last_error: 'full' }) },
    'warning backups',
    /^Correct that error/,
  ],
  'no backups': [{ ...of(a(), b()), backups: [] }, 'warning no-backup', /schedule/],
  'backups unread': [{ ...of(a(), b()), backups: undefined }, 'unknown unchecked', /token/],
  'disk full': [
    of(a(check(DISK.of('this node'), 'stop'), { unfit: 'storage' }), b()),
    'critical disk',
    /^Free space/,
  ],
  'audit failing': [of(a({}, { unfit: 'audit' }), b()), 'critical audit', /audit log/],
  'seal failing': [of(a(), b(check(SEAL))), 'warning seal', /doctor \S+b1/],
  damage: [of(a(), b({}, { damaged: true })), 'warning damage', /secondary.merkle-check$/],
  'token expiring': [{ ...of(a(), b()), tokenExpires: 1 }, 'warning token', /^token create/],
  'several at once': [
    { ...of(a(check(BACKUP), { unfit: 'audit' }), b({}, {}, DOWN)), tokenExpires: 1 },
    'critical audit node-down backups token',
    /audit log/,
  ],
  denied: [{ ...UNREAD, isDenied: true }, 'unknown unchecked', /token/],
  'load balancer down': [{ ...UNREAD, ...NO_ANSWER }, 'critical address', /Repair the load balancer/],
  'nothing known': [{ ...of(), ...NO_ANSWER }, 'unknown address', /another node/],
  'DR disabled': [
    of(site('a', 'serving', { mode: 'disabled' })),
    'warning no-secondary',
    /add a DR secondary/,
  ],
  'warm standby': [of(site('a', 'serving'), b({ source: {} })), 'ok'],
  'warm standby stopped': [
    of(site('a', 'serving'), b({ source: {}, ...CUT })),
    'warning readiness',
    /Remedy/,
  ],
};

for (const [name, [survey, expected, step = /^$/]] of Object.entries(CASES))
  test(`${name}: ${expected}`, () => {
    const { health, problems } = summarize(survey);
    assert.equal([health, ...problems.map(({ kind }) => kind)].join(' '), expected);
    const next = problems[0]?.next;
    assert.match(next?.command ?? next?.text ?? '', step);
  });

test('with every message replaced by random text, no decision changes', () => {
  const misleading = ['quorum', 'cooldown', 'The primary is up', 'is sealed', 'x509', '{site}', ''];
  const decisionsIn = (survey: Survey) =>
    summarize(survey).problems.map(({ code, caused_by, severity, next, section }) => [
      code,
      caused_by,
      severity,
      next.command,
      section,
    ]);
  let drawn = 0;
  for (const [name, [survey]] of Object.entries(CASES)) {
    const current = JSON.stringify(survey);
    for (const word of misleading) {
      const reworded = JSON.parse(current, (key, value) =>
        ['reason', 'remedy', 'summary', 'last_error'].includes(key)
          ? `${word} ${(drawn++ * 7919).toString(36)}`
          : value,
      );
      assert.deepEqual(decisionsIn(reworded), decisionsIn(survey), `${name}, with "${word}"`);
    }
  }
  const stateOf = (storage_problem: string, storage_problem_code: string) =>
    nodeHealthOf('', 503, JSON.stringify({ sealed: false, storage_problem, storage_problem_code })).state;
  assert.deepEqual(
    [stateOf('quorum', 'unreachable'), stateOf('other', 'no-quorum')],
    ['no-storage', 'no-quorum'],
  );
});

test('the status and the list of who serves name the same failover target, the one in the latest epoch', () => {
  const older = site('c', 'standby', { last_wal: 900 });
  const newer = { ...b({ last_wal: 700 }), epoch: 2 };
  assert.match(summarize(of(dead('a'), older, newer)).problems[0]?.next.command ?? '', /failover \S+b1$/);
  const sightings = [older, newer].map((one) =>
    observedClusterOf(one, {
      data: { mode: 'secondary', epoch: { counter: one.epoch }, last_wal: one.status?.last_wal },
    }),
  );
  assert.match(whoServes(sightings).summary, /in the latest epoch is b /);
});

test('the CLI and the Web UI agree about a primary that has left the replication set', async () => {
  const asked = { api_address: 'https://b1', state: 'active', role: 'secondary' } as const;
  const status = b({ mode: 'secondary', cluster_id: 'set', ...CUT }).status;
  // The primary has disabled replication, or leads another set. The server of b may not reach it.
  for (const set_id of ['', 'other'])
    for (const state of ['left', 'unreachable'] as const) {
      const former = { ...observedClusterOf(a(), undefined), state };
      const clusters = [
        { ...observedClusterOf(b(), { data: { mode: 'secondary' } }), this_cluster: true },
        former,
      ];
      const read = (async (path) => (path.endsWith('/serving') ? { clusters } : undefined)) as Read;
      const health = {
        sealed: false,
        replication_dr_mode: set_id ? 'primary' : 'disabled',
        replication_dr_set_id: set_id,
      };
      const network = {
        token: '',
        hasBatchToken: false,
        isVerified: () => true,
        health: async (address: string) => nodeHealthOf(address, 200, JSON.stringify(health)),
        at: () => async () => undefined,
      };
      const sightings = [sightingOf(former, { state: 'serving', epoch: null, set_id }, 'set')];
      for (const reach of [{ network }, { sightings }]) {
        const sources = { now: 0, isDenied: false, asked: Promise.resolve(asked), status, read, ...reach };
        const { serving, problems } = summarize(await surveyDeployment(sources));
        assert.equal(serving, null);
        assert.match(problems[0]?.text ?? '', /^a has left this replication set/);
      }
    }
});

test('a revived credential is reported before a heartbeat has counted the stranded writes', async () => {
  const responses: Readonly<Record<string, object>> = {
    'sys/replication/dr/put-back': {
      sets: [{ id: 's', kept_by: 'b', complete: true, unapplied_revocations: ['user at u'] }],
    },
    'sys/replication/dr/put-back/s': { writes: [{ state: 'ready' }] },
  };
  const { health, problems, notes } = summarize(
    await surveyDeployment({
      now: 0,
      isDenied: false,
      asked: Promise.resolve({ api_address: 'https://a1', state: 'active', role: 'primary' }),
      status: { ...a(REJOINED).status, mode: 'primary', role: 'primary' },
      read: (async (path) => responses[path]) as Read,
    }),
  );
  assert.deepEqual([health, ...problems.map(({ code }) => code)], ['critical', 'revived', 'lost-writes']);
  assert.deepEqual(notes, []);
});

test('an incomplete set is expected of a restore, and leaves the loss of a failover unknown', async () => {
  const summaryWith = async (cause: string | undefined) => {
    const responses: Readonly<Record<string, object>> = {
      'sys/replication/dr/put-back': {
        sets: [{ id: 's', cause, complete: false, unapplied_revocations: [] }],
      },
      'sys/replication/dr/put-back/s': { writes: [] },
    };
    return summarize({ ...STRANDED, lost: await readLostWork((async (path) => responses[path]) as Read) });
  };
  assert.equal((await summaryWith('restore')).health, 'ok');
  const { health, problems } = await summaryWith(undefined);
  assert.deepEqual([health, problems[0]?.section], ['unknown', 'the-old-primary-is-back']);
  assert.doesNotMatch(problems[0]?.next.text ?? '', /token/);
});

test('a primary of 0.5.0 is asked for its revived credentials', async () => {
  const summaryWith = async (cause: string, credentials: readonly object[] | undefined) => {
    const responses: Readonly<Record<string, object | undefined>> = {
      'sys/replication/dr/put-back': { sets: [{ id: 's', cause, complete: true }] },
      'sys/replication/dr/put-back/s': { writes: [] },
      'sys/replication/dr/revived': credentials && { complete: true, credentials },
    };
    return summarize({ ...STRANDED, lost: await readLostWork((async (path) => responses[path]) as Read) });
  };
  for (const cause of ['failover', 'restore']) {
    const { health, problems, notes } = await summaryWith(cause, [{ needs_id: false }]);
    assert.deepEqual([health, problems[0]?.code], ['critical', 'revived']);
    assert.equal(problems[0]?.next.command, undefined);
    assert.doesNotMatch(notes.join(), /can be dropped/);
    assert.equal((await summaryWith(cause, [])).health, 'ok');
    assert.equal((await summaryWith(cause, undefined)).health, 'unknown');
  }
  // After a restore, these rows are the items that it was meant to bring back.
  assert.equal((await summaryWith('restore', [{ needs_id: true }])).health, 'ok');
  assert.equal((await summaryWith('failover', [{ needs_id: true }])).health, 'critical');
});

test('the summary names a fallback to asynchronous replication', () => {
  const durability_mode = { mode: 'async', summary: 'asynchronous since then' } as const;
  const protection = { protected: false, known: 1, connected: 1 };
  const { health, notes } = summarize(of(a({ durability_mode, protection }), site('b', 'standby')));
  assert.equal(health, 'warning');
  assert.match(notes.join(), /^Replication is asynchronous since then/);
  assert.deepEqual(summarize(of(a({ durability_mode }), b())).notes, []);
});

test('a cause hides its consequence, and takes its severity', () => {
  const { problems } = summarize(of(a(check(STORAGE, 'stop'), { faults: ['writes-refused'] }), b()));
  assert.deepEqual(
    problems.map(({ code, severity, caused_by }) => [code, severity, caused_by]),
    [
      ['writes-refused', 'critical', undefined],
      ['commits', 'critical', 'writes-refused'],
    ],
  );
});

test('a lost quorum leads to a failover only if its DR secondary can take over and no cluster serves', () => {
  const survivor = (name: string) => site(name, 'unreachable', undefined, { state: 'no-quorum' }, DOWN, DOWN);
  const stepOf = (...sites: Site[]) =>
    summarize(of(...sites)).problems.find(({ kind }) => kind === 'quorum')?.next.text ?? '';
  assert.match(stepOf(survivor('a'), b(CUT)), /soon, stop the survivor and fail over/);
  assert.match(
    stepOf(survivor('a'), site('b', 'standby')),
    /check that the DR secondary can take over, then/,
  );
  assert.match(stepOf(survivor('a'), b(check(LAG, 'stop'))), /between the nodes\. Only if/);
  assert.match(stepOf(survivor('c'), dead('a'), b(CUT)), /between the nodes\. Only if/);
  for (const others of [[], [dead('a')], [survivor('a')], [a(ALONE), site('c', 'standby')]])
    assert.match(stepOf(survivor('b'), ...others), /between the nodes\. Only if/);
});

test('clients are kept from a sealed site only while a former primary is away', () => {
  const stepBeside = (status: Status) =>
    summarize(of(a(status), site('b', 'sealed', undefined, SEALED, SEALED, SEALED))).problems[0]?.next.text ??
    '';
  assert.match(stepBeside(PROMOTED), /unseal it.* keep clients away/);
  assert.match(stepBeside(ALONE), /primary's shares\.$/);
});

test('only its own state says whether the asked node needs key shares', () => {
  const needs = (asked: Node, others: Node) =>
    queriedNodeNeedsShares({
      ...of(
        { ...site('a', 'sealed', undefined, others, others, asked), isAsked: true },
        site('b', 'sealed', undefined, SEALED, SEALED, SEALED),
      ),
      asked: { api_address: 'https://a3', state: 'sealed', ...asked },
    });
  assert.equal(needs(SEALED, SEALED), true);
  assert.equal(needs(SEALED, DOWN), false);
  assert.equal(needs({ state: 'no-quorum' }, SEALED), false);
  assert.equal(needs({ ...SEALED, seal_state: 'waiting' }, SEALED), false);
});

test('the runbook link leads to a node that responds', () => {
  const survey = of(dead('a'), b(CUT));
  const links = [survey, { ...survey, ...NO_ANSWER }].map((one) => summarize(one).problems[0]?.runbook);
  assert.deepEqual(
    links,
    ['asked', 'b1'].map((host) => `https://${host}/ui/manual/runbook.html#the-primary-is-down`),
  );
});

test('a fault links to its alert, and an unknown one is dropped', () => {
  const node = nodeHealthOf('https://a1', 200, '{"sealed":false,"faults":["hook","other"]}');
  assert.deepEqual(
    summarize(of(a({}, node), b())).problems.map(({ runbook }) => runbook),
    ['https://asked/ui/manual/alerts.html#holdfasthookfailing'],
  );
});

test('an automatic failover is noted while its alert lasts', () => {
  const survey = of(
    a({ auto_failover: { last_failover: { time: '1970-01-01T00:00:00Z', from: 'b', to: 'a' } } }),
    b(),
  );
  assert.match(summarize(survey).notes.join(), /^a took over from b automatically/);
  assert.deepEqual(summarize({ ...survey, now: 3_600_000 }).notes, []);
});

test('an address is one word for the shell', () => {
  assert.equal(commandAt('https://[::1]:8200', 'status'), "status '-address=https://[::1]:8200'");
  assert.equal(commandAt("a'b c", 'status'), "status '-address=a'\\''b c'");
});

test('a site counts every node that responds, and says why it does not serve', () => {
  const lineOf = (one: Site) => summarize(of(one, b(CUT))).sites[0];
  for (const state of ['no-quorum', 'no-active-node'] as const)
    assert.equal(
      lineOf(site('a', 'unreachable', undefined, DOWN, DOWN, { state })),
      'a: no quorum, 1 of 3 nodes up',
    );
  assert.equal(lineOf(a({}, {}, SEALED)), 'a: primary, 3 of 3 nodes up (1 sealed)');
  assert.equal(lineOf(dead('a')), 'a: unreachable, 0 of 3 nodes up');
});

test('a failed backup is one problem, which has the error', () => {
  const survey = of(a(check(BACKUP.of('main'))), b());
  const { problems } = summarize({ ...survey, ...backups({ name: 'main', last_error: 'EACCES' }) });
  assert.deepEqual(
    problems.map(({ text }) => text),
    ['The backup "main" has failed: EACCES'],
  );
});

test('the risk after a failover names both clusters', () => {
  assert.match(
    summarize(of(a(PROMOTED), dead('b'))).problems[0]?.risk ?? '',
    /^b cannot take over, and a may/,
  );
});

test('the line of a demoted primary says that it follows no active primary', () => {
  const linesOf = (...sites: Site[]) => summarize(of(...sites)).sites;
  const demoted = site('b', 'standby', { role: 'idle' });
  const line = 'b: DR secondary, 3 of 3 nodes up, follows no active primary';
  assert.equal(linesOf(a(), demoted)[1], line);
  assert.equal(linesOf(dead('a'), demoted)[1], line);
  const unread = { ...site('b', 'standby'), epoch: 0 };
  assert.equal(linesOf(a({ ...ALONE, ...PROMOTED }), unread)[1], line);
  assert.equal(linesOf(a(ALONE), b(CUT))[1], 'b: DR secondary, 3 of 3 nodes up');
});
