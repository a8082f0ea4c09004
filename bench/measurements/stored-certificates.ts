/** A mount with many certificates: single requests beside a mount with few, then the work that has to visit them all. */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { assert } from '@holdfast/core/base/assert';
import { toBase64 } from '@holdfast/core/base/bytes';
import { readCertificate } from '@holdfast/core/base/x509/certificate';
import { certificateId } from '@holdfast/core/base/x509/ocsp';
import { chosen, measurement, type Run } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { CERTIFICATE_REQUEST, serialOf } from '../rig/certificates.ts';
import type { Client } from '../rig/client.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { env } from '../rig/env.ts';
import type { Server } from '../rig/server.ts';
import { alternate, secondsOf } from '../rig/turns.ts';
import { cpuMs, memoryOf, untilIdle, watchCpu } from '../rig/usage.ts';
import { watch, watchable } from '../stalls/watch.ts';

const layout = 'certificates';
const FEW = 5000;
/** A turn is a number of requests, so that a busy machine makes it longer and never empty. */
const REQUESTS_PER_TURN = 300;
const SETTLE_MS_MAX = 120_000;
const TIDY_MS = 10_000;
/** A prime, so that a walk with this step meets each certificate once. */
const STRIDE = 104_729;

type Side = Awaited<ReturnType<typeof open>>;

const REQUESTS: readonly { readonly name: string; readonly send: (side: Side) => Promise<unknown> }[] = [
  { name: 'one read', send: ({ client, next }) => client.call('GET', `ec/cert/${next()}`) },
  { name: 'one issue', send: ({ client }) => client.call('POST', 'ec/issue/stored', CERTIFICATE_REQUEST) },
  {
    name: 'one revocation',
    send: ({ client, next }) => client.call('POST', 'ec/revoke', { serial_number: next() }),
  },
  { name: 'one OCSP answer', send: askResponder },
  {
    name: 'one page of 20',
    send: ({ client, next }) => client.call('LIST', `ec/certs?limit=20&after=${next().slice(0, -1)}`),
  },
  { name: 'one look at the metrics', send: ({ client }) => client.call('GET', 'sys/metrics') },
];

const SWEEPS: readonly {
  readonly name: string;
  readonly sweep: (client: Client, run: Run) => Promise<unknown>;
}[] = [
  { name: 'whole CRL is built', sweep: (client) => client.call('GET', 'ec/crl/rotate') },
  { name: 'whole CRL is read', sweep: (client) => client.call('GET', 'ec/crl/pem') },
  { name: `whole tidy, its first ${TIDY_MS / 1000} s`, sweep: tidy },
  { name: 'whole count for tidy-status', sweep: count },
  { name: 'whole count, asked again', sweep: count },
  { name: 'whole LIST', sweep: (client) => client.call('LIST', 'ec/certs') },
];

export const storedCertificates = measurement({
  about: 'requests, CRL, LIST, tidy and start with many stored certificates, beside a server with few',
  sizes: { certificates: 1_000_000, rounds: 3 },
  async prepare(run, { certificates }) {
    for (const size of [FEW, certificates]) await dataSet(run, size, layout);
  },
  async measure(run, { certificates, rounds }) {
    const cases = chosen(run, [...REQUESTS, ...SWEEPS]);
    const requests = cases.filter((one) => 'send' in one);
    const sweeps = cases.filter((one) => 'sweep' in one);
    if (requests.length > 0) await compare(run, certificates, rounds, requests);
    if (sweeps.length > 0) await watchSweeps(run, certificates, sweeps);
  },
});

async function watchSweeps(run: Run, certificates: number, sweeps: typeof SWEEPS): Promise<void> {
  const server = await serverWithSet(run, 'watched', certificates, { layout, ...watchable(run, 'watched') });
  await server.open();
  await server.audit();
  await using watched = await watch(run, server);
  for (const { name, sweep } of sweeps) {
    await watched.look();
    const spent = watchCpu(server.pid);
    run.report({ name, unit: 's', samples: [await secondsOf(() => sweep(server.client, run))] });
    run.report({ name: `${name}: CPU`, unit: 's', samples: [spent(1e6)] });
    const { cpuMax, collections } = (await watched.look()).loop;
    run.report({ name: `${name}: most CPU in one stall`, unit: 'ms', samples: [cpuMax], target: atMost(20) });
    if (collections.length > 0) run.say(`  with collections: ${collections.join(', ')}`);
  }
}

async function compare(
  run: Run,
  certificates: number,
  rounds: number,
  requests: typeof REQUESTS,
): Promise<void> {
  await using large = await serverWithSet(run, 'many', certificates, { layout });
  await using small = await serverWithSet(run, 'few', FEW, { layout });
  const [many, few] = [await open(large, certificates), await open(small, FEW)];
  const both = <Taken extends Record<string, number>>(turns: number, turn: (side: Side) => Promise<Taken>) =>
    alternate(run, turns, () => turn(many), { name: `with ${FEW}`, turn: () => turn(few) });
  const tell = await both(1, async ({ start }) => start);
  tell('readMs', 'start to first read: CPU', 'ms');
  tell('writeMs', 'start to first write: CPU', 'ms');
  tell('rssMb', 'RSS after the start', 'MB');
  for (const { name, send } of requests) {
    const turn = async (side: Side) => {
      const spent = watchCpu(side.pid);
      await side.client.many(REQUESTS_PER_TURN, () => send(side));
      await untilIdle(side.pid, SETTLE_MS_MAX);
      return { cpuUs: spent(REQUESTS_PER_TURN) };
    };
    // The first turn warms up.
    await both(1, turn);
    (await both(rounds, turn))('cpuUs', `${name}: CPU`, 'µs');
  }
}

async function open(server: Server, certificates: number) {
  await server.open();
  const { client, pid } = server;
  const issuer = readCertificate(await client.call('GET', 'ec/ca'));
  assert(issuer !== undefined, 'the mount has an issuer');
  const readMs = cpuMs(pid);
  await server.audit();
  const start = { readMs, writeMs: cpuMs(pid), rssMb: memoryOf(pid).rssMb };
  await untilIdle(pid, SETTLE_MS_MAX);
  let steps = randomInt(certificates);
  return {
    client,
    pid,
    issuer,
    start,
    next: () => serialOf((steps++ * STRIDE) % certificates, certificates),
  };
}

async function askResponder({ client, issuer, next }: Side): Promise<unknown> {
  const id = certificateId(env, { issuer, certificate: { ...issuer, serial: BigInt(`0x${next()}`) } });
  return client.call('POST', 'ec/ocsp', { req: toBase64(await env.libraries.encodeOcspRequest(id)) });
}

async function tidy(client: Client, run: Run): Promise<void> {
  await client.call('POST', 'ec/tidy', { tidy_cert_store: true, tidy_revoked_certs: true });
  await sleep(TIDY_MS);
  const { message, state } = (await client.json('GET', 'ec/tidy-status')).data;
  run.say(message ?? state);
  await client.call('POST', 'ec/tidy-cancel', {});
}

async function count(client: Client): Promise<void> {
  await client.call('POST', 'ec/config/auto-tidy', { maintain_stored_certificate_counts: true });
  await client.call('GET', 'ec/tidy-status');
}
