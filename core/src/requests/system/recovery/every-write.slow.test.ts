/**
 * The rules of recovery over every writing endpoint: a snapshot, all steps of every-write.ts, then a recovery. What each step has
 * changed is judged by what clients read before it, after it, and after the recovery.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Recovery } from '@holdfast/api/recovery';
import { RecoveryWorld, UNDO_ALL } from '../../../testing/recovery.ts';
import { stepRunner } from '../../../testing/step-runner.ts';
import { BEFORE, LOST, type Request, type Step } from '../replication/testing/every-write.ts';

const ALL = 'create read update patch delete list sudo recover';
const BUILT_IN = /^(?:sys|identity|cubbyhole|auth\/token)\//;
/** Matches the steps that belong to a namespace and need no external system. */
const OF_TENANT = /^\w+ (?:identity\/|sys\/polic|auth\/token\/roles|sys\/auth\/userpass$|auth\/userpass\/)/;
/** Steps that revoke, spend or replace a credential or a key version. No recovery undoes them. */
const FINAL =
  /secret-id(?:-accessor)?\/destroy|approle\/login|\/role-id$|\/revoke|\/trim$|keys\/\w+\/rotate$|raised\/config|POST .*(?:crls|denylist)\//;

const linesOf = (steps: readonly Step[]) => steps.map(({ line }) => line);
const pathsOf = (named: readonly { readonly path: string }[]) =>
  new Set(named.map(({ path }) => path.replaceAll(':', '')));

function inside<T extends Request & Partial<Step>>(home: string, request: T): T {
  const { line, name, probe } = request;
  return {
    ...request,
    line: line.replace(' ', ` ${home}`),
    ...(name && { name: home + name }),
    ...(probe && { probe: inside(home, probe) }),
  };
}

/** Runs the steps after a snapshot, in the root namespace or in a new one. */
async function afterEveryWrite(home = '') {
  const world = new RecoveryWorld();
  const { a, run, probe, nameOf, kept } = await stepRunner(world);
  const chosen = <T extends Request>(all: readonly T[]) =>
    all.filter(({ line }) => home === '' || OF_TENANT.test(line)).map((one) => inside(home, one));
  await (home ? a.write(`sys/namespaces/${home.slice(0, -1)}`) : a.write('sys/mounts/kv', { type: 'kv-v2' }));
  for (const request of chosen(BEFORE)) await run(request);
  const steps = chosen(LOST);
  const stored = steps.filter(({ fate }) => fate !== 'stays' && fate !== 'nothing');
  const probed = stored.filter((step) => step.probe !== null);
  const probeAll = async () => {
    const answers = new Map<Step, string>();
    // A recovered namespace has a new ID.
    for (const step of probed)
      answers.set(step, (await probe(a, step))?.replace(/"namespace_id":"\w+"/g, ''));
    return answers;
  };
  const mounts = async () => [
    ...Object.keys((await a.read('sys/mounts')).at('data') ?? {}),
    ...Object.keys((await a.read('sys/auth')).at('data') ?? {}).map((path) => `auth/${path}`),
  ];
  const [before, mountsBefore] = [await probeAll(), await mounts()];
  const past = await world.snapshot(a);
  for (const step of steps) await run(step);
  await world.env.clock.advance(2500);
  const after = await probeAll();
  const lasting = (await mounts()).filter((path) => mountsBefore.includes(path));
  const pathOf = (step: Step) => nameOf(step).replaceAll(':', '');
  /** The steps whose path is below one of the folders, or that tune such a mount. */
  const below = (folders: readonly string[]) =>
    stored.filter((step) => {
      const path = pathOf(step).replace(/^sys\/(?:mounts\/|namespaces\/|(?=auth\/|remount))/, '');
      return folders.some((folder) => path.startsWith(folder));
    });
  /** The second rule: what a step has restricted stays restricted, or the dry run has named it. Secrets are data, and grant nothing. */
  const checkRestrictions = async (among: readonly Step[], dryRuns: readonly Required<Recovery>[]) => {
    const [now, named] = [await probeAll(), pathsOf(dryRuns.flatMap(({ regains }) => regains))];
    const undone = among.filter((step) => now.get(step) !== after.get(step));
    assert.ok(undone.length > 20, 'the recovery has done something');
    assert.deepEqual(
      linesOf(undone.filter(({ fate, line }) => fate === 'ends' || FINAL.test(line))),
      [],
      'revived',
    );
    const loosened = undone.filter(
      (step) => step.fate === 'tightens' && !/^(?:sys\/mounts\/)?(?:kv|old)\//.test(pathOf(step)),
    );
    assert.deepEqual(linesOf(loosened.filter((step) => !named.has(pathOf(step)))), [], 'not named first');
  };
  const checkSpentCodes = async () => {
    assert.equal((await a.send('update', 'ssh/verify', { otp: kept.get('o1') })).status, 400);
    assert.equal((await a.send('update', 'totp/code/used', { code: kept.get('code') })).status, 400);
  };
  return {
    world,
    a,
    past,
    before,
    after,
    lasting,
    probeAll,
    pathOf,
    below,
    checkRestrictions,
    checkSpentCodes,
  };
}

const disabling = (mount: string) => `sys/${mount.startsWith('auth/') ? '' : 'mounts/'}${mount}`;

