import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../run.ts';
import type { Asked, FakeServer } from '../../../testing/fake-server.ts';
import { pretendedHost } from '../../../testing/pretended-host.ts';
import { ATTEMPT, encoded, otpOf, TOKEN, twoShares, UPDATE } from './testing/two-shares.ts';

const PROMOTE = '/v1/sys/replication/dr/secondary/promote';
const STATUS = '/v1/sys/replication/dr/status';

async function secondary(): Promise<FakeServer> {
  const server = await twoShares();
  const ok = (body: unknown) => ({ status: 200, body: JSON.stringify(body) });
  server.answer(
    `GET ${STATUS}`,
    ok({ data: { mode: 'secondary', lag_records: 0 } }),
    ok({ data: { mode: 'primary' } }),
  );
  server.answer(`PUT ${PROMOTE}`, ok({ warnings: ['promoting'] }));
  return server;
}

async function promote(
  server: FakeServer,
  input: { typed: string } | { stdin: string },
  ...flags: readonly string[]
): Promise<{ code: number; text: string; asked: readonly Asked[] }> {
  const host = pretendedHost({ env: { VAULT_ADDR: server.address }, ...input });
  const code = await run(host, 'vault', ['operator', 'dr', 'promote', ...flags]);
  return { code, text: host.out() + host.err(), asked: server.takeAsked() };
}

for (const input of [{ typed: 'share-1\nshare-2' }, { stdin: '\nshare-1\n \nshare-2\n' }]) {
  test(`a quorum of shares (${Object.keys(input)[0]}) promotes, and nothing secret is shown`, async () => {
    await using server = await secondary();
    const { code, text, asked } = await promote(server, input);
    assert.equal(code, 0, text);
    const sent = asked.find(({ path }) => path === PROMOTE);
    assert.deepEqual(JSON.parse(sent?.body ?? ''), { dr_operation_token: TOKEN, force: false });
    for (const secret of [TOKEN, otpOf(asked), 'share-1', 'share-2'])
      assert.equal(text.includes(secret), false);
    assert.match(text, /Success! This cluster is the primary/);
  });
}

test('when the shares run out the attempt is cancelled', async () => {
  await using server = await secondary();
  const { code, text, asked } = await promote(server, { stdin: 'share-1' });
  assert.equal(code, 1);
  const { method, path, body } = asked.at(-1) ?? {};
  assert.deepEqual([method, path, body], ['DELETE', ATTEMPT, '{"nonce":"n"}']);
  assert.match(text, /This attempt was canceled\. All key shares must be entered again\./);
  assert.match(text, /Too few valid key shares: the input ended after 1 of 2/);
});

test('wrong piped shares are not blamed on the pipe, and none is said to be kept', async () => {
  await using server = await secondary();
  server.answer(`PUT ${UPDATE}`, {
    status: 400,
    body: '{"errors":["one is wrong; the valid ones are kept"]}',
  });
  const { code, text } = await promote(server, { stdin: 'wrong' });
  assert.equal(code, 1);
  assert.match(text, /one is wrong.*Too few valid key shares/s);
  assert.doesNotMatch(text, /are kept|ioctl/);
});

