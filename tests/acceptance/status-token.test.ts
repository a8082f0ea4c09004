import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCli } from '../../tools/cluster/cli.ts';
import { insist } from '../../tools/cluster/site.ts';
import { startPair } from './site.ts';

test('the status spends no use of a token, and says what it left unread', async (t) => {
  const { a } = await startPair(t);
  const { address, tls, folder } = a.node;
  const status = async (token: string) => {
    const env = { HOME: folder, VAULT_ADDR: address, VAULT_CACERT: tls.caFile, VAULT_TOKEN: token };
    return (await runCli(['operator', 'dr', 'status'], { env })).stdout;
  };
  const token = (await insist(a, 'auth/token/create', { num_uses: 5 })).auth.client_token;
  assert.match(await status(token), /Backups: their status could not be read/);
  assert.equal((await insist(a, 'auth/token/lookup', { token })).data.num_uses, 5);
  assert.match(await status(a.rootToken), /Nothing is backed up/);
});
