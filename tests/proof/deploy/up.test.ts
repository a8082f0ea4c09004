import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as openpgp from 'openpgp';
import { DRILL_INTERRUPTED } from '../../../api/src/drill.ts';
import { ADMIN_POLICY } from '../../../api/src/operator-policies.ts';
import { ApiError, TransportError } from '../../../cli/src/client/errors.ts';
import { DR, type NodeRequest, sender } from '../../../cli/src/commands/operator/deploy/up/requests.ts';
import { run } from '../../../cli/src/run.ts';
import { pretendedHost } from '../../../cli/src/testing/pretended-host.ts';
import { ENROLL_TEXT } from '../../../core/src/replication/link/enroll/texts.ts';
import { LAYOUT } from '../../../server/src/deploy/layout.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';
import { runInProcess } from '../../../tools/cluster/cli-in-process.ts';
import { type ClusterNode, until } from '../../../tools/cluster/node.ts';
import { type Dies, smallPair } from './small-pair.ts';

type Pair = Awaited<ReturnType<typeof smallPair>>;

const before =
  (ending: string): Dies =>
  ({ path }) =>
    path.endsWith(ending);

/** Returns a predicate that is true the first time it sees each text. */
function firstTimes(): (text: string) => boolean {
  const seen = new Set<string>();
  return (text) => seen.size < seen.add(text).size;
}

async function cli(token: string, to: ClusterNode, line: string): Promise<void> {
  expectExit(await runInProcess(line.split(' '), to.clientEnv(token)));
}

async function switchOver(pair: Pair, to: ClusterNode): Promise<void> {
  await cli(pair.read(LAYOUT.onCallToken), to, `operator dr switchover -cluster=${to.name}`);
  const former = to === pair.a ? pair.b : pair.a;
  await until(
    'the former primary follows',
    async () =>
      (await former.call('GET', `${DR}/status`, undefined, { token: pair.read(LAYOUT.onCallToken) })).json
        .data?.state === 'stream-wals',
  );
}

async function assertUnseal(pair: Pair, node: ClusterNode, keys: readonly string[]): Promise<void> {
  await pair.restart(node);
  for (const key of keys) await node.call('POST', 'sys/unseal', { key });
  assert.equal((await node.call('GET', 'sys/seal-status')).json.sealed, false);
}

async function assertComplete(pair: Pair, rootTokens: ReadonlySet<string>): Promise<void> {
  const { a, b, folder } = pair;
  const [password, onCall] = [pair.read(LAYOUT.administrator('admin')), pair.read(LAYOUT.onCallToken)];
  const admin = (await a.call('POST', 'auth/userpass/login/admin', { password })).json.auth.client_token;
  const read = async (path: string, node = a, token = admin) =>
    (await node.call('GET', path, undefined, { token })).json.data;
  assert.deepEqual(Object.keys(await read('sys/audit')).sort(), ['file-2/', 'file/']);
  assert.equal((await read('sys/import/journal/none')).setup, 'generated');
  assert.equal((await read('identity/oidc/config')).issuer, pair.description.publicAddr);
  assert.ok((await read('identity/oidc/provider/default')).issuer.startsWith(pair.description.publicAddr));
  assert.deepEqual((await read(`${DR}/status`)).known_secondaries, ['b']);
  assert.equal((await read(`${DR}/backup/status`)).backups[0].proof.passed, true);
  assert.equal((await read(`${DR}/drill/status`, b, onCall)).drills[0].passed, true);

  assert.equal(rootTokens.size, 2);
  const files = globSync('secrets/**', { cwd: folder }).filter((name) =>
    statSync(join(folder, name)).isFile(),
  );
  for (const name of files) assert.equal(statSync(join(folder, name)).mode & 0o777, 0o600, name);
  const holders = (secret: string) =>
    [...files, 'log/audit-1.log'].filter((name) => pair.read(name).includes(secret));
  for (const token of rootTokens) {
    assert.equal((await a.call('GET', 'auth/token/lookup-self', undefined, { token })).status, 403);
    assert.deepEqual(holders(token), []);
  }
  const kept = [password, onCall, ...[1, 2, 3].map((number) => pair.read(LAYOUT.keyShare(number)))];
  for (const secret of kept) assert.equal(holders(secret).length, 1);
  for (const secret of [...kept, ...rootTokens]) assert.ok(!pair.output().includes(secret));
}

