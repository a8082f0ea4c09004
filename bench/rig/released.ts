/** Releases built from this clone's history, and storage folders that the first one wrote. The data folder keeps both between runs. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { must, unpackCommit } from '../../tools/need.ts';
import type { Run } from '../measurement.ts';
import { copyStorage } from './data-set.ts';
import { SECRET_BODY, secretPath } from './secrets.ts';
import { Server, type ServerOptions } from './server.ts';

const FIRST_RELEASE = 'bfbb7e1';
const SAID_EVERY = 20_000;

/** The folder of a set that the first release wrote. No later version opens it in place. */
export async function releasedSet(run: Run, secrets: number): Promise<string> {
  const folder = join(run.data, `released-secrets-${secrets}`);
  if (existsSync(folder)) return folder;
  const draft = join(run.scratch, 'new-released-set');
  const options = {
    root: builtRelease(run, FIRST_RELEASE),
    dataFolder: join(draft, 'data'),
    cores: run.cores.two,
  };
  await using server = await grownServer({ ...run, profile: undefined }, 'release', secrets, options);
  writeFileSync(join(draft, 'keys.json'), JSON.stringify(server.keys));
  renameSync(draft, folder);
  return folder;
}

/** A server of this version over its own copy of that set, not yet started. */
export async function serverWithReleasedSet(run: Run, name: string, secrets: number): Promise<Server> {
  const folder = await releasedSet(run, secrets);
  const server = await Server.create(run, name);
  copyStorage(join(folder, 'data'), server.node.dataFolder);
  server.keys = JSON.parse(readFileSync(join(folder, 'keys.json'), 'utf8'));
  return server;
}

/** A stopped server whose secrets came through its API. Its folder has a log, and the tables that such writes leave. */
export async function grownServer(
  run: Run,
  name: string,
  secrets: number,
  options?: ServerOptions,
): Promise<Server> {
  const server = await Server.fresh(run, name, options);
  await server.client.many(secrets, (n) => {
    if (n % SAID_EVERY === 0) run.say(`${name}: ${n} of ${secrets} secrets are written`);
    return server.client.call('POST', secretPath(n), SECRET_BODY);
  });
  await server.node.stop();
  return server;
}

/** Builds that commit with its own packages, and returns its folder. */
export function builtRelease(run: Run, commit: string): string {
  const root = join(run.data, `release-${commit}`);
  if (existsSync(root)) return root;
  run.say(`installing the release ${commit}`);
  const draft = join(run.scratch, 'new-release');
  mkdirSync(draft);
  unpackCommit(commit, draft);
  must('npm', ['ci', '--prefix', draft, '--no-audit', '--no-fund']);
  renameSync(draft, root);
  return root;
}
