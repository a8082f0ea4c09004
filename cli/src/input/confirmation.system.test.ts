import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { fakeServer } from '../testing/fake-server.ts';
import { type Pretence, pretendedHost } from '../testing/pretended-host.ts';

const DR = 'sys/replication/dr';
const ENABLE = `${DR}/secondary/enable token=t`;
const ok = (body: object) => ({ status: 200, body: JSON.stringify(body) });

/** `wrote`: the server got a request that changes something. `names` are its successive cluster names. */
async function attempt(line: string, pretence: Pretence, names = ['frankfurt'], program = 'holdfast') {
  await using server = await fakeServer();
  server.answer('GET /v1/sys/seal-status', ...names.map((cluster_name) => ok({ cluster_name })));
  server.answer(`GET /v1/${DR}/status`, ok({ data: { mode: 'secondary' } }));
  server.answer(
    'POST /v1/sys/replication/performance/primary/paths-filter/us',
    ok({ data: { removed: [{ path: 'eu/' }] } }),
  );
  const counts = { create: 0, update: 1, same: 0, conflict: 0, refused: 0 };
  server.answer(
    'POST /v1/sys/recovery/recover',
    ok({
      data: {
        path: 'a/b',
        counts,
        items: [],
        notes: [],
        missing_only: true,
        regains: [],
        left_out: [],
        left_out_counts: { newer: 0, kept: 0, unrecoverable: 0 },
      },
    }),
  );
  const env = { VAULT_ADDR: server.address, VAULT_CLI_NO_COLOR: '1', ...pretence.env };
  const host = pretendedHost({ person: true, ...pretence, env });
  const words = line.split(' ').filter(Boolean);
  const args = words.map((word) =>
    word.replace('FILE', import.meta.filename).replace('ADDRESS', server.address),
  );
  const code = await run(host, program, args);
  const asked = server.takeAsked();
  const wrote = asked.some(({ method, body }) => method !== 'GET' && !/^\{.*"dry_run":true/.test(body));
  return { code, wrote, asked, err: host.err() };
}

const NO_TERMINAL = { person: false, stdin: '' };

/** The command, its arguments, and the right answer. */
const OWN = [
  ['operator dr backup restore', 'nightly', 'frankfurt'],
  ['operator dr source enable', '-source-address=ADDRESS -source-token-file=FILE', 'yes'],
  ['operator dr put-back', '-id=1 -all', 'yes'],
  ['operator performance put-back', '-id=1 a/b', 'yes'],
  ['operator dr stranded', '-drop 1', 'yes'],
  ['operator performance filter set', '-mode=deny us eu/', 'yes'],
  ['operator export', '-cancel -force', 'frankfurt'],
] as const;

const VAULTS = [
  ['operator raft snapshot restore', 'FILE', 'frankfurt'],
  ['namespace delete', 'team', 'yes'],
  ['lease revoke', '-force -prefix aws/', 'yes'],
  ['recover', '-snapshot-id=s a/b', 'yes'],
  ['recover', '-snapshot-id=s -missing-only a/b', 'yes'],
  ['write', `/${ENABLE} dry_run=true`, 'frankfurt'],
  ['write', 'sys/replication/secondary/enable token=t', 'frankfurt'],
  ['write', 'sys//replication/./performance/secondary/enable/. token=t', 'frankfurt'],
  ['write', `kv/../../v1/${ENABLE}`, 'frankfurt'],
  ['write', `-f ${DR}/secondary/promote`, 'frankfurt'],
  ['write', `${DR}/secondary/update-primary force=1`, 'frankfurt'],
  ['write', 'sys/replication/reindex force=true', 'frankfurt'],
  ['write', 'keys/restore/a backup=b force=true', 'yes'],
  ['delete', 'sys/replication/performance//retained/1', 'yes'],
  ['delete', 'team/sys/namespaces/eu', 'yes'],
  ['delete', 'sys/export force=true', 'frankfurt'],
] as const;

for (const [name, rest, answer] of [...OWN, ...VAULTS, ['operator dr promote', '-dr-token=t', 'frankfurt']])
  test(`at a terminal, "${name} ${rest}" continues only with the right answer or -yes`, async () => {
    const line = `${name} ${rest}`;
    for (const [flag, pretence] of [
      ['', { typed: '' }],
      ['', { typed: answer === 'yes' ? 'y' : 'yes' }],
      ['', { typed: answer, isTypedAhead: true }],
      ['', { typed: '', person: false }],
      ['', { typed: '', env: { CI: 'true' } }],
      ['-non-interactive', { typed: answer }],
    ] as const) {
      const { code, wrote, err } = await attempt(`${name} ${flag} ${rest}`, pretence);
      assert.deepEqual([code, wrote], [1, false], JSON.stringify(pretence));
      assert.match(err, /Cluster: frankfurt .*Nothing .*-yes/s);
    }
    const agreed = await attempt(line, { typed: answer });
    assert.ok(agreed.wrote, agreed.err);
    assert.ok(agreed.err.includes(`Type "${answer}"`));
    assert.ok((await attempt(`${name} -yes ${rest}`, { typed: 'no', isTypedAhead: true })).wrote);
  });

for (const [name, rest] of OWN)
  test(`"${name} ${rest}" asks under any name if one stream is a terminal, and otherwise does not`, async () => {
    const line = `${name} ${rest}`;
    for (const { code, wrote } of [
      await attempt(line, { typed: 'no' }, undefined, 'vault'),
      await attempt(line, { stdin: '' }),
    ])
      assert.deepEqual([code, wrote], [1, false]);
    const { wrote, err } = await attempt(line, NO_TERMINAL);
    assert.ok(wrote, err);
    assert.doesNotMatch(err, /Type "/);
  });

for (const [name, rest] of VAULTS)
  test(`"${name} ${rest}" does not ask without a terminal, or under the name vault`, async () => {
    const line = `${name} ${rest}`;
    for (const { wrote, err } of [
      await attempt(line, NO_TERMINAL),
      await attempt(line, { typed: 'no' }, undefined, 'vault'),
    ]) {
      assert.ok(wrote, err);
      assert.doesNotMatch(err, /Cluster: |Type "/);
    }
    assert.ok(!(await attempt(line, { stdin: '' })).wrote, 'only the input is redirected');
  });

test('an import that overwrites and a migration that starts over ask too', async () => {
  const overwrite = 'operator import -overwrite -source-address=ADDRESS';
  for (const [line, pretence] of [
    [overwrite, { typed: 'no' }],
    ['operator migrate -reset -config=FILE', { typed: 'no' }],
  ] as const)
    assert.match((await attempt(line, pretence)).err, /Nothing has changed/);
});

test("one of Vault's commands that does not ask sends no further request", async () => {
  const { asked } = await attempt(`write ${ENABLE}`, NO_TERMINAL);
  assert.deepEqual(
    asked.map(({ method }) => method),
    ['PUT'],
  );
});

test('a command that replaces nothing does not prompt', async () => {
  for (const line of [
    'write -f sys/replication/reindex',
    'write sys/replication/reindex force=false',
    `write ${DR}/backup/restore dry_run=true`,
    `write -output-curl-string ${ENABLE}`,
    'operator dr backup restore -dry-run nightly',
    'delete sys/export',
    'delete kv/namespaces/team',
  ])
    assert.doesNotMatch((await attempt(line, { typed: 'no' })).err, /Type "/, line);
});

test('a cluster that hides its name is confirmed by its address', async () => {
  assert.ok(!(await attempt(`write ${ENABLE}`, { typed: '' }, [''])).wrote);
  assert.match((await attempt(`write ${ENABLE}`, { typed: 'yes' }, [''])).err, /Cluster: http.*Type "yes"/s);
});

test('an answer does not count for a cluster that has taken over the address meanwhile', async () => {
  assert.ok(!(await attempt(`write ${ENABLE}`, { typed: 'frankfurt' }, ['frankfurt', 'dublin'])).wrote);
});
