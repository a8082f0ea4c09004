/** The doctor on two clusters of three nodes in memory. Each case plants one fault, and expects its finding on that node. */

import assert from 'node:assert/strict';
import { createHash, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { NODES } from '@holdfast/api/checks';
import { assessDeployment } from '@holdfast/api/doctor/assess';
import type { AnyStatus } from '@holdfast/api/dr-status';
import type { Readiness } from '@holdfast/api/failover';
import { nodeHealthOf } from '@holdfast/api/node-health';
import { ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import { summarize } from '@holdfast/api/summary/summarize';
import type { Examiner } from '@holdfast/api/survey/examine';
import { addressOf, checksOf } from '@holdfast/api/survey/survey';
import { type Read, surveyDeployment } from '@holdfast/api/survey/walk';
import type { Destination } from '@holdfast/core/backup/deps';
import { scheduleCheck } from '@holdfast/core/backup/doctor-checks';
import { type Bytes, concat, utf8 } from '@holdfast/core/base/bytes';
import { testEnv } from '@holdfast/core/base/testing/env';
import type { Json } from '@holdfast/core/model/logical/request';
import { MemoryWitness } from '@holdfast/core/replication/dr/witness/testing/memory-witness';
import type { NodeFacts } from '@holdfast/core/replication/operations/deps';
import type { Trace } from '@holdfast/core/replication/operations/doctor/prober';
import { MemoryNetwork } from '@holdfast/core/replication/testing/memory-network';
import { sealsOf, TestKeyService } from '@holdfast/core/storage/seal/testing/key-service';
import { pageOf } from '@holdfast/core/testing/backup-edge';
import { SeveralNodes } from '@holdfast/core/testing/several-nodes';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { backupEdge } from '../backup/edge.ts';

const DR = 'sys/replication/dr';
const PUBLIC = 'https://public.test';
const DAY_MS = 86_400_000;
const ALL = 'a1 a2 a3 b1 b2 b3';

type Faults = {
  facts?: Partial<NodeFacts>;
  /** The cluster addresses that it cannot reach. */
  blocked?: RegExp;
  /** The cluster addresses to which only small packets pass. */
  dropsLarge?: RegExp;
  isDown?: true;
  answeredBy?: string;
  publicLeadsTo?: string;
  hasOwnFolder?: true;
  aheadMs?: number;
};

function memoryFolder(): Destination {
  const files = new Map<string, Bytes>();
  return {
    parallel: 1,
    list: async (prefix, after) =>
      pageOf(
        [...files].map(([name, { length }]) => [name, length] as const),
        prefix,
        after,
      ),
    put: async (name, { bytes }) => void files.set(name, concat(...(await Array.fromAsync(bytes)))),
    async *get({ name }) {
      yield files.get(name) ?? assert.fail(name);
    },
    delete: async (name) => void files.delete(name),
  };
}

test('the doctor checks every node of both sites', async (t) => {
  const env = testEnv();
  const network = new MemoryNetwork(env.timers);
  const record = new MemoryWitness();
  const witnesses = new Map(ALL.split(' ').map((name) => [name, record.client()]));
  const keyService = new TestKeyService(env);
  const seals = sealsOf(keyService.wrapper());
  const [sharedFolder, ownFolder] = [memoryFolder(), memoryFolder()];
  let faults: Record<string, Faults> = {};
  const gotToken = new Set<string>();

  const nodeAt = (address: string) => {
    const name = /[ab]\d/.exec(address)?.[0] ?? a.active()?.name ?? '';
    return (
      [...a.nodes, ...b.nodes].find((node) => node.name === (faults[name]?.answeredBy ?? name)) ??
      assert.fail(address)
    );
  };
  const health = (address: string) => a.ask(nodeAt(address), 'read', 'sys/health', {}, '');
  const trace = (from: string, address: string, alpn: string): Trace => {
    if (faults[from]?.blocked?.test(address))
      return { addresses: [], failure: { hop: 'route', cause: 'silent', reason: 'timed out' } };
    const route = { addresses: [], connectMs: 1 };
    if (faults[from]?.dropsLarge?.test(address))
      return { ...route, failure: { hop: 'tls', cause: 'silent', reason: 'timed out' } };
    const der = network.certificateAt(address, alpn);
    if (der === undefined) return { ...route, failure: { hop: 'tls', cause: 'closed', reason: 'closed' } };
    const { subject, issuer, publicKey } = new X509Certificate(der);
    const pin = createHash('sha256')
      .update(publicKey.export({ type: 'spki', format: 'der' }))
      .digest('hex');
    const rest = { protocol: 'TLSv1.3', names: '', notBefore: 0, notAfter: 4e12, distrust: undefined };
    return {
      ...route,
      handshake: { ...rest, alpn, pin, subject: subject.slice(3), issuer: issuer.slice(3) },
    };
  };
  const settings = (ttl: string, secret: string): NodeFacts['settings'] => [
    { name: 'ttl', scope: 'deployment', value: ttl, isSecret: false },
    { name: 'hook', scope: 'cluster', value: secret, isSecret: true },
  ];
  const expiring = (days: number) => [{ listener: 'api', validUntil: env.clock.now() + days * DAY_MS }];
  const named = (isCovered: boolean) => [{ setting: 'public_addr', host: 'public.test', isCovered }];
  const site = (prefix: string): SeveralNodes => {
    const cluster = new SeveralNodes({
      env,
      prefix,
      ...(prefix === 'a' && { seals: () => seals }),
      network: (address) => network.at(address),
      unwrapAtPrimary: async ({ token }) =>
        Object((await a.call(nodeAt('a1'), 'update', 'sys/wrapping/unwrap', {}, token)).json['data']),
    });
    cluster.edgesOf = (name) => ({
      witness: witnesses.get(name),
      nodeFacts: () => ({
        settings: settings('1h', `hidden-${prefix}`),
        certificates: expiring(90),
        names: named(true),
        ...faults[name]?.facts,
      }),
      prober: {
        traceCluster: async (address, alpn) => trace(name, address, alpn),
        traceApi: async () => ({
          addresses: [],
          failure: { hop: 'route', cause: 'silent', reason: 'timed out' },
        }),
        read: () => assert.fail('the API ports are closed between the sites'),
      },
      hookEdge: {
        hooks: [],
        publicAddress: {
          url: PUBLIC,
          async readHealth() {
            const { status, json } = await health(faults[name]?.publicLeadsTo ?? PUBLIC);
            return { status, body: utf8(JSON.stringify(json)) };
          },
        },
      },
      backupEdge: {
        ...backupEdge(env, { kind: 'memory', type: 'inmem' }),
        destination: async () => (faults[name]?.hasOwnFolder ? ownFolder : sharedFolder),
        async pack({ state }) {
          const bytes = concat(...(await Array.fromAsync(state)));
          return { length: bytes.length, bytes: [bytes], discard: async () => undefined };
        },
      },
    });
    return cluster;
  };
  const [a, b] = [site('a'), site('b')];
  await using cleanup = new AsyncDisposableStack();
  for (const cluster of [a, b]) {
    await cluster.begin();
    cleanup.defer(() => cluster.close());
  }
  const write = async (
    cluster: SeveralNodes,
    path: string,
    body: Json = {},
    token?: string,
  ): Promise<AnyJson> => {
    const asked = cluster.ask(cluster.active() ?? assert.fail('no active node'), 'update', path, body, token);
    const { status, json } = await cluster.settle(asked);
    assert.ok(status < 300, `${path}: ${JSON.stringify(json)}`);
    return json;
  };
  const replicated = () => a.settle(env.timers.sleep(4000));
  const tokenWith = async (body: Json, path = 'create-orphan'): Promise<string> =>
    (await write(a, `auth/token/${path}`, { type: 'batch', policies: ['on-call'], ttl: '720h', ...body }))
      .auth.client_token;
  await write(a, 'sys/policies/acl/on-call', { policy: ON_CALL_POLICY });
  await write(a, 'sys/policies/acl/less', { policy: `path "${DR}/failover" { capabilities = ["deny"] }` });
  const onCall = await tokenWith({});
  await write(a, `${DR}/primary/enable`);
  await write(b, `${DR}/secondary/enable`, {
    token: (await write(a, `${DR}/primary/secondary-token`, { id: 'b' })).wrap_info.token,
  });
  await replicated();
  b.keys = a.keys;
  for (const node of b.nodes) if (node.state === 'sealed') await b.unseal(node);
  await replicated();

  const healthOf = (address: string) =>
    health(address).then(({ status, json }) => nodeHealthOf(address, status, JSON.stringify(json)));
  const readerAt =
    (address: string, token: string): Read =>
    async (path) => {
      const { json }: AnyJson = await a.settle(a.ask(nodeAt(address), 'read', path, {}, token));
      return json.data;
    };
  const survey = async (at: string, token: string, examiner?: Examiner) =>
    surveyDeployment({
      now: env.clock.now(),
      isDenied: false,
      asked: healthOf(at),
      status: await readerAt(at, token)<AnyStatus>(`${DR}/status`),
      read: readerAt(at, token),
      network: {
        token,
        hasBatchToken: token.startsWith('hvb.'),
        isVerified: () => true,
        health: healthOf,
        at(address, sent) {
          if (sent === token) gotToken.add(nodeAt(address).name);
          return readerAt(address, sent);
        },
        examiner,
      },
    });

  /** The findings as lines, except those of readiness: these clusters have had no drill. */
  const doctor = async (
    planted: typeof faults = {},
    { at = 'a2', token = onCall, onCallToken = '', addresses = [] as string[] } = {},
  ) => {
    faults = planted;
    gotToken.clear();
    const reach: Pick<Examiner, 'health' | 'report'> = {
      health: async (address) =>
        faults[nodeAt(address).name]?.isDown
          ? { problem: NODES.unknown(() => ({ reason: 'down', remedy: 'Start it.' }))() }
          : healthOf(address),
      async report(address, sent) {
        const node = nodeAt(address);
        if (sent === token) gotToken.add(node.name);
        const { status, json } = await a.ask(
          node,
          'update',
          `${DR}/doctor/node`,
          { on_call_token: onCallToken },
          sent,
        );
        assert.equal(status, 200, JSON.stringify(json));
        assert.doesNotMatch(JSON.stringify(json), /hidden|hv[bs]\./);
        const aheadMs = faults[node.name]?.aheadMs ?? 0;
        return { report: Object(json['data']), aheadMs: [aheadMs, aheadMs + 1000] };
      },
    };
    const first = await reach.report(at, token);
    assert.ok('report' in first);
    const report = assessDeployment(await survey(at, token, { ...reach, first, onCallToken, addresses }));
    faults = {};
    for (const { remedy } of report.findings) assert.notEqual(remedy, '');
    const lines = report.findings
      .filter(({ name }) => name !== 'readiness')
      .map(
        ({ state, name, subject, nodes, reason }) =>
          `${state} ${name}(${subject}) ${nodes.map((node) => node.slice(0, 2)).join(' ')}: ${reason}`,
      );
    return { ...report, text: lines.join('\n') };
  };
  const finds = async (expected: RegExp, ...run: Parameters<typeof doctor>) =>
    assert.match((await doctor(...run)).text, expected);

  await t.test('a lack of backups only warns, and a new deployment needs no drill yet', async () => {
    const { text, state, findings } = await doctor();
    assert.match(text, /^warn backups\(\) a1 a2 a3 b1 b2 b3: No backup is configured.*$/);
    assert.ok(!findings.some(({ subject }) => subject === 'drill'));
    assert.equal(state, 'warn');
  });

  await t.test('it finds all nodes from any of them', async () => {
    for (const at of ALL.split(' ')) {
      const { nodes } = await doctor({}, { at });
      assert.equal(
        nodes
          .filter(({ role }) => role !== '')
          .map(({ node }) => node.slice(0, 2))
          .join(' '),
        ALL,
      );
    }
  });

  await t.test('the survey has the checks that the readiness of each site reports', async () => {
    const findingsIn = (checks: Readiness['checks'] = []) =>
      checks.map(({ name, subject, state, code, remedy }) => ({ name, subject, state, code, remedy }));
    const { sites } = await survey(a.active()?.name ?? assert.fail(), onCall);
    assert.equal(sites.length, 2);
    for (const site of sites) {
      const readiness = await readerAt(addressOf(site), onCall)<Readiness>(`${DR}/verdict`);
      assert.ok(readiness?.checks.length);
      assert.deepEqual(findingsIn(checksOf(site)), findingsIn(readiness.checks));
    }
  });

  await t.test('a setting that differs names the minority, and no secret', async () => {
    await finds(/warn settings\(ttl\) b2: It is 2h here, but 1h on a1.test:8200 and 4 other nodes/, {
      b2: { facts: { settings: settings('2h', 'hidden-b') } },
    });
    await finds(/warn settings\(hook\) a1: It is fingerprint \w{12} here/, {
      a1: { facts: { settings: settings('1h', 'hidden-b') } },
    });
  });

  await t.test('certificates', async () => {
    await finds(/warn certificates\(api\) b3: .* another 3 days/, {
      b3: { facts: { certificates: expiring(3) } },
    });
    await finds(/stop certificates\(api\) a3: .* expired/, { a3: { facts: { certificates: expiring(-1) } } });
    const unnamed = { facts: { names: named(false) } };
    await finds(/warn certificates\(public_addr\) b2: No listener/, { b2: unnamed });
    const terminated = await doctor(Object.fromEntries(ALL.split(' ').map((name) => [name, unnamed])));
    assert.doesNotMatch(terminated.text, /certificates/);
  });

  await t.test('routes that only an election or a switchover would use', async () => {
    await finds(/warn network\(b2.test:8201\) a3: The host cannot be reached/, { a3: { blocked: /b2/ } });
    await finds(/warn network\(b2.test:8201\) b3: /, { b3: { blocked: /b2/ } });
    await finds(/stop network\(\) b3: The node reaches no active node/, { b3: { blocked: /^a/ } });
    await finds(/stop network\(\) b3: .* an MTU black hole/, { b3: { dropsLarge: /^a/ } });
  });

  await t.test('the public name and the clocks', async () => {
    await finds(/warn public-name\(\) b2: .* not a serving DR primary/, { b2: { publicLeadsTo: 'b1' } });
    await finds(/warn clocks\(\) a3: The clock is at least 59 s behind/, { a3: { aheadMs: -60_000 } });
  });

  await t.test('a node that gives no report is unknown, and no check passes', async () => {
    const { text, checks } = await doctor({ b1: { isDown: true } });
    assert.match(text, /unknown nodes\(\) b1: down/);
    assert.deepEqual(
      checks.filter(({ state }) => state === 'go'),
      [],
    );
    await finds(/unknown nodes\(\) b3: Another node responds/, { b3: { answeredBy: 'b1' } });
  });

  await t.test('the on-call token', async () => {
    await finds(
      /warn token\(\) a1 a2 a3 b1 b2 b3: The token expires at/,
      {},
      { token: await tokenWith({ ttl: '48h' }) },
    );
    await finds(
      /stop token.* needs update on sys\/replication\/dr\/failover\./,
      {},
      { token: await tokenWith({ policies: ['on-call', 'less'] }) },
    );
    await finds(/stop token.* has a parent/, {}, { onCallToken: await tokenWith({}, 'create') });
    await finds(/stop token.* not a batch token/, {}, { onCallToken: a.token });
    await finds(/stop token.* has expired/, {}, { onCallToken: 'wrong' });
  });

  await t.test("an administrator's token stays on its cluster", async () => {
    await finds(/unknown nodes\(\) b. b. b.: Your token is not valid/, {}, { token: a.token });
    const { checks } = await doctor({}, { token: a.token, onCallToken: onCall });
    assert.equal(checks.find(({ name }) => name === 'token')?.state, 'go');
    assert.deepEqual([...gotToken].sort(), ['a1', 'a2', 'a3']);
  });

  await t.test('the connection check follows an election at the primary', async () => {
    const before = a.active();
    await write(a, 'sys/step-down');
    await a.until('another node is active', () => ![before, undefined].includes(a.active()));
    await replicated();
    assert.equal((await write(b, `${DR}/doctor`, {}, onCall)).data.wrong_hop, null);
  });

  await t.test('a witness that one standby node cannot reach fails once it is in use', async () => {
    const witness = witnesses.get('b3') ?? assert.fail();
    witness.link = 'down';
    await finds(/warn witness\(\) b3: .*connection refused/);
    await write(a, `${DR}/auto-failover`, { mode: 'observe', secondary: 'b' });
    await replicated();
    await finds(/stop witness\(\) b3: /);
    witness.link = 'up';
    await write(a, `${DR}/auto-failover`, { mode: 'off' });
  });

  await t.test('backups', async () => {
    await write(a, `${DR}/backup/config/main`, {
      path_prefix: '/backups',
      verify_interval: 0,
    });
    await write(a, `${DR}/backup/run/main`);
    const schedule = a.active()?.vault.core.backups.schedule('main') ?? assert.fail();
    await a.until('the backup has finished', () => schedule.row().running === null);
    // A node's first report needs both a listing and a heartbeat.
    for (let round = 0; round < 2; round++) {
      await replicated();
      for (const node of [...a.nodes, ...b.nodes])
        if (node !== a.active()) await node.vault.core.backups.status();
    }
    await replicated();
    await finds(/^$/);
    await finds(/^warn backups\(main\) b3: .* does not find the files\.$/, { b3: { hasOwnFolder: true } });
    assert.match(scheduleCheck(schedule.row(), schedule, env.clock.now() + 3 * DAY_MS).reason, /overdue/);
    await a.ask(nodeAt(PUBLIC), 'delete', `${DR}/backup/config/main`);
  });

  await t.test('a seal that would not unseal a node fails', async () => {
    const { state } = keyService;
    keyService.state = 'key-unusable';
    await replicated();
    const { findings } = await doctor();
    keyService.state = state;
    const found = findings.find(({ subject }) => subject === 'seal');
    assert.deepEqual([found?.state, found?.nodes.length], ['stop', 3]);
    await replicated();
  });

  await t.test(
    'a secondary that is cut off fails, but not one that only the operator cannot reach',
    async () => {
      const down = { b1: { isDown: true }, b2: { isDown: true }, b3: { isDown: true } } as const;
      const link = async () => (await doctor(down)).findings.find(({ subject }) => subject === 'link')?.state;
      assert.equal(await link(), undefined);
      for (const { name } of b.nodes) network.cut(`${a.active()?.name}.test:8201`, `${name}.test:8201`);
      await a.settle(env.timers.sleep(15_000));
      assert.equal(await link(), 'stop');
    },
  );

  await t.test('a sealed node and a revoked secondary get no token', async () => {
    await b.settle(b.ask(nodeAt('b3'), 'update', 'sys/seal', {}, onCall));
    await finds(/unknown nodes\(\) b3: The node is sealed/);
    assert.ok(!gotToken.has('b3'));
    const named = (await survey('a2', onCall)).sites.flatMap(({ nodes }) =>
      nodes.map((one) => one.api_address),
    );
    await write(a, `${DR}/primary/revoke-secondary`, { id: 'b' });
    await replicated();
    for (const addresses of [[], named]) {
      await doctor({}, { addresses });
      assert.deepEqual([...gotToken].sort(), ['a1', 'a2', 'a3']);
    }
  });

  await t.test('a secondary that has left gets no token, and nobody is told to start it', async () => {
    network.heal(`${a.active()?.name}.test:8201`, `${b.active()?.name}.test:8201`);
    const { token } = (await write(a, `${DR}/primary/secondary-token`, { id: 'again' })).wrap_info;
    await write(b, `${DR}/secondary/update-primary`, { token }, onCall);
    await write(a, 'sys/policies/acl/leave', { policy: `path "${DR}/*" { capabilities = ["update"] }` });
    const mayLeave = await tokenWith({ policies: ['leave'] });
    await replicated();
    await write(b, `${DR}/secondary/disable`, {}, mayLeave);
    await replicated();
    const { findings } = await doctor();
    assert.deepEqual([...gotToken].sort(), ['a1', 'a2', 'a3']);
    assert.doesNotMatch(JSON.stringify(findings), /Start/);
    assert.match(findings[0]?.remedy ?? '', /has left this replication set.* Revoke it on/);
    const there = b.active()?.name ?? assert.fail();
    const { problems } = summarize(await survey(there, onCall));
    assert.match(problems.find(({ code }) => code === 'copy')?.text ?? '', /has left its replication set/);
    const plan = await readerAt(there, onCall)<{ summary: string }>(`${DR}/follow`);
    assert.match(plan?.summary ?? '', /revoke it on the primary.* new activation token/);
  });
});
