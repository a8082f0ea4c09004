import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Accepted, Comparison, missingSteps } from './comparison.ts';
import { ACCEPTED } from './corrections.ts';
import { metricsIn, type Observation, observeCommand, observeResponse } from './observation.ts';

const json = (body: unknown, status = 200) => observeResponse(status, JSON.stringify(body));
const table = (...lines: string[]) => observeCommand(0, lines.join('\n'), '');
const keys = (...rows: string[]) => table('Key    Value', '---    -----', ...rows);
const metrics = (text: string) => ({ outcome: 'status 200', facts: metricsIn(text) });
const events = (...kinds: string[]) => json({ events: kinds.map((kind) => ({ kind })) });
const EMPTY = observeResponse(204, '');
const NONE: Accepted = { breaks: [], changelog: '' };
const BREAKS = [{ change: /step: status 200 became status 204/, step: 'Accept 204' }];
const STEPS = '### Before you upgrade\n\n- Accept\n  204 in scripts.\n';

async function failuresOf(released: Observation, now: Observation, accepted = NONE) {
  const comparison = new Comparison(released, now, accepted);
  await comparison.step('step', async (side) => side);
  return comparison.failures().map((failure) => failure.split('\n')[0]);
}

for (const [released, now, change] of [
  [EMPTY, json({ warnings: ['new'] }), 'status 204 became status 200'],
  [table(), observeCommand(2, '', ''), 'exit code 0 became exit code 2'],
  [json({ rows: [{ id: null }] }), json({ rows: [{ ID: null }] }), 'lost field .rows[].id'],
  [json({ ttl: 1 }), json({ ttl: '1' }), 'lost field .ttl as number'],
  [json({ ttl: 3600 }), json({ ttl: 7200 }), 'value of .ttl: 3600 became 7200'],
  [json({ max_bytes: 1 }), json({ max_bytes: 2 }), 'value of .max_bytes: 1 became 2'],
  [json({ policies: ['a'] }), json({ policies: ['a', 'b'] }), 'value of .policies: ["a"] became ["a","b"]'],
  [json({ secret: ['kv', 'ssh'] }), json({ secret: ['kv'] }), 'value of .secret[]: "ssh" became "kv"'],
  [json({ rows: [{ on: true }] }), json({ rows: [{ on: false }] }), 'value of .rows[].on: true became false'],
  [events('enabled'), events('copying', 'began'), 'value of .events[].kind: "enabled" became "began"'],
  [json({ id: 'a2dc491f' }), json({ id: '' }), 'value of .id: "…" became ""'],
  [
    keys('token_type    batch'),
    keys('token_type    service'),
    'value of .token_type: "batch" became "service"',
  ],
  [json({ a: 1 }), { ...json({ a: 1, b: 2 }), isExact: true }, 'gained field .b'],
  [keys('Last proof    never'), keys('Last restore test    never'), 'lost label Last proof'],
  [table('Name  Root', '----  ----'), table('Name  Checksum', '----  --------'), 'lost column Root'],
  [metrics('up 1'), metrics('is_up 1'), 'lost metric up{}'],
  [metrics('up{a="b=\\"c"} 1'), metrics('up{a="b",cluster="c"} 1'), 'lost metric up{a}'],
] as const) {
  test(`the check fails with "${change}"`, async () => {
    assert.equal((await failuresOf(released, now))[0], `step: ${change}`);
  });
}

test('additions, and values that differ by nature, pass', async () => {
  for (const [released, now] of [
    [json({ a: null, key_info: { x: 1 } }), json({ a: 1, b: 2, key_info: { y: 2 } })],
    [
      json({ ttl: 3600, last_wal: 9, reason: 'It is too old.' }),
      json({ ttl: 3599, last_wal: 8, reason: 'It has now expired.' }),
    ],
    [json({ token: 'hvs.MIY2NQU47bAo1yiKoUXidHg1' }), json({ token: 'hvs.EDwIy0oML4UhBUNgPLcn91Ik' })],
    [json({ accessor: 'MIY2NQU47BAO1YIKOUXIDHG1' }), json({ accessor: 'edwiy0oml4uhbungplcn91ik' })],
    [json({ time: '2026-03-01T09:00:00Z' }), json({ time: '2026-03-01T09:00:01Z' })],
    [json({ rows: [{ id: 'a' }] }), json({ rows: [{ id: 'b' }, { id: 'a' }] })],
    [json({ secret: ['kv'] }), json({ secret: ['kv', 'notes'] })],
    [events('verdict-changed', 'copying', 'following'), events('following')],
    [json({ errors: ['unsupported path'] }, 404), EMPTY],
    [keys('Sealed    true'), keys('Sealed    false', 'Window    1h')],
    [metrics('up 1'), metrics('up 0\ndown 1')],
  ] as const)
    assert.deepEqual(await failuresOf(released, now), []);
});

test('a listed break excuses only its own change, and fails once that is gone', async () => {
  const accepted = { breaks: BREAKS, changelog: `## 2.0.0\n${STEPS}` };
  const stale = 'the break /step: status 200 became status 204/ matches no change';
  assert.deepEqual(await failuresOf(json({}), EMPTY, accepted), []);
  assert.deepEqual(await failuresOf(EMPTY, EMPTY, accepted), [stale]);
  assert.deepEqual(await failuresOf(json({}), json({}, 400), accepted), [
    'step: status 200 became status 400',
    stale,
  ]);
});

test('a listed break fails without its line in the upgrade steps of the newest release', async () => {
  for (const changelog of [
    '## 2.0.0\n### Before you upgrade\n\n- Do something else.\n',
    '## 2.0.0\n### Before you upgrade\n\n### Changed\n\n- Accept 204 in scripts.\n',
    `## 2.0.0\n\n## 1.0.0\n${STEPS}`,
  ])
    assert.deepEqual(await failuresOf(json({}), EMPTY, { breaks: BREAKS, changelog }), [
      'the break /step: status 200 became status 204/ needs an upgrade step with "Accept 204" in CHANGELOG.md',
    ]);
});

test('each break of this build has its upgrade step', () => {
  assert.deepEqual(missingSteps(ACCEPTED), []);
});

test('a required step is a failed set-up if the release refuses it, and a change if this build does', async () => {
  const refused = json({ errors: ['busy'] }, 503);
  const [old, built] = [new Comparison(refused, EMPTY, NONE), new Comparison(EMPTY, refused, NONE)];
  await assert.rejects(
    old.required('step', async (side) => side),
    /the release refuses step/,
  );
  await built.required('step', async (side) => side);
  assert.deepEqual([old.failures().length, built.failures().length > 0], [0, true]);
});
