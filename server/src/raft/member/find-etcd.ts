/** Finds the etcd program, and says how to install it where there is none. */
import { execFile } from 'node:child_process';
import { access, constants, readFile } from 'node:fs/promises';
import { delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Refusal } from '@holdfast/core/base/refusal';
import type { Environment } from '../../config/assemble.ts';
import { isSupported, OLDEST_ETCD } from './versions.ts';

export type EtcdProgram = { readonly path: string; readonly version: string };

/** The build defines it. */
declare const HOLDFAST_BUILD: unknown;

const VERSION_MS_MAX = 20_000;

/** By the IDs of os-release(5). */
const INSTALL_COMMANDS: Readonly<Record<string, string>> = {
  debian: 'apt-get install etcd-server',
  fedora: 'dnf install etcd',
  suse: 'zypper install etcd',
  alpine: 'apk add etcd',
  darwin: 'brew install etcd',
};

/** Looks in `HOLDFAST_ETCD`, then in `libexec` of the installation, then on the PATH. Rejects with a Refusal. */
export async function findEtcd(
  environment: Environment = process.env,
  waitMs: number = VERSION_MS_MAX,
): Promise<EtcdProgram> {
  const named = environment['HOLDFAST_ETCD']?.trim();
  const path = named ? resolve(named) : await firstProgram(searchPaths(environment));
  if (path === undefined) throw await missing('no etcd was found');
  const shown = named ? `HOLDFAST_ETCD (${path})` : path;
  // The option `timeout` discards the output of a program that has just exited, and reports success.
  const options = { env: etcdEnvironment(), signal: AbortSignal.timeout(waitMs) };
  const answer = await promisify(execFile)(path, ['--version'], options).catch(() => undefined);
  if (answer === undefined && options.signal.aborted)
    throw new Refusal(500, `${shown} did not report its version in time; try again`);
  if (answer === undefined) throw await missing(`${shown} cannot be run`);
  const version = /^etcd Version: (\d+\.\d+\.\d+)/m.exec(answer.stdout)?.[1];
  if (version === undefined) throw await missing(`${shown} is not etcd`);
  if (!isSupported(version)) throw await missing(`${shown} is etcd ${version}`);
  return { path, version };
}

/**
 * The environment for etcd, which inherits nothing: it reads `ETCD_*` variables as flags, and the others may hold the credentials
 * of a seal.
 */
export function etcdEnvironment(): Record<string, string> {
  // etcd 3.4 starts on ARM only when told so.
  return process.arch === 'arm64' ? { ETCD_UNSUPPORTED_ARCH: 'arm64' } : {};
}

export function installCommand(platform: string, osRelease: string): string | undefined {
  const ids = [...osRelease.matchAll(/^ID(?:_LIKE)?=["']?([^"'\n]*)/gm)].flatMap(([, list = '']) =>
    list.split(' '),
  );
  return [...ids, platform].map((id) => INSTALL_COMMANDS[id]).find((command) => command !== undefined);
}

function searchPaths(environment: Environment): readonly string[] {
  const root = typeof HOLDFAST_BUILD === 'undefined' ? '../../../../' : '../../';
  const folders = (environment['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  return [
    fileURLToPath(new URL(`${root}libexec/etcd`, import.meta.url)),
    ...folders.map((folder) => resolve(join(folder, 'etcd'))),
  ];
}

async function firstProgram(paths: readonly string[]): Promise<string | undefined> {
  for (const path of paths) {
    if (
      await access(path, constants.X_OK).then(
        () => true,
        () => false,
      )
    )
      return path;
  }
  return undefined;
}

async function missing(problem: string): Promise<Refusal> {
  const osRelease = await readFile('/etc/os-release', 'utf8').catch(() => '');
  const command = installCommand(process.platform, osRelease);
  const install = command === undefined ? 'Install etcd' : `Install it with "${command}"`;
  return new Refusal(
    500,
    `a Raft cluster needs etcd ${OLDEST_ETCD} or later, but ${problem}. ${install}, or set HOLDFAST_ETCD to its path`,
  );
}
