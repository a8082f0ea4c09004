/**
 * A peer's storage folder with the secrets of a data set. They go through its API, which is slow, so an interrupted run can be
 * resumed.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { healthOf, until } from '../../tools/cluster/node.ts';
import type { Run } from '../measurement.ts';
import { writeAtomically } from '../results/file.ts';
import { copyStorage } from './data-set.ts';
import { SECRET_BODY, secretPath } from './secrets.ts';
import { type Keys, type Peer, Server, type ServerOptions } from './server.ts';

/** The secrets before `written` are there, and perhaps some of the next step. */
type Progress = { readonly keys: Keys; readonly written: number };

const STEP_SECRETS = 5000;
/** Raft knows its node by this name. */
const NODE = 'peer';

/** Fills the peer's data set if necessary, and returns its folder. */
export async function peerSet(run: Run, peer: Peer, secrets: number): Promise<string> {
  const folder = join(run.data, `${peer.name.toLowerCase().replace(/\W+/g, '-')}-secrets-${secrets}`);
  const before = progressIn(folder);
  if (before?.written === secrets) return folder;
  const options = { peer, cores: run.cores.two, dataFolder: join(folder, 'data') };
  if (before === undefined) rmSync(folder, { recursive: true, force: true });
  await using server = await (before === undefined ? Server.fresh : Server.create)(run, NODE, options);
  if (before !== undefined) await open(server, before.keys);
  const { client, keys } = server;
  const write = (n: number) => client.call('POST', secretPath(n), SECRET_BODY);
  const writeOnce = (n: number) => client.call('GET', secretPath(n)).catch(() => write(n));
  const note = (written: number) =>
    writeAtomically(join(folder, 'progress.json'), JSON.stringify({ keys, written } satisfies Progress));
  for (let first = before?.written ?? 0; first < secrets; first += STEP_SECRETS) {
    note(first);
    run.say(`${peer.name}: ${first} of ${secrets} secrets are written`);
    const put = first === before?.written ? writeOnce : write;
    await client.many(Math.min(STEP_SECRETS, secrets - first), (n) => put(first + n));
  }
  await server.node.stop();
  note(secrets);
  return folder;
}

/** The peer, serving its own copy of the set. */
export async function peerWithSet(
  run: Run,
  peer: Peer,
  secrets: number,
  options: ServerOptions = {},
): Promise<Server> {
  const folder = await peerSet(run, peer, secrets);
  const server = await Server.create(run, NODE, { ...options, peer });
  copyStorage(join(folder, 'data'), server.node.dataFolder);
  if (peer.native) {
    // The set has an earlier cluster address, at which no node that joins could reach this one.
    const { host, clusterPort, dataFolder } = server.node;
    const self = { id: NODE, address: `${host}:${clusterPort}`, non_voter: false };
    writeFileSync(join(dataFolder, 'raft', 'peers.json'), JSON.stringify([self]));
  }
  await open(server, progressIn(folder)?.keys ?? server.keys);
  return server;
}

async function open(server: Server, keys: Keys): Promise<void> {
  server.keys = keys;
  await server.open();
  await until('the peer is active', async () => (await healthOf(server.node)) === 200);
}

function progressIn(folder: string): Progress | undefined {
  const file = join(folder, 'progress.json');
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}