test('runs that die before and after every request complete the deployment between them', async (t) => {
  const pair = await smallPair(t, 'shamir');
  const isFirst = firstTimes();
  const rootTokens = new Set<string>();
  const dies: Dies = ({ address, path, body, token = '' }, moment) => {
    if (path === 'auth/token/lookup-self') rootTokens.add(token);
    // To die after a read is the same as to die before it.
    const kind = body === undefined ? 'read' : moment;
    return isFirst(
      JSON.stringify([
        address,
        path.replace(/record\/.*/, ''),
        kind,
        path === 'sys/unseal' && body,
        pair.state().phase,
      ]),
    );
  };
  let deaths = 0;
  while (await pair.interrupted(dies)) deaths += 1;
  assert.ok(deaths > 80, `${deaths} interruptions`);
  t.diagnostic(`${deaths} interruptions`);
  await assertComplete(pair, rootTokens);

  await switchOver(pair, pair.b);
  const state = pair.read(LAYOUT.upState);
  assert.equal(await pair.up({ send: pair.readOnly }), 0);
  assert.match(pair.output(), /^a .* DR secondary\nb .* DR primary$/m);
  await assertUnseal(
    pair,
    pair.b,
    [2, 3].map((number) => pair.read(LAYOUT.keyShare(number))),
  );
  await pair.restart(pair.a, 'wiped');
  await assert.rejects(pair.up({ send: pair.readOnly }), /Not all nodes are known/);
  assert.match(pair.output(), /^a .* not initialized$/m);
  assert.equal(pair.read(LAYOUT.upState), state);

  rmSync(join(pair.folder, LAYOUT.upState));
  await assert.rejects(pair.up({ send: pair.readOnly }), /not with the keys of this deployment/);
  await pair.restart(pair.b, 'wiped');
  await assert.rejects(pair.up({ send: pair.readOnly }), /key-shares\/1 belongs to an earlier cluster/);
});

test('one run survives the loss of the first response to every request', async (t) => {
  const pair = await smallPair(t, 'static');
  const isFirst = firstTimes();
  const rootTokens = new Set<string>();
  const send = <T>(request: NodeRequest) =>
    pair.send<T>(request).finally(() => {
      const { address, path, body, token = '' } = request;
      if (path === 'auth/token/lookup-self') rootTokens.add(token);
      if (isFirst(`${address} ${path.replace(/record\/.*/, '')} ${body === undefined}`))
        throw new TransportError('POST', address, 'EOF', true);
    });
  assert.equal(await pair.up({ send }), 0);
  await assertComplete(pair, rootTokens);
});

test('what happens between two runs is never overwritten', async (t) => {
  const pair = await smallPair(t, 'shamir');
  const { a, b } = pair;
  const holder = await openpgp.generateKey({ userIDs: [{ name: 'holder' }], format: 'object' });
  const pgpKeys = Array.from({ length: 3 }, () => holder.publicKey.armor());

  await t.test('the root token stays while no administrator can replace it', async () => {
    assert.ok(await pair.interrupted(before('primary/enable'), { pgpKeys }));
    pair.write(LAYOUT.policy('admin'), 'path "secret/*" { capabilities = ["read"] }');
    await assert.rejects(pair.up(), /"admin" could not replace the root token/);
    pair.write(LAYOUT.policy('admin'), ADMIN_POLICY);
    const password = pair.read(LAYOUT.administrator('admin'));
    pair.write(LAYOUT.administrator('admin'), 'another');
    await assert.rejects(pair.up(), /"admin" cannot log in/);
    pair.write(LAYOUT.administrator('admin'), password);
  });

  await t.test('the second site keeps its data', async () => {
    assert.ok(await pair.interrupted(before('secondary/enable')));
    const token = pair.state().sites[1].keys?.rootToken ?? '';
    for (const [path, body] of Object.entries({
      'sys/mounts/kv': { type: 'kv' },
      'cubbyhole/note': { value: 'kept' },
      'sys/policies/acl/team': { policy: ADMIN_POLICY },
      'identity/entity/name/somebody': {},
    })) {
      await b.call('POST', path, body, { token });
      await assert.rejects(pair.up(), new RegExp(`b holds data.* at: ${path.replace(/\w+$/, '?')}\n`));
      assert.equal((await b.call('GET', path, undefined, { token })).status, 200);
      await b.call('DELETE', path, undefined, { token });
    }
  });

  await t.test('restarted servers are unsealed, and an invalid activation token is replaced', async () => {
    const token = pair.state().sites[0].keys?.rootToken ?? '';
    assert.ok((await a.call('POST', `${DR}/primary/revoke-secondary`, { id: 'b' }, { token })).status < 300);
    for (const node of [a, b]) await pair.restart(node);
    assert.ok(await pair.interrupted(before('revoke-self')));
  });

  await t.test('swapped roles stay', async () => {
    await switchOver(pair, b);
    await assert.rejects(pair.up({ send: pair.readOnly }), /never reverses a role change/);
    await switchOver(pair, a);
  });

  await t.test(
    'the shares are encrypted to the PGP keys of the first run, also one whose file was lost',
    async () => {
      rmSync(join(pair.folder, LAYOUT.keyShare(3)));
      assert.equal(await pair.up(), 0);
      const keys = [1, 3].map(async (number) => {
        const message = await openpgp.readMessage({
          binaryMessage: Buffer.from(pair.read(LAYOUT.keyShare(number)), 'base64'),
        });
        return String((await openpgp.decrypt({ message, decryptionKeys: holder.privateKey })).data);
      });
      await assertUnseal(pair, b, await Promise.all(keys));
    },
  );
});