test('in existing mounts every difference is recovered or named, and nothing regains access unnamed', async () => {
  const { past, before, lasting, probeAll, pathOf, below, checkRestrictions, checkSpentCodes } =
    await afterEveryWrite();
  const runs = [];
  for (const mount of lasting) runs.push(await past.recover(mount, '', UNDO_ALL));
  const steps = below(lasting);
  await checkRestrictions(
    steps,
    runs.map(({ dry }) => dry),
  );
  await checkSpentCodes();

  const failed = runs.flatMap(({ items, left_out }) => [
    ...items.filter(({ result }) => result === 'refused' || result === 'conflict'),
    ...left_out.filter(({ cause }) => cause === 'unrecoverable'),
  ]);
  const leftOut = pathsOf([...failed, ...runs.flatMap(({ left_out }) => left_out)]);
  const written = pathsOf(runs.flatMap(({ items }) => items.filter(({ result }) => result !== 'same')));
  const now = await probeAll();
  // A secret or policy gets its former value as a new version.
  const content = (answer = '') =>
    answer.replace(/,"metadata":\{"created_time.*|"version":\d+(?=,"cas_required")|"modified":"[^"]*"/g, '');
  const isBack = (step: Step) =>
    step.probe === null ? written.has(pathOf(step)) : content(now.get(step)) === content(before.get(step));
  const hidden = steps.filter((step) => step.fate !== 'ends' && !isBack(step) && !leftOut.has(pathOf(step)));
  assert.deepEqual(linesOf(hidden), []);
  assert.deepEqual(
    failed.map(({ path }) => path.replace(/[0-9a-f-]{36}|v1:.*/, 'ID')).sort(),
    [
      'auth/aws/roletag-denylist/ID',
      'auth/cert/crls/gone',
      'database/config/narrow',
      'identity/entity/id/ID',
      'sys/audit/gone',
    ],
    'only these need a write by hand',
  );
});

test('by default the recovery of an existing mount overwrites nothing', async () => {
  const { past, after, lasting, probeAll, below } = await afterEveryWrite();
  let created = 0;
  for (const mount of lasting)
    created += (await past.recover(mount, '', { revive_credentials: true })).counts.create;
  assert.ok(created > 40, `${created}`);
  const now = await probeAll();
  // These responses also list other items, which have returned.
  const content = (answer = '') => answer.replace(/"\w*group_ids":\[[^\]]*\]/g, '');
  const overwritten = below(lasting).filter(
    (step) =>
      !/^DELETE .*gone$/.test(step.line) &&
      after.get(step) !== 'refused' &&
      content(now.get(step)) !== content(after.get(step)),
  );
  assert.deepEqual(linesOf(overwritten), []);
});

test('in recovered mounts nothing regains access unnamed', async () => {
  const { world, a, past, lasting, below, checkRestrictions, checkSpentCodes } = await afterEveryWrite();
  const mounts = lasting.filter((mount) => !BUILT_IN.test(mount));
  await world.remove(a, ...mounts.map(disabling));
  const dryRuns = [];
  for (const mount of mounts) dryRuns.push((await past.recover(mount)).dry);
  await checkRestrictions(below(mounts), dryRuns);
  await checkSpentCodes();
});

test('in a recovered namespace nothing regains access unnamed', async () => {
  const { world, a, past, below, checkRestrictions } = await afterEveryWrite('team/');
  await world.remove(a, 'sys/namespaces/team');
  await checkRestrictions(below(['team/']), [(await past.recover('team/')).dry]);
});

test('a caller recovers and copies nothing that its own writes could not', async () => {
  const { world, a, past, after, lasting, probeAll, pathOf, below } = await afterEveryWrite();
  const steps = below(lasting);
  const paths = [...new Set(steps.map(pathOf))];
  const all = await past.changes();
  const guarded = [...paths, ...all.map((change) => change.split(' ')[0] ?? '')];
  for (const rule of ['deny', 'read', `${ALL};required_parameters = ["ticket"]`]) {
    const caller = past.as(
      await world.token(a, { '*': ALL, ...Object.fromEntries(guarded.map((path) => [path, rule])) }),
    );
    const { root } = a.vault.core.barrier.ledger.head();
    for (const mount of lasting) await caller.recover(mount, '', UNDO_ALL);
    for (const path of paths) {
      await assert.rejects(caller.send({ path }), /Error: 40[034] /, `${rule} ${path}`);
      await assert.rejects(caller.atPath(path), /Error: 40[034] /, `${rule} ${path}`);
    }
    assert.deepEqual(a.vault.core.barrier.ledger.head().root, root, rule);
  }
  assert.deepEqual(await probeAll(), after);
  // They would refuse each copy of an auth method by themselves.
  await world.remove(a, ...['new', 'narrow'].map((name) => `identity/mfa/login-enforcement/${name}`));
  for (const mount of lasting.filter((one) => !BUILT_IN.test(one))) {
    for (const path of paths.filter((one) => one.startsWith(mount))) {
      const caller = past.as(await world.token(a, { '*': ALL, [path]: 'deny' }));
      const copy = caller.send({ path: mount, to: mount.replace(/\/$/, '-copy/'), dry_run: true });
      await assert.rejects(copy, /must not escape|would rotate the same credentials/, path);
    }
  }
});
