import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Endpoint } from '@holdfast/api';
import type { Json } from '../../../../model/logical/request.ts';
import { backendOf, findMount } from '../../../../model/mounts/table.ts';
import { HANDLERS } from '../../../../node/handlers.ts';
import { waitingRestrictions } from '../../../../testing/put-back.ts';
import { DR, Sites } from '../../../../testing/sites.ts';
import { stepRunner } from '../../../../testing/step-runner.ts';
import { createRouter } from '../../../kernel/routing/path-router.ts';
import { BEFORE, LOST, type Step } from '../testing/every-write.ts';
import { UNWRITTEN } from '../testing/unwritten.ts';

const router = createRouter(HANDLERS.routes);

/** The paths of one declaration share a synopsis. */
const kindOf = ({ backend, synopsis }: Endpoint, operation: string) => `${backend} ${operation} ${synopsis}`;

/** Runs all steps on a primary that is cut off, promotes its secondary, and lets the former primary follow. */
async function loseEveryWrite() {
  const sites = new Sites();
  const { a, kept, auditLines, run, probe, nameOf } = await stepRunner(sites);
  const b = await sites.add('b');
  const head = () => a.vault.core.barrier.ledger.head().index;

  await a.write('sys/mounts/kv', { type: 'kv-v2' });
  for (const request of BEFORE) await run(request);
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  await sites.part(a, b);
  const kinds = new Set<string>();
  const records = new Map<Step, readonly [after: number, last: number]>();
  for (const step of LOST) {
    const after = head();
    const { operation, path } = await run(step);
    records.set(step, [after, head()]);
    const found = await a.vault.core.store.read((tx) => findMount(tx, path));
    const match = found && router.find(backendOf(found.mount), found.rest);
    if (match) kinds.add(kindOf(match.route.endpoint, operation));
  }
  const probed = LOST.filter(({ fate, probe }) => probe !== null && fate !== 'stays' && fate !== 'nothing');
  const wanted = new Map<Step, string>();
  for (const step of probed) wanted.set(step, await probe(a, step));
  await sites.settle(b.operate('promote'));
  /** The steps whose effect this cluster lacks. */
  const lacking = async (fates: readonly string[]) => {
    const lines: string[] = [];
    for (const step of probed.filter(({ fate }) => fates.includes(fate)))
      if ((await probe(b, step)) !== wanted.get(step)) lines.push(step.line);
    return lines;
  };
  const lackedBefore = await lacking(['back', 'tightens']);
  await sites.rejoin(b, a);
  const id = (await b.read(`${DR}/put-back`)).text('data.sets.0.id');
  return { lackedBefore, sites, a, b, id, kinds, records, kept, auditLines, probed, nameOf, lacking };
}

/** Serial numbers are written with colons or without. */
const bare = (path: string) => path.replaceAll(':', '');
const linesOf = (steps: readonly Step[]) => steps.map(({ line }) => line);

