/** Fixed seeds of the life-cycle campaign. The shapes of releases need more than a shallow clone. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shareOf } from '../../tools/campaign.ts';
import { ROOT } from '../../tools/layers.ts';
import { SetupError } from '../../tools/retryable.ts';
import { formatMoves, mistakeIn, parseMoves } from './plan.ts';
import { execute, type Run } from './run.ts';
import { shapeNamed } from './shapes.ts';
import { STEPS } from './steps.ts';

/** The steps are written out, so that a new step changes no run. */
const RUNS: readonly Run[] = [
  run(
    'raft-dr',
    58,
    1000,
    'arm:1,diagnose:1,rotate:35,step-down:52,snapshot:6,rotate-root:1,switchover:48,restore-snapshot:46,failover:66,replace-disk:71,damage-member:1,follow:46',
  ),
  run(
    'single',
    2292,
    300,
    'plugins:1,doctor:1,failover:21,move-mount:46,backup:72,reindex:29,change-filter:48,upgrade:64,restore-backup:67,put-back:85,follow:27,arm:2,migrate-seal:65,switchover:48,rekey:40,recover:1,witness-outage:1,lose-site:1',
  ),
  run('production', 58, 100, 'plugins:1,switchover:48,failover:66,follow:46'),
  run('postgresql', 6, 100, 'diagnose:1,remove:82,kill:83,rotate:39,join:70,hung-tenant:1'),
  run('etcd', 347, 100, 'rotate-root:7,diagnose:1,restart-one:67,remove:6,restart-all:4'),
];

function run(shape: string, seed: number, secrets: number, steps: string): Run {
  return { shape: shapeNamed(shape), seed, secrets, build: ROOT, moves: parseMoves(steps) };
}

test('the fixed runs take every step', () => {
  const taken = new Set(RUNS.flatMap(({ moves }) => moves.map(({ step }) => step)));
  assert.deepEqual(
    STEPS.filter((step) => !taken.has(step)).map(({ name }) => name),
    [],
  );
});

/** The code that each shape's run is about. A shape without a row is in every CI run. */
const SOURCES: Readonly<Record<string, readonly string[]>> = {
  'raft-dr': ['core/src/cluster/', 'core/src/storage/', 'core/src/replication/dr/', 'server/src/raft/'],
  single: ['core/src/backup/', 'core/src/storage/', 'core/src/replication/'],
  postgresql: ['core/src/cluster/election/', 'server/src/storage/postgresql/'],
  etcd: ['core/src/cluster/election/', 'server/src/storage/etcd/'],
};
const IN_TURN = shareOf('life-cycle shapes besides production', Object.keys(SOURCES), 4, (shape) => [
  'tests/lifecycle/',
  'tests/lifecycle/ci.test.ts',
  ...(SOURCES[shape] ?? []),
]);

for (const fixed of RUNS.filter(({ shape }) => !(shape.name in SOURCES) || IN_TURN.includes(shape.name))) {
  test(`${fixed.shape.name} loses nothing through ${formatMoves(fixed.moves)}`, async (t) => {
    assert.equal(mistakeIn(fixed.shape, fixed.moves), false);
    const { failure } = await execute(fixed, (line) => t.diagnostic(line));
    if (failure?.mayRetry) throw new SetupError(failure.report);
    assert.ok(failure === undefined, failure?.report ?? '');
  });
}
