import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../../base/scope.ts';
import { memoryEngine } from '../../../storage/engine/memory.ts';
import { converted } from '../../../testing/convert/converted.ts';
import { HOUR_NS, TokenSource } from '../../../testing/convert/token-source.ts';
import { configOf } from '../../../testing/stage.ts';
import { openConversion } from '../../run/open.ts';

test('the engine revokes the secrets of expired leases and dead tokens, and no others', async (t) => {
  const s = new TokenSource();
  s.mount('ssh/', 'ssh');
  s.mount('auth/okta/', 'okta');
  const [alive, dead] = [s.token(), s.token({ num_uses: -1 })];
  const holders = {
    alive,
    batch: s.batch({ parent: alive }),
    orphanBatch: s.batch({ ttlNs: 2 * HOUR_NS }),
    dead,
    deadBatch: s.batch({ parent: dead }),
    excludedBatch: s.batch({ path: 'auth/okta/login' }),
    child: s.token({ parent: dead }),
    deleted: 'hvs.deleted',
  };
  for (const [name, token] of Object.entries(holders)) s.lease(`ssh/creds/ops/${name}`, token);
  s.lease('ssh/creds/ops/expired', alive, { expire_time: s.inHours(-0.1) });
  s.lease('ssh/creds/ops/irrevocable', alive, { revokeErr: 'out of retries' });
  const { call, env } = await converted(t, s, { exclude: ['auth/okta'] });
  const left = async () => {
    for (let step = 0; step < 5; step++) await env.clock.advance(1000);
    return (await call('list', 'sys/leases/lookup/ssh/creds/ops/')).at('data.keys');
  };
  assert.deepEqual(await left(), ['alive', 'batch', 'orphanBatch']);
  assert.equal(env.metrics.value('vault.expire.lease_expiration'), 7);
  await call('update', 'auth/token/revoke', { token: alive });
  assert.deepEqual(await left(), ['orphanBatch']);
  const renewed = await call('update', 'sys/leases/renew', {
    lease_id: 'ssh/creds/ops/orphanBatch',
    increment: '9h',
  });
  assert.equal(renewed.at('lease_duration'), 7190);
});

test('leases that do not arrive are reported', async (t) => {
  const s = new TokenSource();
  s.mount('consul/', 'consul');
  s.mount('kv/', 'kv');
  s.mount('totp/', 'totp');
  for (const mount of ['consul', 'gone', 'kv', 'totp']) s.lease(`${mount}/creds/one`, s.token());
  const { notes, blockers } = await converted(t, s, { exclude: ['consul'] });
  for (const line of [
    /^consul\/?: .*revoke them on the source/m,
    /^gone\/creds: .*mount is gone/m,
    /^kv\/?: .*does not revoke/m,
  ])
    assert.match(notes.join('\n'), line);
  assert.deepEqual(blockers, ['totp/creds/one: Holdfast cannot revoke the secret of this lease']);
});

test('the report counts the descendants and the unexpired leases that end with an excluded token', async (t) => {
  const s = new TokenSource();
  s.mount('ssh/', 'ssh');
  const parent = s.token({ accessor: 'unwanted' });
  const child = s.token({ parent });
  const holders = [
    parent,
    child,
    s.token({ parent: child }),
    s.batch({ parent }),
    s.token(),
    s.token({ parent, num_uses: -1 }),
  ];
  for (const [n, token] of holders.entries()) s.lease(`ssh/creds/ops/${n}`, token);
  s.lease('ssh/creds/ops/expired', parent, { expire_time: s.inHours(-0.1) });
  const { report } = await converted(t, s, { exclude: ['auth/token/accessors/unwanted'] });
  const countOf = (words: string) => report.notes.find(({ text }) => text.includes(words))?.count;
  assert.deepEqual(['token is not converted', 'unexpired lease'].map(countOf), [2, 4]);
});

test('the lease of a token that cannot be converted is no blocker of its own', async (t) => {
  const s = new TokenSource();
  s.mount('ssh/', 'ssh');
  s.lease('ssh/creds/ops/one', s.token({ accessor: 'deep', id: 'loop', parent: 'loop' }));
  assert.deepEqual((await converted(t, s)).blockers, [
    'auth/token/accessors/deep: the token has more than 128 ancestors',
  ]);
});

test('the lease of a batch token in a namespace is read with the root barrier, and only once', async () => {
  const s = new TokenSource();
  const team = s.tenant('team/', 'Team01');
  team.mount('ssh/', 'ssh');
  const key = 'sys/expire/id/ssh/creds/ops/one';
  s.lease('ssh/creds/ops/one', s.batch({ namespaceId: 'Team01' }));
  team.put(`${key}.Team01`, (await s.get(key)) ?? assert.fail());
  s.delete(key);
  let reads = 0;
  s.termKeys = (namespacePrefix = '') => {
    reads += 1;
    return namespacePrefix === '' ? s.terms : new Map();
  };
  const conversion = await openConversion({
    env: s.env,
    config: configOf('a'),
    scratch: memoryEngine(),
    isIncremental: true,
  });
  const input = {
    source: s,
    exclude: ['sys/import/batch-tokens'],
    takenAt: s.env.clock.now(),
    changed: [],
    signal: createScope().signal,
  };
  for (let cycle = 0; cycle < 2; cycle++) assert.deepEqual((await conversion.convert(input)).blockers, []);
  assert.equal(reads, 1);
});
