import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../run.ts';
import { fakeServer } from '../../../testing/fake-server.ts';
import { type Pretence, pretendedHost } from '../../../testing/pretended-host.ts';
import { TOKEN, twoShares } from './testing/two-shares.ts';

const DR = '/v1/sys/replication/dr';
const OWN = 'hvb.on-call';
const SHARE = Buffer.alloc(33, 7);

/** Runs `line` with a batch token in the environment. `used` is the token of the role change, if there was one. */
async function changeRole(line: string, input: Pretence) {
  await using server = await twoShares();
  const [command = '', ...flags] = line.split(' ');
  const verb = command === 'promote' ? 'failover' : command;
  const ok = (data: unknown) => ({ status: 200, body: JSON.stringify({ data }) });
  const plan = ok({
    verb,
    cluster: { cluster_name: 'dublin', cluster_id: 'id', api_address: '' },
    possible: 'yes',
    verdict: { summary: '', checks: [] },
    loss: '',
    needs: [],
    steps: [],
    obstacles: [],
  });
  server.answer(`GET ${DR}/status`, ok({ mode: 'secondary', peers: [] }), ok({ mode: 'primary', peers: [] }));
  server.answer(`GET ${DR}/${verb}`, plan);
  server.answer(`PUT ${DR}/${verb}`, (asked) =>
    asked.at(-1)?.body.includes('dry_run') ? plan : ok({ state: 'done', text: 'Done.' }),
  );
  server.answer(`PUT ${DR}/secondary/promote`, ok({}));
  const host = pretendedHost({ env: { VAULT_ADDR: server.address, VAULT_TOKEN: OWN }, ...input });
  const code = await run(host, 'holdfast', ['operator', 'dr', command, ...flags]);
  const sent = server.takeAsked().find(({ body }) => body.includes('dr_operation_token'));
  return { code, said: host.err(), used: sent && JSON.parse(sent.body).dr_operation_token };
}

for (const command of ['promote', 'failover', 'switchover', 'failback']) {
  test(`${command} does not start on a token in the environment alone`, async () => {
    for (const [flags, input, reason] of [
      ['', { stdin: '' }, command === 'promote' ? /confirm with -yes/ : /confirm with -cluster=dublin/],
      [' -non-interactive', { stdin: '' }, /confirm with/],
      [' -non-interactive', { typed: 'dublin' }, /confirm with/],
      [' -dr-token=-', { stdin: '\n' }, /confirm with/],
      [' -dr-token=-', { stdin: 'hvb.given', person: true }, /Nothing has changed.*-yes/s],
      [' -non-interactive -dr-token=hvb.given', { typed: 'dublin' }, /confirm with/i],
      ['', { typed: 'dublin', isTypedAhead: true }, /before the question/],
      ['', { typed: 'frankfurt' }, /not the name you gave/],
      ['', { stdin: 'echo "the next line of a script that ssh reads from stdin"' }, /not the name you gave/],
      ['', { stdin: SHARE.toString('hex') }, /Too few valid key shares/],
    ] as const) {
      const { code, said, used } = await changeRole(command + flags, input);
      assert.deepEqual([code, used], [1, undefined], said);
      assert.match(said, reason);
    }
  });

  test(`${command} starts with one confirmation, with -dr-token or with key shares`, async () => {
    for (const [flags, input, token] of [
      ['', { typed: 'dublin' }, OWN],
      ['', { stdin: 'dublin\n' }, OWN],
      [' -yes', { stdin: '' }, OWN],
      [' -yes -dr-token=-', { stdin: 'hvb.given', person: true }, 'hvb.given'],
      [' -dr-token=-', { stdin: 'hvb.given\n' }, 'hvb.given'],
      ['', { stdin: `\n${SHARE.toString('hex')}\nsecond\n` }, TOKEN],
      ['', { stdin: `Unseal Key 1: ${SHARE.toString('base64')}\nsecond\n` }, TOKEN],
    ] as const) {
      const { code, said, used } = await changeRole(command + flags, input);
      assert.deepEqual([code, used], [0, token], said);
    }
  });
}

test('a pipe gives the token of the primary before the key shares', async () => {
  const stdin = `hvs.primary\n${SHARE.toString('hex')}\nsecond\n`;
  assert.equal((await changeRole('failback -primary-token=-', { stdin })).used, TOKEN);
});

test('a script needs no confirmation to rejoin, or if it names the cluster', async () => {
  for (const line of ['follow', 'failover -cluster=dublin'])
    assert.equal((await changeRole(line, { stdin: '' })).used, OWN);
});

test('only a refusal of the batch token leads to key shares', async () => {
  for (const status of [403, 412, 429, 503]) {
    await using server = await fakeServer();
    server.answer('GET /v1/sys/replication/dr/status', {
      status: 200,
      body: '{"data":{"mode":"secondary"}}',
    });
    server.answer('PUT /v1/sys/replication/dr/failover', { status, body: '{"errors":["not now"]}' });
    const host = pretendedHost({ env: { VAULT_ADDR: server.address, VAULT_TOKEN: 'hvb.on-call' } });
    assert.equal(await run(host, 'holdfast', ['operator', 'dr', 'promote']), 2);
    assert.match(host.err(), status === 403 ? /generate-operation-token/ : /not now/);
  }
});
