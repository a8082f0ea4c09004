/**
 * Every operation that declares a stream, and a large ordinary body, with clients that send the wrong thing, stall or leave. One of
 * the two nodes has request workers, and each is the active node once.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { OperationDeclaration } from '@holdfast/api';
import { TestVault } from '@holdfast/core/convert/source/testing/vault';
import { inspectSnapshot } from '../../../server/src/snapshot/inspect.ts';
import { packSnapshot } from '../../../server/src/snapshot/pack.ts';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import { sized } from '../../../tools/campaign.ts';
import { type Site, startRaftCluster } from '../../../tools/cluster/builder.ts';
import { activeOf, healthOf, until } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { insist } from '../../../tools/cluster/site.ts';
import { declared } from '../../../tools/endpoints.ts';
import { metricsOf } from '../../acceptance/workers/server.ts';
import { type Reply, StreamClient, type StreamRequest, WAIT_MS_MAX } from './stream-client.ts';

const RAFT = 'sys/storage/raft';
const ORDINARY = 'secret/data/large';
const MARKER = 'secret/data/marker';
const MIB = 1024 * 1024;
/** More than the buffers of a connection hold. */
const NOISE = randomBytes(8 * MIB);
const OTHER_ARCHIVE = gzipSync(NOISE, { level: 0 });
/** To the active and the standby node, with and without a worker. */
const ROUTES = 4;
const UPLOAD_ROUTES = sized({ gate: 1, proof: ROUTES });
const FRAMINGS = ['length', 'chunked', 'expect', 'HTTP/1.0'] as const;
const HANDSHAKE = [
  'Connection: Upgrade',
  'Upgrade: websocket',
  'Sec-WebSocket-Version: 13',
  `Sec-WebSocket-Key: ${randomBytes(16).toString('base64')}`,
];

/** One route to one endpoint. */
type Way = {
  readonly path: string;
  readonly active: Site;
  readonly files: Readonly<Record<'own' | 'foreign' | 'json', Buffer>>;
  open(request?: Partial<StreamRequest>): Promise<StreamClient>;
};

type Cases = Readonly<Record<string, (way: Way) => Promise<void>>>;

/** What each upload accepts, and the path whose deletion undoes it. */
const UPLOADS: Readonly<Record<string, { file: keyof Way['files']; undo?(reply: Reply): string }>> = {
  [`${RAFT}/snapshot`]: { file: 'own' },
  [`${RAFT}/snapshot-force`]: { file: 'own' },
  [`${RAFT}/snapshot-convert`]: { file: 'foreign', undo: () => `${RAFT}/conversion` },
  [`${RAFT}/snapshot-dry-run`]: { file: 'foreign', undo: () => `${RAFT}/conversion` },
  [`${RAFT}/snapshot-load`]: {
    file: 'own',
    undo: ({ body }) => `${RAFT}/snapshot-load/${JSON.parse(body).data.snapshot_id}`,
  },
  [ORDINARY]: { file: 'json' },
};

const fileOf = ({ files, path }: Way) =>
  files[
    UPLOADS[path]?.file ??
      assert.fail(
        `${path} declares an upload, so it needs a line in server/src/snapshot/upload.ts and a case in UPLOADS`,
      )
  ];
const firstHalf = (way: Way) => fileOf(way).subarray(0, fileOf(way).length >> 1);
const secondHalf = (way: Way) => fileOf(way).subarray(fileOf(way).length >> 1);

function assertRefused({ status, body }: Reply, expected: number, message: RegExp): void {
  assert.equal(status, expected, body);
  assert.match(JSON.parse(body).errors[0], message);
}

async function upload(way: Way, body: Buffer, request: Partial<StreamRequest> = {}): Promise<Reply> {
  using client = await way.open({ method: 'POST', length: body.length, ...request });
  return await client.finish(body);
}