test('a run that must not begin changes no server', async (t) => {
  const pair = await smallPair(t, 'shamir');
  const { a, folder, description, readOnly: send } = pair;
  const [first, second] = description.sites;
  const initByHand = async () =>
    (await a.call('POST', 'sys/init', { secret_shares: 2, secret_threshold: 2 })).json.keys;

  await t.test('a dry run, and bad inputs', async () => {
    assert.equal(await pair.up({ send, isDryRun: true }), 0);
    assert.match(pair.output(), /1\. {2}Initialize a\n.*Revoke the root token/s);
    assert.ok(!existsSync(join(folder, LAYOUT.secrets)));
    await assert.rejects(pair.up({ send, pgpKeys: ['AAAA'] }), /needs 3 keys/);
    await assert.rejects(pair.up({ send, pgpKeys: ['AAAA', 'AAAA', 'AAAA'] }), /Key 1 .* cannot encrypt/);
    const sites = [first, { ...second, sealType: 'static' }] as const;
    await assert.rejects(
      pair.up({ send, description: { ...description, sites } }),
      /has the seal "shamir", not "static"/,
    );
    const host = pretendedHost({});
    assert.equal(
      await run(host, 'holdfast', [
        'operator',
        'deploy',
        'up',
        '-tls-skip-verify',
        join(folder, 'absent.hcl'),
      ]),
      1,
    );
    assert.match(host.err(), /-tls-skip-verify does not apply/);
  });

  await t.test('a certificate of another CA, in spite of VAULT_SKIP_VERIFY', async () => {
    const other = join(folder, 'policies');
    await writeTlsFiles(other);
    await assert.rejects(
      pair.up({ send: sender(pair.call, description, other) }),
      /not all nodes are ready:\n.*certificate/,
    );
  });

  await t.test('another run, until it is killed', async () => {
    const files = import.meta.resolve('../../../cli/src/commands/operator/deploy/up/files.ts');
    const script = `import('${files}').then((m) => { globalThis.lock = m.lockDeployment('.'); console.log(); process.stdin.resume(); })`;
    using other = spawn(process.execPath, ['-e', script], { cwd: folder });
    await once(other.stdout, 'data');
    await assert.rejects(pair.up({ send }), /Another run/);
    other.kill('SIGKILL');
    await once(other, 'exit');
    assert.ok(await pair.interrupted(before('sys/init')));
  });

  await t.test('a state that is damaged, or of another deployment', async () => {
    const moved = [
      { ...first, ports: second.ports },
      { ...second, ports: first.ports },
    ] as const;
    for (const sites of [[second, first] as const, moved])
      await assert.rejects(
        pair.up({ send, description: { ...description, sites } }),
        /belongs to another deployment/,
      );
    const state = pair.read(LAYOUT.upState);
    for (const damaged of ['', state.slice(0, -9), state.replace('configuring', 'finished')]) {
      pair.write(LAYOUT.upState, damaged);
      await assert.rejects(pair.up({ send }), /is damaged/);
    }
    pair.write(LAYOUT.upState, state);
  });

  await t.test('a cluster that somebody else has initialized first', async () => {
    for (const [progress, key] of (await initByHand()).entries()) {
      await assert.rejects(pair.up(), /not with the keys of this deployment/);
      assert.equal((await a.call('GET', 'sys/seal-status')).json.progress, progress);
      await a.call('POST', 'sys/unseal', { key });
    }
    await assert.rejects(pair.up({ send }), /not with the keys of this deployment/);
    assert.equal((await pair.b.call('GET', 'sys/init')).json.initialized, false);
  });

  await t.test('a cluster that was wiped or replaced since the last run', async () => {
    await pair.restart(a, 'wiped');
    assert.ok(await pair.interrupted(before('sys/audit')));
    await pair.restart(a, 'wiped');
    await assert.rejects(pair.up({ send }), /belongs to a cluster that no node of a has/);
    for (const key of await initByHand()) await a.call('POST', 'sys/unseal', { key });
    await assert.rejects(pair.up({ send }), /not with the keys of this deployment/);
  });
});

