import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../tools/cluster/node.ts';
import { violations } from '../accessibility.ts';
import { SitePair } from '../site-pair.ts';

test('a rekey that no secondary has shows on the overview, and is carried over on the page that follows', async () => {
  await using pair = await SitePair.start();
  const { a, b } = pair;
  await pair.follow();
  await b.node.stop();
  const { nonce } = await a.must('PUT', 'sys/rekey/init', { secret_shares: 3, secret_threshold: 3 });
  for (const key of a.keys.slice(0, 3))
    a.keys = (await a.must('PUT', 'sys/rekey/update', { key, nonce })).keys_base64 ?? a.keys;
  const operator = await pair.visitAsRoot(a);
  await operator.page.getByText('Sites and other findings').click();
  await operator.see('The last rekey is not confirmed by dublin.');

  await a.node.stop('SIGKILL');
  await b.resume();
  await b.must('POST', 'sys/replication/dr/failover', { dr_operation_token: await b.operationToken() });
  await a.resume();
  await until('frankfurt is fenced', async () => (await a.drStatus()).role === 'fenced');
  const follow = () => a.call('POST', 'sys/replication/dr/follow', { primary_token: b.rootToken });
  assert.equal((await follow()).status, 400);

  await operator.go('/dr/follow');
  await operator.see('The rejoin stopped: dublin lacks a rekey of this cluster.');
  await operator.fill('Key share of dublin', b.keys[0] ?? '');
  await operator.press('Confirm with this share');
  await operator.see(/^1 of 3$/);
  assert.deepEqual(await violations(operator), []);
  await operator.fill('Token with sudo on dublin', b.rootToken);
  await operator.press('Carry the rekey over');
  await operator.see('was carried over to dublin');
  assert.equal((await follow()).status, 200);
});
