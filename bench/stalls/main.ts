/**
 * How long one request holds up all others, for requests of every kind that is large:
 *
 *   npm run stalls -- [--keys N] [--entities N] [--only TEXT] [--profile FOLDER]
 *
 * The server has one core, and an audit device. While a case runs, another client asks for its health, and its main thread
 * notes how long it did not look for new work; "own" leaves out the time that other programs had the processor. `--profile` keeps a CPU profile of the server there.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { ClusterNode } from '../../tools/cluster/node.ts';
import { ROOT } from '../../tools/layers.ts';
import { type Client, clientOf } from '../rig/client.ts';
import { casesOf, fill } from './cases.ts';
import type { LoopFigures } from './inside.ts';

const { values } = parseArgs({
  options: {
    keys: { type: 'string', default: '40000' },
    entities: { type: 'string', default: '10000' },
    only: { type: 'string', default: '' },
    profile: { type: 'string' },
  },
});

const folder = mkdtempSync(join(tmpdir(), 'holdfast-stalls-'));
const socket = join(folder, 'figures');

function launch() {
  const profile = values.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${values.profile}`];
  const inside = join(import.meta.dirname, 'inside.ts');
  const node = [process.execPath, ...profile, '--disable-warning=ExperimentalWarning', '--import', inside];
  return {
    prefix: [...(process.platform === 'linux' ? ['taskset', '-c', '0'] : []), ...node],
    program: join(ROOT, 'bin', 'holdfast.cjs'),
    env: { HOLDFAST_BENCH_SOCKET: socket },
  };
}

/** An unsealed server with the mounts that the cases use. */
async function started(node: ClusterNode): Promise<Client> {
  await node.start();
  const { json: keys } = await node.call('POST', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
  await node.call('POST', 'sys/unseal', { key: keys.keys[0] });
  const client = clientOf(node.address, node.tls.caFile, keys.root_token);
  const file = { type: 'file', options: { file_path: join(folder, 'audit.log') } };
  await client.call('POST', 'sys/audit/file', file);
  await client.call('POST', 'sys/mounts/plain', { type: 'kv' });
  await client.call('POST', 'sys/mounts/transit', { type: 'transit' });
  await client.call('POST', 'transit/keys/aes', {});
  return client;
}

async function loopFigures(): Promise<LoopFigures> {
  return JSON.parse(await text(connect(socket)));
}

function pingTimes(pinger: Worker): Promise<readonly number[]> {
  return new Promise((resolve) => {
    pinger.once('message', resolve);
    pinger.postMessage('times');
  });
}

function row(name: string, ...cells: readonly (string | number)[]): void {
  const shown = cells.map((cell) => (typeof cell === 'number' ? cell.toFixed(1) : cell).padStart(9));
  console.log(`${name.padEnd(42)}${shown.join('')}`);
}

const node = await ClusterNode.create({ name: 'stalls', folder, ui: false, launch: launch() });
try {
  const client = await started(node);
  const sizes = { keys: Number(values.keys), entities: Number(values.entities) };
  await fill(client, sizes);
  const pinger = new Worker(new URL('pinger.ts', import.meta.url), {
    workerData: { address: node.address, caFile: node.tls.caFile },
  });
  console.log('all in ms');
  row('', 'took', 'ping p50', 'p99', 'max', 'loop p99', 'max', 'own p99', 'max');
  for (const { name, prepare, run } of casesOf(sizes)) {
    if (!name.includes(values.only)) continue;
    await prepare?.(client);
    await pingTimes(pinger);
    await loopFigures();
    const begun = performance.now();
    const failure = await run(client).then(
      () => '',
      (error: Error) => error.message,
    );
    const took = performance.now() - begun;
    const times = [...(await pingTimes(pinger))].sort((a, b) => a - b);
    const { p99, max, ownP99, ownMax } = await loopFigures();
    const at = (share: number): number => times[Math.floor(times.length * share)] ?? 0;
    row(name, took, at(0.5), at(0.99), times.at(-1) ?? 0, p99, max, ownP99, ownMax);
    if (failure !== '') console.log(`  failed: ${failure}`);
  }
  await pinger.terminate();
} finally {
  await node.stop();
  rmSync(folder, { recursive: true });
}
process.exit();
