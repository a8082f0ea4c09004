/** Checks of `operator diagnose`: whether the listeners could be opened once the running server has stopped. */
import { randomBytes } from 'node:crypto';
import { lstat, realpath } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { basename, join } from 'node:path';
import { codeOf, messageOf } from '@holdfast/api/values';
import { CLUSTER_PORT, distinctSockets, hostPortText, parseHostPort } from '../config/address.ts';
import type { Endpoint } from '../config/listener-stanza.ts';
import type { ServerConfig } from '../config/server-config.ts';
import type { StorageConfig } from '../config/storage-stanza.ts';
import { bind } from '../http/listener.ts';
import { holderOf, listeningProcess } from '../process/port-owner.ts';
import { DATABASE_FOLDER } from '../storage/embedded.ts';
import { checkListenerTls } from './certificates.ts';
import type { Check } from './check.ts';

/** The process names of a running server. */
const SERVER_NAMES: readonly string[] = ['holdfast', 'vault'];

export async function checkListeners(parent: Check, config: ServerConfig): Promise<void> {
  await parent.child('Check Listener TLS', (check) => checkListenerTls(check, config));
  await parent.child('Create Listeners', async (check) => {
    // Keep all listeners open together, as at startup, because two names may resolve to one address.
    using open = new DisposableStack();
    const newServer = () =>
      open.adopt(
        createServer((socket) => socket.destroy()),
        (server) => void server.close(),
      );
    for (const { endpoint } of config.listeners) {
      if (endpoint.type === 'unix') await checkSocket(check, newServer(), endpoint);
      else await checkPort(check, newServer(), endpoint, config.storage);
    }
    const clusterPorts = config.disableClustering
      ? []
      : config.listeners.flatMap(({ clusterAddress }) => parseHostPort(clusterAddress, CLUSTER_PORT) ?? []);
    for (const port of distinctSockets(clusterPorts))
      await checkPort(check, newServer(), port, config.storage);
    open.dispose();
    await checkLock(check, config);
  });
}

/**
 * Warns if a process that listens on none of the configured addresses has locked the storage. It is only a warning, because that
 * process may be this node, running with its old addresses.
 */
async function checkLock(check: Check, { storage, listeners }: ServerConfig): Promise<void> {
  const ports = listeners.flatMap(({ endpoint }) => (endpoint.type === 'tcp' ? [endpoint] : []));
  if (storage.kind !== 'embedded' || ports.length === 0) return;
  const lock = await realpath(join(storage.path, DATABASE_FOLDER, 'LOCK')).catch(() => undefined);
  const holder = lock && holderOf(new Set([lock]));
  if (holder && !ports.some(({ host, port }) => listeningProcess(host, port)?.id === holder.id))
    check.warn(
      `process ${holder.id} has locked ${storage.path}, and has none of these addresses: a start fails while it runs`,
    );
}

/**
 * Checks that a Unix socket can be created. It binds a random name of the same length, because binding the real path would take
 * the socket from the running server.
 */
async function checkSocket(
  check: Check,
  server: Server,
  endpoint: Extract<Endpoint, { type: 'unix' }>,
): Promise<void> {
  const { path } = endpoint;
  const at = (name: string) => lstat(name).catch(() => undefined);
  if ((await at(path))?.isSocket() === false) return check.fail(`${path} exists, and is not a socket`);
  const name = basename(path);
  const other = path.slice(0, -name.length) + randomBytes(name.length).toString('hex').slice(name.length);
  if ((await at(other)) !== undefined) return check.note(`it is unknown whether ${path} can be created`);
  await bind(server, { address: path, endpoint: { ...endpoint, path: other } }).catch((error: unknown) =>
    check.fail(messageOf(error).replaceAll(other, path)),
  );
}

async function checkPort(
  check: Check,
  server: Server,
  { host, port }: { readonly host: string; readonly port: number },
  storage: StorageConfig,
): Promise<void> {
  const address = hostPortText({ host, port });
  const error = await bind(server, { address, endpoint: { type: 'tcp', host, port } }).catch(
    (failure: Error) => failure,
  );
  if (error === undefined) return check.note(`${address} is free`);
  const [problem, code] = [error.message, codeOf(error.cause)];
  // A service manager may give the server a capability that this shell lacks.
  if (code === 'EACCES') return check.warn(problem);
  if (code !== 'EADDRINUSE') return check.fail(problem);
  const owner = listeningProcess(host, port);
  if (owner === undefined)
    return check.warn(`${address} is in use by an unknown process, which may be the running server`);
  if (owner.id === String(process.pid))
    return check.fail(`${address} is the address of another listener too (EADDRINUSE)`);
  if (!SERVER_NAMES.includes(owner.name)) return check.fail(problem);
  check.note(`${address} is in use by the running server (process ${owner.id})`);
  if (storage.kind !== 'embedded') return;
  const folder = await realpath(storage.path).catch(() => storage.path);
  if (!owner.files.some((file) => file.startsWith(`${folder}/`)))
    check.warn(
      `process ${owner.id} does not use ${storage.path}: it is another node, or the storage path has changed`,
    );
}