async function halfSent(way: Way, request: Partial<StreamRequest> = {}): Promise<StreamClient> {
  const client = await way.open({ method: 'POST', length: fileOf(way).length, ...request });
  await client.send(firstHalf(way));
  await until('the upload has begun', async () => (await heldBy(way.active)).requests === 1, WAIT_MS_MAX);
  return client;
}

async function begun(way: Way, request: Partial<StreamRequest> = {}): Promise<StreamClient> {
  const client = await way.open(request);
  assert.equal(await client.status(), request.headers === HANDSHAKE ? 101 : 200);
  return client;
}

async function revocable({ active }: Way) {
  const token: string = (await insist(active, 'auth/token/create', {})).auth.client_token;
  return { token, revoke: () => insist(active, 'auth/token/revoke', { token }) };
}

/** For all responses that are streams. */
function readerCases(request: Partial<StreamRequest> = {}): Cases {
  return {
    async 'a refused token'(way) {
      using client = await way.open({ ...request, token: 'hvs.unknown' });
      assertRefused(await client.reply(), 403, /permission denied/);
    },
    async 'a reader that leaves at once'(way) {
      using _ = await way.open(request);
    },
    async 'a reader that resets'(way) {
      using client = await begun(way, request);
      client.reset();
    },
    async 'a reader that sends garbage'(way) {
      using client = await begun(way, request);
      await client.write('\u007f\u007fgarbage\r\n\r\n');
      const { body, isWhole } = await client.reply();
      assert.ok(!body.includes('malformed HTTP request') || isWhole, 'a refusal is part of the stream');
    },
  };
}

const SUBSCRIBE = { headers: HANDSHAKE, framing: 'length' } as const;

const CASES: Readonly<Record<NonNullable<OperationDeclaration['stream']>, Cases>> = {
  upload: {
    'random bytes': async (way) => assertRefused(await upload(way, NOISE), 400, /not a snapshot|JSON/),
    'another archive': async (way) =>
      assertRefused(await upload(way, OTHER_ARCHIVE), 400, /not a snapshot|JSON/),
    'an empty body': async (way) => assertRefused(await upload(way, Buffer.alloc(0)), 400, /empty|no data/),
    async 'a refused token'(way) {
      const body = way.path === ORDINARY ? fileOf(way) : NOISE;
      assertRefused(await upload(way, body, { token: 'hvs.unknown' }), 403, /permission denied/);
    },
    async 'a client that resets'(way) {
      using client = await halfSent(way);
      client.reset();
    },
    async 'a client that closes its side'(way) {
      using client = await halfSent(way);
      client.halfClose();
      assert.ok([0, 400].includes((await client.reply()).status));
    },
    async 'a malformed chunk'(way) {
      using client = await halfSent(way, { framing: 'chunked' });
      await client.write('no size\r\n');
      assertRefused(await client.reply(), 400, /malformed/);
    },
    'a truncated file': async (way) =>
      assertRefused(await upload(way, firstHalf(way)), 400, /truncated|JSON/),
    async 'a damaged file that is larger than an ordinary body may be'(way) {
      const reply = await upload(way, Buffer.concat([firstHalf(way), NOISE, NOISE]));
      assertRefused(reply, way.path === ORDINARY ? 413 : 400, /damaged|too large/);
    },
    async 'a token that is revoked meanwhile'(way) {
      const { token, revoke } = await revocable(way);
      using client = await halfSent(way, { token });
      await revoke();
      assertRefused(await client.finish(secondHalf(way)), 403, /permission denied/);
    },
    async 'a slow client with the right file'(way) {
      using client = await halfSent(way);
      const { file, undo } = UPLOADS[way.path] ?? assert.fail();
      await insist(way.active, MARKER, { data: {} });
      const reply = await client.finish(secondHalf(way));
      assert.ok([200, 204].includes(reply.status), reply.body);
      if (undo !== undefined) await way.active.must('DELETE', undo(reply));
      // A check-and-set of 0 succeeds only if the restore has removed the marker.
      else if (file === 'own') await insist(way.active, MARKER, { data: {}, options: { cas: 0 } });
    },
  },
  download: {
    ...readerCases(),
    async 'a reader that stalls'(way) {
      using client = await begun(way);
      await insist(way.active, MARKER, { data: {} });
      const { Size } = await inspectSnapshot(
        Readable.from(Buffer.from((await client.reply()).body, 'latin1')),
      );
      assert.ok(Size > NOISE.length);
    },
  },
  log: {
    ...readerCases(),
    async 'a token that is revoked meanwhile'(way) {
      const { token, revoke } = await revocable(way);
      using client = await until('the node knows the token', async () => {
        const attempt = await way.open({ token, framing: 'length' });
        return (await attempt.status()) === 200 ? attempt : void attempt.reset();
      });
      await revoke();
      assert.match((await client.reply()).body, /(?:^|\n)0\r\n\r\n$/);
    },
  },
  events: {
    ...readerCases(SUBSCRIBE),
    async 'a token that is revoked meanwhile'(way) {
      const { token, revoke } = await revocable(way);
      using client = await begun(way, { ...SUBSCRIBE, token });
      await revoke();
      // The close code 1008.
      const closing = '\u0003\u00f0permission denied';
      assert.ok((await client.readUntil((text) => text.includes(closing))).includes(closing));
    },
  },
};

