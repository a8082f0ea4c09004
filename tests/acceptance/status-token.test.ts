import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startPair } from '../../tools/cluster/builder.ts';
import { insist } from '../../tools/cluster/site.ts';

test('the status spends no use of a token, and says what it left unread', async (t) => {
  const { a } = await startPair(t);
  const status = async (token: string) => (await a.cli(['operator', 'dr', 'status'], { token })).stdout;
  const token = (await insist(a, 'auth/token/create', { num_uses: 5 })).auth.client_token;
  assert.match(await status(token), /Backups: their status could not be read/);
  assert.equal((await insist(a, 'auth/token/lookup', { token })).data.num_uses, 5);
  assert.match(await status(a.rootToken), /Nothing is backed up/);
});
