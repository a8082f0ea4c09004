/**
 * Storage folders with many secrets, certificates, entities or tokens, kept between runs. A set gets its name only when it is
 * complete.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  copyFileSync,
  existsSync,
  fsyncSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Log } from '@holdfast/core/base/env';
import { openEmbeddedStore } from '@holdfast/server/storage/embedded';
import type { Run } from '../measurement.ts';
import { issueModel, serialOf } from './certificates.ts';
import { PEOPLE_MOUNT } from './people.ts';
import { type Layout, SECRET_BODY, secretPath } from './secrets.ts';
import { type Keys, Server, type ServerOptions } from './server.ts';
import { untilIdle } from './usage.ts';

export type DataSet = {
  readonly keys: Keys;
  /** Keys and ciphertext of its secrets: what a copy has to move. */
  readonly bytes: number;
  /** The version that opened it last. */
  readonly commit: string;
};

/** A set of certificates has no secrets. One of entities or tokens has the first. */
type SetLayout = Layout | 'certificates' | 'entities' | 'tokens';

export type SetOptions = ServerOptions & { readonly layout?: SetLayout };

export type Filling = {
  /** A set of secrets has no WAL. A backlog has a WAL entry for each secret, as if written by requests. */
  readonly kind: 'set' | 'backlog';
  readonly layout: SetLayout;
  readonly count: number;
};

const DAY_MS = 86_400_000;
/** Shorter than the life of the nodes' TLS certificates, because `expiry` sets their clocks ahead by it. */
export const TOKEN_TTL_MS = 7 * DAY_MS;
const SETTLE_MS_MAX = 600_000;

/**
 * Returns a cached data set. Fills the set when it is missing. Each version opens it once, so that no turn pays for an upgrade or
 * a merge of files.
 */
export async function dataSet(run: Run, secrets: number, layout: SetLayout = 'folders'): Promise<DataSet> {
  const folder = folderOf(run, secrets, layout);
  if (
    layout === 'tokens' &&
    existsSync(folder) &&
    Date.now() - statSync(folder).mtimeMs > TOKEN_TTL_MS - DAY_MS
  )
    rmSync(folder, { recursive: true });
  if (!existsSync(folder)) await makeSet(run, secrets, layout);
  const set: DataSet = JSON.parse(readFileSync(join(folder, 'set.json'), 'utf8'));
  if (set.commit === run.commit) return set;
  run.say(`opening ${folder} with this version`);
  await convert(run, join(folder, 'data'));
  await using server = await Server.create({ ...run, profile: undefined }, 'set', {
    cores: run.cores.two,
    dataFolder: join(folder, 'data'),
  });
  server.keys = set.keys;
  await server.open();
  for (const n of [0, secrets - 1]) await server.client.call('GET', probeOf(n, secrets, layout));
  await untilIdle(server.pid, SETTLE_MS_MAX);
  await server.node.stop();
  return describe(folder, { ...set, commit: run.commit });
}

/** A server over its own copy of the set, not yet started. */
export async function serverWithSet(
  run: Run,
  name: string,
  secrets: number,
  { layout = 'folders', ...options }: SetOptions = {},
): Promise<Server> {
  const { keys } = await dataSet(run, secrets, layout);
  const server = await Server.create(run, name, options);
  copyStorage(join(folderOf(run, secrets, layout), 'data'), server.node.dataFolder);
  server.keys = keys;
  return server;
}

/** Makes `to` a copy of a stopped server's folder. LevelDB never changes a table file, so both share those. */
export function copyStorage(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  mkdirSync(to, { mode: 0o700 });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const copyFile = entry.name.endsWith('.ldb') ? linkSync : copyDurably;
    (entry.isDirectory() ? copyStorage : copyFile)(join(from, entry.name), join(to, entry.name));
  }
}

/** Otherwise the server's first sync of the file would pay for the copy. */
function copyDurably(from: string, to: string): void {
  copyFileSync(from, to);
  const file = openSync(to, 'r');
  fsyncSync(file);
  closeSync(file);
}

/** Converts a set of an earlier format in place. That may take longer than anybody waits for a server to start. */
async function convert(run: Run, dataFolder: string): Promise<void> {
  const log: Log = {
    write: (_level, message, fields = {}) => run.say([message, ...Object.values(fields)].join(', ')),
    named: () => log,
  };
  const umask = process.umask();
  await (await openEmbeddedStore(dataFolder, { type: 'raft', log })).close();
  // The store has tightened the umask, so PostgreSQL's user could not read the files that this process writes for it.
  process.umask(umask);
}

/** Writes new secrets into the storage of a stopped server, on two cores. Returns the size of a set in bytes. */
export async function fill(run: Run, { node, keys }: Server, filling: Filling): Promise<number> {
  run.say(`writing ${filling.count.toLocaleString('en-US')} ${contentOf(filling.layout)} offline`);
  const heap = [`--max-old-space-size=${Math.floor(totalmem() / 2 ** 21)}`, '--max-semi-space-size=64'];
  const program = [process.execPath, ...heap, join(import.meta.dirname, 'fill-main.ts')];
  const args = [node.dataFolder, keys.share, JSON.stringify(filling)];
  const child = spawn('taskset', ['-c', run.cores.two, ...program, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  run.cleanup.defer(() => void child.kill('SIGKILL'));
  const [bytes, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  if (code !== 0) throw new Error(`the filling ended with ${code ?? signal}`);
  return Number(bytes);
}

async function makeSet(run: Run, secrets: number, layout: SetLayout): Promise<void> {
  const folder = join(run.scratch, 'new-set');
  const options = { dataFolder: join(folder, 'data') };
  await using server = await Server.fresh({ ...run, profile: undefined }, 'set', options);
  if (layout === 'certificates') await issueModel(server);
  if (layout === 'entities') await server.client.call('POST', `sys/auth/${PEOPLE_MOUNT}`, { type: 'jwt' });
  if (layout === 'entities' || layout === 'tokens')
    await server.client.call('POST', secretPath(0), SECRET_BODY);
  await server.node.stop();
  const bytes = await fill(run, server, { kind: 'set', layout, count: secrets });
  describe(folder, { keys: server.keys, bytes, commit: '' });
  renameSync(folder, folderOf(run, secrets, layout));
}

function describe(folder: string, set: DataSet): DataSet {
  writeFileSync(join(folder, 'set.json'), JSON.stringify(set));
  return set;
}

function folderOf(run: Run, secrets: number, layout: SetLayout): string {
  return join(run.data, `${contentOf(layout)}-${secrets}${layout === 'flat' ? '-flat' : ''}`);
}

function contentOf(layout: SetLayout): string {
  return layout === 'folders' || layout === 'flat' ? 'secrets' : layout;
}

/** A path that can be read in the set. */
function probeOf(n: number, count: number, layout: SetLayout): string {
  if (layout === 'certificates') return `ec/cert/${serialOf(n, count)}`;
  return layout === 'entities' || layout === 'tokens' ? secretPath(0) : secretPath(n, layout);
}