async function streamsOf(kind: string): Promise<readonly string[]> {
  const paths = (await declared())
    .filter(({ endpoint }) => Object.values(endpoint.operations).some(({ stream }) => stream === kind))
    .map(({ endpoint }) => `${endpoint.backend}/${endpoint.path.replace(/\{.*/, '*')}`)
    // It exists only while writes are stopped, and has the same sender as a snapshot. export-cli.test.ts interrupts it.
    .filter((path) => path !== 'sys/export/snapshot');
  assert.notDeepEqual(paths, []);
  return kind === 'upload' ? [...paths, ORDINARY] : paths;
}

async function foreignSnapshot(): Promise<Buffer> {
  const vault = new TestVault(systemEnv());
  vault.put('filler', NOISE.toString('base64', 0, MIB / 2));
  return buffer((await packSnapshot(await vault.archive(), undefined, 'bolt-snapshot')).bytes);
}

/** Scratch files lose their names when they are created. */
function scratchFilesOf({ node }: Site): number {
  const folder = `/proc/${node.pid}/fd`;
  return readdirSync(folder).filter((descriptor) => {
    try {
      return readlinkSync(`${folder}/${descriptor}`).includes('/.snapshot-');
    } catch {
      return false;
    }
  }).length;
}

/** What the node holds for its clients, without the request that asks. */
async function heldBy(site: Site) {
  const metrics = await metricsOf(site);
  const running = await site.must('GET', 'sys/in-flight-req');
  return {
    requests: metrics.sum('vault_core_in_flight_requests') - 1,
    handlers: Object.keys(running).length - 1,
    subscriptions: metrics.sum('vault_events_subscriptions'),
    files: scratchFilesOf(site),
  };
}

async function becomesIdle(site: Site): Promise<void> {
  let held = {};
  await until(
    () => `${site.node.name} releases ${JSON.stringify(held)}`,
    async () => {
      held = await heldBy(site);
      return Object.values(held).every((count) => count === 0);
    },
    WAIT_MS_MAX,
  );
}

