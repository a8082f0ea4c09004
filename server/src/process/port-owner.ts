/** Finds the process that listens on a port, for the error message of a server that cannot bind it. */
import { readdirSync, readlinkSync, statSync } from 'node:fs';
import { undefinedOnError } from '@holdfast/api/values';
import { readOrEmpty } from './memory-limit.ts';

export type Holder = { readonly id: string; readonly name: string; readonly files: readonly string[] };

/** State LISTEN in /proc/net/tcp. */
const LISTENS = '0A';

/** Describes the process as "vault (process 4711)". Undefined if the system does not reveal it, as for other users' processes. */
export function portOwner(host: string, port: number): string | undefined {
  const owner = listeningProcess(host, port);
  return owner && `${owner.name} (process ${owner.id})`;
}

/** Like `portOwner`, with the files that the process has open. */
export function listeningProcess(host: string, port: number): Holder | undefined {
  const sockets = new Set(
    ['tcp', 'tcp6'].flatMap((table) => socketsOn(host, port, readOrEmpty(`/proc/net/${table}`))),
  );
  return sockets.size === 0 ? undefined : holderOf(sockets);
}

/** A process that has one of these files open. */
export function holderOf(wanted: ReadonlySet<string>): Holder | undefined {
  for (const process of list('/proc').filter((name) => /^\d+$/.test(name))) {
    const folder = `/proc/${process}/fd`;
    const files = list(folder).map((file) => target(`${folder}/${file}`));
    if (files.some((file) => wanted.has(file) && isSameFile(process, file)))
      return { id: process, name: readOrEmpty(`/proc/${process}/comm`).trim(), files };
  }
  return undefined;
}

/** In another mount namespace, the same path may be another file. */
function isSameFile(process: string, file: string): boolean {
  if (!file.startsWith('/')) return true;
  try {
    const [own, other] = [statSync(file), statSync(`/proc/${process}/root${file}`)];
    return own.dev === other.dev && own.ino === other.ino;
  } catch {
    return false;
  }
}

/** The names in /proc of the sockets in a kernel table that listen on `port` and would conflict with `host`. */
function socketsOn(host: string, port: number, table: string): readonly string[] {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  return table
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local = '', , state]) => local.endsWith(suffix) && state === LISTENS)
    .filter(([, local = '']) => collides(host, local.slice(0, -suffix.length)))
    .map((fields) => `socket:[${fields[9] ?? ''}]`);
}

/** Whether `host` and an address of the kernel's table (hexadecimal, lowest byte first) may overlap. */
function collides(host: string, listed: string): boolean {
  const wanted = /^(\d+)\.(\d+)\.(\d+)\.(\d+)$/.exec(host)?.slice(1).reverse();
  if (wanted === undefined || host === '0.0.0.0' || /^0+$/.test(listed)) return true;
  return listed === wanted.map((byte) => Number(byte).toString(16).toUpperCase().padStart(2, '0')).join('');
}

function list(path: string): readonly string[] {
  return undefinedOnError(() => readdirSync(path)) ?? [];
}

function target(path: string): string {
  return undefinedOnError(() => readlinkSync(path)) ?? '';
}
