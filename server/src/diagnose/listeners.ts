/** Whether the listeners could be opened once the running server has stopped. */
import { once } from 'node:events';
import { access, constants, lstat, realpath } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname } from 'node:path';
import { CLUSTER_PORT, distinctSockets, hostPortText, parseHostPort } from '../config/address.ts';
import type { ServerConfig } from '../config/server-config.ts';
import type { StorageConfig } from '../config/storage-stanza.ts';
import { bindProblem } from '../http/listener.ts';
import { listeningProcess } from '../process/port-owner.ts';
import { checkListenerTls } from './certificates.ts';
import type { Check } from './check.ts';

/** The names under which a server shows itself. */
const SERVER_NAMES: readonly string[] = ['holdfast', 'vault'];

export async function checkListeners(parent: Check, config: ServerConfig): Promise<void> {
  await parent.child('Check Listener TLS', (check) => checkListenerTls(check, config));
  await parent.child('Create Listeners', async (check) => {
    for (const { endpoint } of config.listeners) {
      if (endpoint.type === 'unix') await checkSocketPath(check, endpoint.path);
      else await checkPort(check, endpoint, config.storage);
    }
    if (config.disableClustering) return;
    const binds = config.listeners.flatMap(
      ({ clusterAddress }) => parseHostPort(clusterAddress, CLUSTER_PORT) ?? [],
    );
    for (const bind of distinctSockets(binds)) await checkPort(check, bind, config.storage);
  });
}

/** Listening there would take the socket from the running server. */
async function checkSocketPath(check: Check, path: string): Promise<void> {
  await access(dirname(path), constants.W_OK);
  const found = await lstat(path).catch(() => undefined);
  if (found?.isSocket() === false) check.fail(`${path} exists, and is not a socket`);
}

async function checkPort(
  check: Check,
  { host, port }: { readonly host: string; readonly port: number },
  storage: StorageConfig,
): Promise<void> {
  const address = hostPortText({ host, port });
  const server = createServer((socket) => socket.destroy()).listen(port, host);
  const error = await once(server, 'listening').then(
    () => void server.close(),
    (failure: Error & { code?: string }) => failure,
  );
  if (error === undefined) return check.note(`${address} is free`);
  const problem = `${address}: ${bindProblem(error, { type: 'tcp', host, port })}`;
  // A service manager may give the server a capability that this shell lacks.
  if (error.code === 'EACCES') return check.warn(problem);
  if (error.code !== 'EADDRINUSE') return check.fail(problem);
  const owner = listeningProcess(host, port);
  if (owner === undefined)
    return check.warn(`${address} is in use by an unknown process, which may be the running server`);
  if (!SERVER_NAMES.includes(owner.name)) return check.fail(problem);
  check.note(`${address} is in use by the running server (process ${owner.id})`);
  if (storage.kind !== 'embedded') return;
  const folder = await realpath(storage.path).catch(() => storage.path);
  if (!owner.files.some((file) => file.startsWith(`${folder}/`)))
    check.warn(
      `process ${owner.id} does not use ${storage.path}: it is another node, or the storage path has changed`,
    );
}