test('a run reports a shortened on-call token, outlasts a failed connection and an interrupted drill, and needs the token to finish', async (t) => {
  const pair = await smallPair(t, 'static');
  await pair.interrupted(before('auth/token/roles/on-call'));
  const token = pair.state().sites[0].keys?.rootToken ?? assert.fail();
  const body = { default_lease_ttl: '1h', max_lease_ttl: '24h' };
  await pair.send({ address: pair.a.address, path: 'sys/auth/token/tune', body, token });
  const isFirst = firstTimes();
  let onCall = '';
  const send = async <T>(request: NodeRequest) => {
    const { path } = request;
    if (path.endsWith('secondary/enable') && isFirst(path))
      throw new ApiError('POST', path, 400, JSON.stringify({ errors: [ENROLL_TEXT.unreachable('reset')] }));
    if (path.endsWith('revoke-self') && isFirst(path)) {
      onCall = pair.read(LAYOUT.onCallToken);
      rmSync(join(pair.folder, LAYOUT.onCallToken));
    }
    const response = await pair.send<T>(request);
    if (path.includes('drill/record/') && isFirst('drill'))
      Object.assign(Object(response).data.record, { passed: false, error: DRILL_INTERRUPTED });
    return response;
  };
  await assert.rejects(pair.up({ send }), /on-call-token must hold a valid on-call token/);
  assert.match(pair.output(), /WARNING: The on-call token: .*24h/s);
  pair.write(LAYOUT.onCallToken, onCall);
  assert.equal(await pair.up(), 0);
});

test('the on-call token names its holder, and the smaller role fails over and rejoins', async (t) => {
  const pair = await smallPair(t, 'static');
  const { a, b } = pair;
  await pair.up({ onCallHolder: 'alice' });
  assert.match(pair.read('log/audit-1.log'), /"drill_id"/);
  const as = async <T>(token: string, path: string, body?: NodeRequest['body'], to = a) =>
    pair.send<T>({ address: to.address, path, token, body });
  type Login = { auth: { client_token: string } };
  const password = pair.read(LAYOUT.administrator('admin'));
  const admin = (await as<Login>('', 'auth/userpass/login/admin', { password })).auth.client_token;
  const own = await as<{ data: object }>(pair.read(LAYOUT.onCallToken), 'auth/token/lookup-self');
  assert.partialDeepStrictEqual(own.data, { display_name: 'token-on-call-alice' });

  const body = { ttl: '720h', display_name: 'bob' };
  const token = (await as<Login>(admin, 'auth/token/create/on-call-failover', body)).auth.client_token;
  await cli(token, a, 'operator dr status');
  await cli(token, b, 'operator dr failover -force -cluster=b');
  await cli(token, a, 'operator dr follow -cluster=a');
  for (const { dataFolder } of [a, b])
    assert.match(readFileSync(join(dataFolder, 'dr-operations.log'), 'utf8'), /"display_name":"token-bob"/);
});