test('streams with wrong, cut, slow and abandoned bodies', async (t) => {
  const ports = [await freePort(), await freePort(), await freePort(), await freePort()];
  const sizeLimit = `max_request_size = ${9 * MIB}`;
  const { servers: sites } = await startRaftCluster(t, 'streams', 2, {
    node: (at) => ({
      launch: { env: { HOLDFAST_REQUEST_WORKERS: String(at + 1) } },
      listenerConfig: `${sizeLimit}\ntelemetry { unauthenticated_metrics_access = true }`,
      extraConfig: `listener "tcp" {
  address         = "127.0.0.1:${ports[at]}"
  cluster_address = "127.0.0.1:${ports[at + 2]}"
  tls_disable     = true
  ${sizeLimit}
}`,
    }),
  });
  const withWorkers = sites[1] ?? assert.fail();
  await until(
    'the workers run',
    async () => (await metricsOf(withWorkers)).sum('vault_core_worker_running') === 2,
  );
  let active = await activeOf(sites);
  const fill = async (count: number) => {
    const data = { filler: NOISE.toString('hex', 0, MIB / 4) };
    for (let at = 0; at < count; at++) await insist(active, `secret/data/filler-${at}`, { data });
  };
  const json = Buffer.from(JSON.stringify({ data: { large: NOISE.toString('hex', 0, MIB / 4) } }));
  const files = { json, foreign: await foreignSnapshot(), own: Buffer.alloc(0) };

  /** `variant` selects one of the eight combinations of framing and TLS. */
  const wayTo = (site: Site, path: string, variant: number): Way & { readonly name: string } => {
    const framing = FRAMINGS[variant % 4] ?? assert.fail();
    const listener =
      variant % 8 < 4
        ? { port: site.node.apiPort, caFile: site.node.tls.caFile }
        : { port: ports[sites.indexOf(site)] ?? assert.fail(), caFile: undefined };
    return {
      name: `${framing}, ${listener.caFile ? 'TLS' : 'no TLS'}`,
      path,
      active,
      files,
      open: (request) =>
        StreamClient.open({ ...listener, framing, method: 'GET', path, token: site.rootToken, ...request }),
    };
  };
  const assertUnharmed = async () => {
    for (const site of sites) {
      assert.ok(site.node.running, readFileSync(site.node.logFile, 'utf8').slice(-2000));
      await until(
        `${site.node.name} is unsealed`,
        async () => ((await healthOf(site.node)) ?? 503) < 500,
        WAIT_MS_MAX,
      );
      await becomesIdle(site);
    }
    await active.must('GET', MARKER);
  };

  await fill(1);
  using saving = await wayTo(active, `${RAFT}/snapshot`, 0).open();
  files.own = Buffer.from((await saving.reply()).body, 'latin1');
  await insist(active, MARKER, { data: {} });

  let round = 0;
  const tryAll = async () => {
    await fill(17);
    // The restores come last, because they remove the filler.
    for (const kind of ['download', 'log', 'events', 'upload'] as const)
      for (const site of sites)
        for (const [at, path] of (await streamsOf(kind)).entries()) {
          const route = 2 * sites.indexOf(active) + sites.indexOf(site);
          if (kind === 'upload' && (at + route) % ROUTES >= UPLOAD_ROUTES) continue;
          const where = `${site === withWorkers ? 'a worker of ' : ''}the ${site === active ? 'active' : 'standby'} node`;
          let variant = round++;
          await t.test(`${kind} ${path} at ${where}`, async () => {
            for (const [name, run] of Object.entries(CASES[kind])) {
              const way = wayTo(site, path, variant++);
              await run(way)
                .then(assertUnharmed)
                .catch((cause) => Promise.reject(new Error(`${name} (${way.name})`, { cause })));
            }
          });
        }
  };

  await tryAll();
  await t.test('a restore whose node steps down during the upload is refused', async () => {
    const way = wayTo(active, `${RAFT}/snapshot`, 0);
    using client = await halfSent(way);
    await active.must('PUT', 'sys/step-down');
    active = await activeOf(sites.filter((site) => site !== active));
    const reply = await client.finish(secondHalf(way));
    assertRefused(reply, 502, /lost its place/);
    await assertUnharmed();
  });
  await tryAll();

  // A worker that has crashed is replaced, which only the log shows.
  for (const { node } of sites)
    assert.deepEqual(readFileSync(node.logFile, 'utf8').match(/.*(?:\[ERROR\]|Warning:).*/g), null);
});
