import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { fakeServer } from '../testing/fake-server.ts';
import { type Pretence, pretendedHost } from '../testing/pretended-host.ts';

const DR = 'sys/replication/dr';
const ENABLE = `${DR}/secondary/enable token=t`;
const ok = (body: object) => ({ status: 200, body: JSON.stringify(body) });

/** `wrote`: the server got a request that changes something. `names` are its successive cluster names. */
async function attempt(line: string, pretence: Pretence, names = ['frankfurt']) {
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
    ok({ data: { path: 'a/b', counts, items: [], notes: [], missing_only: true } }),
  );
  const env = { VAULT_ADDR: server.address, VAULT_CLI_NO_COLOR: '1', ...pretence.env };
  const host = pretendedHost({ person: true, ...pretence, env });
  const words = line.split(' ').filter(Boolean);
  const args = words.map((word) =>
    word.replace('FILE', import.meta.filename).replace('ADDRESS', server.address),
  );
  const code = await run(host, 'holdfast', args);
  const asked = server.takeAsked();
  const wrote = asked.some(({ method, body }) => method !== 'GET' && !/^\{.*"dry_run":true/.test(body));
  return { code, wrote, asked, err: host.err() };
}

for (const [name, rest, answer] of [
  ['operator dr backup restore', 'nightly', 'frankfurt'],
  ['operator raft snapshot restore', 'FILE', 'frankfurt'],
  ['operator dr promote', '-dr-token=t', 'frankfurt'],
  ['operator dr put-back', '-id=1 -all', 'yes'],
  ['operator performance put-back', '-id=1 a/b', 'yes'],
  ['operator dr revived', '-revoke 1', 'yes'],
  ['operator dr stranded', '-drop 1', 'yes'],
  ['operator performance filter set', '-mode=deny us eu/', 'yes'],
  ['lease revoke', '-force -prefix aws/', 'yes'],
  ['recover', '-snapshot-id=s a/b', 'yes'],
  ['recover', '-snapshot-id=s -missing-only a/b', 'yes'],
  ['write', `/${ENABLE} dry_run=true`, 'frankfurt'],
  ['write', 'sys/replication/secondary/enable token=t', 'frankfurt'],
  ['write', `-f ${DR}/secondary/promote`, 'frankfurt'],
  ['write', `${DR}/secondary/update-primary force=1`, 'frankfurt'],
  ['write', 'sys/replication/reindex force=true', 'frankfurt'],
  ['write', 'keys/restore/a backup=b force=true', 'yes'],
  ['delete', 'sys/replication/performance/retained/1', 'yes'],
] as const)
  test(`"${name} ${rest}" asks a person first, and no script`, async () => {
    const line = `${name} ${rest}`;
    const declined = await attempt(line, { typed: answer === 'yes' ? '' : 'yes' });
    assert.deepEqual([declined.code, declined.wrote], [1, false]);
    assert.match(declined.err, new RegExp(`Cluster: frankfurt .*Type "${answer}"`, 's'));
    const agreed = await attempt(line, { typed: answer });
    assert.ok(agreed.wrote, agreed.err);
    assert.ok((await attempt(`${name} -yes ${rest}`, { typed: 'no' })).wrote);
    assert.ok((await attempt(line, { typed: 'no', caller: 'script' })).wrote);
  });

test('an import that overwrites and a migration that starts over ask too', async () => {
  for (const line of ['import -overwrite -source-address=ADDRESS', 'migrate -reset -config=FILE'])
    assert.match((await attempt(`operator ${line}`, { typed: 'no' })).err, /Nothing has changed/);
});

test('without an interactive user there is neither a prompt nor a further request', async () => {
  for (const [flag, pretence] of [
    ['', { stdin: 'no' }],
    ['', { typed: 'no', person: false }],
    ['', { typed: 'no', env: { CI: 'true' } }],
    ['-non-interactive', { typed: 'no' }],
    ['-format=json', { typed: 'no', caller: 'unknown' }],
  ] as const) {
    const { asked } = await attempt(`write ${flag} ${ENABLE}`, pretence);
    assert.deepEqual(
      asked.map(({ method }) => method),
      ['PUT'],
    );
  }
});

test('a command that replaces nothing does not prompt', async () => {
  for (const line of [
    'write -f sys/replication/reindex',
    'write sys/replication/reindex force=false',
    `write ${DR}/backup/restore dry_run=true`,
    `write -output-curl-string ${ENABLE}`,
    'operator dr backup restore -dry-run nightly',
    'operator dr revived -revoke',
  ])
    assert.doesNotMatch((await attempt(line, { typed: 'no' })).err, /Type "/, line);
});

test('every caller that is asked may decline, and silence continues as in a script', async () => {
  for (const caller of ['person', 'unknown'] as const)
    for (const hasScreen of [true, false]) {
      assert.ok(!(await attempt(`write ${ENABLE}`, { caller, hasScreen, typed: 'no' })).wrote);
      const silent = await attempt(`write ${ENABLE}`, { caller, hasScreen, typed: '', isSilent: true });
      assert.ok(silent.wrote);
      assert.match(silent.err, hasScreen ? /CONTINUES in 20s/ : /CONTINUES in 5s/);
    }
});

test('a cluster that hides its name is confirmed by its address', async () => {
  assert.ok(!(await attempt(`write ${ENABLE}`, { typed: '' }, [''])).wrote);
  assert.match((await attempt(`write ${ENABLE}`, { typed: 'yes' }, [''])).err, /Cluster: http.*Type "yes"/s);
});

test('an answer does not count for a cluster that has taken over the address meanwhile', async () => {
  assert.ok(!(await attempt(`write ${ENABLE}`, { typed: 'frankfurt' }, ['frankfurt', 'dublin'])).wrote);
});