for (const input of [{ typed: 'wrong\nright' }, { stdin: 'wrong\nright' }]) {
  test(`after a wrong share (${Object.keys(input)[0]}) another one is asked for in the same attempt`, async () => {
    await using server = await secondary();
    server.answer(
      `PUT ${UPDATE}`,
      { status: 400, body: '{"errors":["root generation aborted: wrong"]}' },
      (asked) => ({
        status: 200,
        body: JSON.stringify({ complete: true, encoded_token: encoded(otpOf(asked)) }),
      }),
    );
    const { code, text, asked } = await promote(server, input);
    assert.equal(code, 0, text);
    assert.match(text, /root generation aborted: wrong.*the primary's key shares/s);
    assert.equal(
      asked.some(({ method }) => method === 'DELETE'),
      false,
    );
  });
}

test('when somebody else ended the attempt no further share is asked for', async () => {
  await using server = await secondary();
  const idle = { status: 200, body: '{"started":false,"nonce":"","otp_length":28}' };
  server.answer(`GET ${ATTEMPT}`, idle);
  server.answer(`PUT ${UPDATE}`, { status: 400, body: '{"errors":["no root generation in progress"]}' });
  const { code, asked } = await promote(server, { typed: 'share-1\nshare-2' });
  assert.equal(code, 2);
  assert.equal(asked.filter(({ path }) => path === UPDATE).length, 1);
});

/** The status of a secondary, then that of the primary it becomes. */
function withStatus(server: FakeServer, status: Readonly<Record<string, unknown>>): void {
  server.answer(
    `GET ${STATUS}`,
    { status: 200, body: JSON.stringify({ data: { mode: 'secondary', ...status } }) },
    { status: 200, body: '{"data":{"mode":"primary"}}' },
  );
}

const RUNS = { connection_state: 'ready', primary_sealed: false, primary_cluster_addr: 'https://a:8201' };
const WARNING = /The primary https:\/\/a:8201\s+is\s+still\s+running[\s\S]*vault operator dr switchover/;

test('while the primary runs a person is warned and asked before anything happens', async () => {
  await using server = await secondary();
  withStatus(server, RUNS);
  const { code, text, asked } = await promote(server, { typed: 'no\nshare-1\nshare-2' });
  assert.equal(code, 1);
  assert.match(text, WARNING);
  assert.match(text, /Not promoted; nothing was changed\./);
  assert.deepEqual(
    asked.map(({ path }) => path),
    [STATUS],
  );
  withStatus(server, RUNS);
  assert.equal((await promote(server, { typed: 'yes\nshare-1\nshare-2' })).code, 0);
});

for (const [who, input, flags] of [
  ['a script', { stdin: 'share-1\nshare-2' }, []],
  ['a person with -yes', { typed: 'share-1\nshare-2' }, ['-yes']],
  ['a person with -non-interactive', { typed: 'share-1\nshare-2' }, ['-non-interactive']],
] as const) {
  test(`while the primary runs ${who} is warned and not asked`, async () => {
    await using server = await secondary();
    withStatus(server, RUNS);
    const { code, text } = await promote(server, input, ...flags);
    assert.equal(code, 0, text);
    assert.match(text, WARNING);
  });
}

for (const [what, status] of [
  ['is demoted', { ...RUNS, primary_sealed: true }],
  ['is away', { ...RUNS, connection_state: 'transient_failure' }],
] as const) {
  test(`when the primary ${what} there is no warning and no question`, async () => {
    await using server = await secondary();
    withStatus(server, status);
    const { code, text } = await promote(server, { typed: 'share-1\nshare-2' });
    assert.equal(code, 0, text);
    assert.doesNotMatch(text, /still\s+running/);
  });
}

test('-force promotes in the middle of a synchronization, and only then', async () => {
  await using server = await secondary();
  const commands = [{ command: 'promote', allowed: false, reason: 'still catching up' }];
  const syncing = { role: 'syncing', commands: commands.map((one) => ({ ...one, forcible: true })) };
  withStatus(server, syncing);
  assert.match((await promote(server, { stdin: 'share-1\nshare-2' })).text, /still catching up/);
  withStatus(server, syncing);
  assert.equal((await promote(server, { stdin: 'share-1\nshare-2' }, '-force')).code, 0);
  withStatus(server, { role: 'bootstrapping', commands });
  assert.equal((await promote(server, { stdin: 'share-1\nshare-2' }, '-force')).code, 2);
});

test('a cluster that was replaced names the one that stops, and asks a person although it has no link', async () => {
  await using server = await secondary();
  const stops = '"site-b" (https://b:8200)';
  const commands = [{ command: 'promote', allowed: false, forcible: true, reason: 'another was promoted' }];
  const status = {
    role: 'replaced',
    commands,
    if_promoted: { possible: 'force', stops, summary: 'It stops.' },
  };
  withStatus(server, status);
  const refused = await promote(server, { typed: 'yes\nshare-1\nshare-2' });
  assert.deepEqual([refused.code, refused.asked.length], [2, 1]);
  withStatus(server, status);
  const declined = await promote(server, { typed: 'no' }, '-force');
  assert.equal(declined.code, 1);
  assert.match(declined.text, /It stops\.[\s\S]*"site-b" \(https:\/\/b:8200\) is the\s+active\s+primary/);
  withStatus(server, status);
  assert.equal((await promote(server, { typed: 'yes\nshare-1\nshare-2' }, '-force')).code, 0);
});

test("the host's failed checks are reported before a key is requested, and stop a promotion that could serve no client", async () => {
  await using server = await secondary();
  const commands = [{ command: 'promote', allowed: true }];
  const row = {
    name: 'audit',
    subject: 'file/',
    state: 'stop',
    reason: 'It cannot be opened.',
    remedy: 'Mend it.',
  };
  const verdict = { summary: '', checks: [row, { ...row, state: 'go', subject: 'other/' }] };
  withStatus(server, { commands, verdict });
  const warned = await promote(server, { stdin: 'share-1\nshare-2' });
  assert.equal(warned.code, 0);
  assert.match(warned.text, /WARNING! audit file\/: It cannot be opened\. Mend it\./);
  assert.doesNotMatch(warned.text, /other\//);
  withStatus(server, { commands, verdict, if_promoted: { possible: 'force', reason: 'no device' } });
  const refused = await promote(server, { stdin: 'share-1\nshare-2' });
  assert.deepEqual([refused.code, refused.asked.length], [2, 1]);
  assert.match(refused.text, /Error promoting: no device/);
});

test('a cluster without replication says at once that it is not a secondary', async () => {
  await using server = await secondary();
  server.answer(`GET ${STATUS}`, { status: 200, body: '{"data":{"mode":"disabled"}}' });
  const { code, text } = await promote(server, { typed: 'share-1' });
  assert.deepEqual([code, text], [2, 'Error promoting: Not a DR secondary.\n']);
});

test('when the promotion is refused, the token that was generated for it is deleted', async () => {
  await using server = await secondary();
  server.answer(`PUT ${PROMOTE}`, { status: 503, body: '{"errors":["replication is still catching up"]}' });
  const { code, text, asked } = await promote(server, { typed: 'share-1\nshare-2' });
  assert.equal(code, 2);
  assert.match(text, /replication is still catching up/);
  assert.equal(asked.at(-1)?.path, '/v1/sys/replication/dr/secondary/operation-token/delete');
});
