/** The life-cycle campaign: fixed runs in the gate. The proof has further fixed runs, and takes new steps on a share of the shapes. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ASKED, type Asked, casesAmong, IS_PROOF, SEED, sampleOf, sized } from '../../tools/campaign.ts';
import { ROOT } from '../../tools/layers.ts';
import { endAllOnInterrupt } from '../chaos/world.ts';
import { choose, cover, formatMoves, mistakeIn, parseMoves, shrink } from './plan.ts';
import { execute, type Run, replayCommand, SECRETS } from './run.ts';
import { SHAPES, type Shape, shapeNamed } from './shapes.ts';
import { STEPS } from './steps.ts';

/** A failure that the proof finds is added here. The steps are written out, so that a new step changes no run. */
const IN_GATE: readonly Run[] = [
  run('production', 58, 100, 'plugins:1,switchover:48,export:2,failover:66,follow:46'),
  run('single-upgrade', 748_853_653, 100, 'upgrade:46,switchover:89,upgrade:79,rotate-root:13'),
];

/** At most one for each shape. */
const IN_PROOF: readonly Run[] = [
  run(
    'raft-dr',
    58,
    1000,
    'arm:1,diagnose:1,export:1,export:2,backup:1,rotate:35,step-down:52,snapshot:6,rotate-root:1,switchover:48,restore-snapshot:46,failover:66,replace-disk:71,damage-member:1,follow:46,recover:1,backup:2',
  ),
  run(
    'single',
    2292,
    300,
    'plugins:1,doctor:1,failover:21,move-mount:46,backup:72,reindex:29,change-filter:48,upgrade:64,restore-backup:67,put-back:85,follow:27,arm:2,migrate-seal:65,switchover:48,rekey:40,recover:1,rehearse:1,witness-outage:1,lose-site:1',
  ),
  run('production', 76, 100, 'rebuild-site:1,rekey:3,failover:66,rebuild-site:2,switchover:48'),
  run('raft-upgrade', 1, 100, 'upgrade:1,switchover:2,upgrade:3,step-down:4,rotate:5,roll-back:6'),
  run('growing', 1, 100, 'backup:1,recover:1,correct-address:1,switchover:48,restore-backup:67'),
  run('postgresql', 6, 100, 'diagnose:1,remove:82,kill:83,rotate:39,join:70,hung-tenant:1'),
  run('etcd', 347, 100, 'rotate-root:7,diagnose:1,restart-one:67,remove:6,restart-all:4'),
];

function run(shape: string, seed: number, secrets: number, steps: string): Run {
  return { shape: shapeNamed(shape), seed, secrets, build: ROOT, moves: parseMoves(steps) };
}

test('the fixed runs take every step', () => {
  const taken = new Set([...IN_GATE, ...IN_PROOF].flatMap(({ moves }) => moves.map(({ step }) => step)));
  assert.equal(new Set(IN_PROOF.map(({ shape }) => shape)).size, IN_PROOF.length);
  assert.deepEqual(
    STEPS.filter((step) => !taken.has(step)).map(({ name }) => name),
    [],
  );
});

const NEW_STEPS = sized({ gate: 0, proof: 5, full: 10 });
const NEW_SECRETS = sized({ gate: 0, proof: 100, full: SECRETS });
const WITH_NEW_STEPS = sampleOf(SHAPES, 4);
const ASKED_STEPS = 20;

function runsOn(shape: Shape): readonly Run[] {
  if (ASKED) return askedRuns(shape, ASKED);
  const own = IN_PROOF.filter((one) => one.shape === shape);
  if (!WITH_NEW_STEPS.includes(shape)) return own;
  const [fixed = run(shape.name, SEED, NEW_SECRETS, '')] = own;
  return [{ ...fixed, moves: choose(shape, SEED, fixed.moves.length + NEW_STEPS, [], fixed.moves) }];
}

function askedRuns(shape: Shape, asked: Asked): readonly Run[] {
  const { count = 1, steps, length = ASKED_STEPS, secrets = SECRETS, build = ROOT } = asked;
  assert.ok(
    !asked.cover || (steps ?? asked.count) === undefined,
    '--cover takes neither --steps nor --count',
  );
  const walks = asked.cover
    ? [...cover(shape, SEED, length)]
    : Array.from({ length: count }, (_, at) =>
        steps === undefined ? choose(shape, SEED + at, length) : parseMoves(steps),
      );
  return walks.map((moves, at) => ({ shape, seed: SEED + at, secrets, build, moves }));
}

endAllOnInterrupt();

for (const one of IS_PROOF ? casesAmong(SHAPES).flatMap(runsOn) : IN_GATE) {
  test(`${one.shape.name} with seed ${one.seed} loses nothing through ${formatMoves(one.moves)}`, async () => {
    assert.equal(mistakeIn(one.shape, one.moves), false);
    const { completed, failure } = await execute(one, console.log);
    if (failure && ASKED?.shrink) {
      const moves = await shrink(
        one.shape,
        one.moves.slice(0, completed + 1),
        async (fewer) =>
          (await execute({ ...one, moves: fewer }, console.log)).failure?.stage === failure.stage,
      );
      console.log(`Shortest failing run: ${replayCommand({ ...one, moves })}`);
    }
    assert.ok(failure === undefined, failure?.report ?? '');
  });
}