test('every writing endpoint has a step or a stated reason, and each step is named and put back', async () => {
  const { sites, a, b, id, kinds, records, kept, auditLines, probed, nameOf, lacking, lackedBefore } =
    await loseEveryWrite();

  const writing = HANDLERS.routes.flatMap(({ endpoint }) =>
    Object.keys(endpoint.operations)
      .filter((operation) => operation !== 'read' && operation !== 'list')
      .map((operation) => ({
        line: `${endpoint.backend} ${endpoint.path}`,
        kind: kindOf(endpoint, operation),
      })),
  );
  const excused = Object.values(UNWRITTEN).flat();
  const needless = excused.filter(
    (line) => !writing.some((one) => one.line === line && !kinds.has(one.kind)),
  );
  assert.deepEqual(needless, [], 'testing/unwritten.ts names an endpoint that is gone or has a step');
  for (const { line, kind } of writing) if (excused.includes(line)) kinds.add(kind);
  assert.deepEqual(
    writing.filter(({ kind }) => !kinds.has(kind)).map(({ line }) => line),
    [],
    'an endpoint that writes needs a step in core/src/requests/system/replication/testing/every-write.ts, which put-back, recovery and the release check run, or a reason in unwritten.ts beside it',
  );

  await a.vault.core.replication.storeOperationToken('hvs.reader');
  const stranded = await a.send('read', `${DR}/secondary/stranded/${id}`, { limit: 10_000 }, 'hvs.reader');
  const changes = stranded.at('data.changes') as readonly { index: number; path: string; key: string }[];
  assert.deepEqual(
    changes.filter(({ path }) => path.startsWith('sys/raw/')),
    [],
    'a storage key has no rule',
  );
  const list = await b.read(`${DR}/put-back/${id}`);
  const writes = list.rows('data.writes', 'path').map(bare);
  const left = (list.at('data.left') as readonly { paths: readonly Json[] }[]).flatMap(({ paths }) =>
    paths.map(({ path }) => path),
  );
  const misnamed = LOST.filter((step) => {
    const [after = 0, last = 0] = records.get(step) ?? [];
    const paths = changes.filter(({ index }) => index > after && index <= last).map(({ path }) => bare(path));
    const name = bare(nameOf(step));
    if (step.fate === 'nothing' || step.fate === 'ends')
      return (paths.length === 0) !== (step.fate === 'nothing');
    const isShown = paths.some((path) => path.replace('/metadata/', '/data/') === name);
    return !isShown || !(step.fate === 'stays' ? left : writes).includes(name);
  });
  assert.deepEqual(linesOf(misnamed), []);

  const fates = ['back', 'tightens'];
  assert.deepEqual(
    lackedBefore,
    linesOf(probed.filter(({ fate }) => fates.includes(fate))),
    'a probe shows nothing',
  );
  const conflicts = (await b.read(`${DR}/put-back/${id}`))
    .rows('data.writes', 'state', 'path', 'cas')
    .filter((row) => row.startsWith('conflict'));
  assert.deepEqual(
    conflicts.map((row) => row.split(' ')[1]?.replace(/[0-9a-f-]{36}/, 'ID')).toSorted(),
    [
      'identity/oidc/key/gone',
      'pki-gone/issuer/ID',
      'pki-gone/key/ID',
      'pki/issuer/ID',
      'pki/key/ID',
      // It allows a new domain, which the deleted issuer never signed.
      'pki/roles/narrow',
      'ssh-gone/issuer/ID',
      'ssh/issuer/ID',
      'sys/auth/gone',
      'sys/mounts/gone',
      'sys/namespaces/ns-gone',
      'sys/remount',
      'transit/keys/gone',
      'transit/keys/trimmed',
    ],
    'only what destroys keys or mounts needs a cas, or waits for one',
  );
  const cas = Object.fromEntries(conflicts.map((row) => row.split(' ').slice(1)));
  await sites.settle(b.write(`${DR}/put-back/${id}`, { all: true, cas }));
  const unsettled = (await b.read(`${DR}/put-back/${id}`))
    .rows('data.writes', 'state', 'path')
    .filter((row) => !row.startsWith('same'));
  assert.deepEqual(unsettled, []);
  assert.deepEqual(await lacking(fates), []);

  const before = new Map(auditLines);
  assert.equal((await b.send('update', 'totp/code/used', { code: kept.get('code') })).status, 400);
  assert.deepEqual(
    ['/new', '/gone'].map((file) => (auditLines.get(file) ?? 0) - (before.get(file) ?? 0)),
    [2, 0],
  );
  assert.equal(b.vault.cors?.(), undefined);
  assert.deepEqual(b.vault.uiHeaders?.(), { 'x-frame-options': 'DENY' });
  await b.write('pki/issue/web', { common_name: 'signed-by-the-lost-root' });
  assert.equal((await b.read('database/creds/narrow')).status, 200);
});

test('every lost tightening is applied at the rejoin or listed as a restriction, and nothing else is', async () => {
  const { sites, b, id, kept, nameOf, lacking, probed } = await loseEveryWrite();
  await sites.env.clock.advance(2000);
  const paths = await waitingRestrictions(b);
  assert.deepEqual(await lacking(['ends']), []);
  assert.equal((await b.send('update', 'ssh/verify', { otp: kept.get('o1') })).status, 400);
  const tightening = LOST.filter(({ fate }) => fate === 'tightens');
  // A lost enforcement brings its method, without which nobody could log in, and the revocation of a certificate is both
  // applied and listed.
  const applied = ['POST identity/mfa/method/totp', 'POST pki/revoke'];
  const settled = (await b.read(`${DR}/put-back/${id}`)).rows('data.writes', 'state', 'path');
  const missing = await lacking(['tightens']);
  assert.deepEqual(
    linesOf(
      tightening.filter(
        (step) =>
          missing.includes(step.line) &&
          !paths.includes(nameOf(step)) &&
          !settled.includes(`same ${nameOf(step)}`),
      ),
    ),
    [],
  );
  assert.deepEqual(
    paths
      .filter((path) => !tightening.map(nameOf).includes(path))
      .map((path) => path.replace(/[0-9a-f-]{36}/, 'ID')),
    ['pki-gone/key/ID'],
    'the step of a write that can take access away is tightens, not back, in testing/every-write.ts',
  );
  assert.deepEqual(
    await lacking(['back']),
    linesOf(probed.filter(({ fate, line }) => fate === 'back' && !applied.includes(line))),
    'the rejoin has granted something',
  );
});
