/** A listening socket, over TCP or a unix socket. Its connections are served by this thread, or by a request worker. */
import { hash } from 'node:crypto';
import { chmodSync, chownSync, lstatSync, unlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { messageOf } from '@holdfast/api/values';
import { hostPortText } from '../config/address.ts';
import type { ListenerConfig } from '../config/listener-stanza.ts';
import type { TlsConfig } from '../config/tls-settings.ts';
import { portOwner } from '../process/port-owner.ts';
import { createHttpServer, type HttpServerDeps, type HttpSettings, socketOptions } from './http-server.ts';
import { loadTls } from './tls.ts';

export type Listener = {
  /** The bound address, with the real port where the configuration says 0. */
  readonly address: string;
  readonly config: ListenerConfig;
  /** Returns the settings as of the last reload. */
  settings(): HttpSettings;
  /**
   * Applies the response headers and certificates of `config` (SIGHUP). Throws Error and changes nothing if the files are
   * invalid.
   */
  reload(config: ListenerConfig): void;
  /** Stops accepting; waits up to `graceMs` for requests in flight, then destroys the remaining connections. */
  close(graceMs: number): Promise<void>;
};

export async function openListener(
  config: ListenerConfig,
  deps: HttpServerDeps & {
    /** True when another thread has taken the connection. */
    readonly dispatch?: (socket: Socket) => boolean;
    /** Called when the listener has loaded changed certificate files by itself. */
    readonly renewed?: () => void;
  },
): Promise<Listener> {
  let settings = loadSettings(config, deps);
  const http = createHttpServer(settings, deps);
  const server = createServer({ ...socketOptions(config), noDelay: true }, (socket) => {
    if (!deps.dispatch?.(socket)) http.accept(socket);
  });
  await bind(server, config);
  const watch = () =>
    watchTlsFiles(settings, deps, () => {
      reload(settings.config);
      deps.renewed?.();
    });
  let stopWatching = watch();
  const reload = (next: ListenerConfig): void => {
    const loaded = loadSettings(next, deps);
    http.reload(loaded);
    settings = loaded;
    stopWatching();
    stopWatching = watch();
  };
  return {
    address: boundAddress(server, config),
    config,
    settings: () => settings,
    reload,
    close(graceMs) {
      stopWatching();
      server.close();
      return http.close(graceMs);
    },
  };
}

function loadSettings(config: ListenerConfig, { clock, log }: HttpServerDeps): HttpSettings {
  const loaded = config.tls && loadTls(config.tls, clock.now());
  for (const warning of loaded?.warnings ?? []) log.write('warn', warning);
  return { config, tls: loaded?.options, certificateEnd: loaded?.ends };
}

/** Binds the server. On failure, the `cause` of the Error is the system's error. */
export function bind(server: Server, config: Pick<ListenerConfig, 'address' | 'endpoint'>): Promise<void> {
  const { endpoint } = config;
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void =>
      reject(new Error(`listener ${config.address}: ${bindProblem(error, endpoint)}`, { cause: error }));
    server.once('error', fail);
    const bound = (): void => {
      server.off('error', fail);
      try {
        if (endpoint.type === 'unix') restrictSocket(endpoint);
        resolve();
      } catch (error) {
        server.close();
        fail(error instanceof Error ? error : new Error(String(error)));
      }
    };
    if (endpoint.type === 'unix') {
      removeStaleSocket(endpoint.path);
      server.listen(endpoint.path, bound);
    } else server.listen(endpoint.port, endpoint.host, bound);
  });
}

/** Describes why a server cannot listen, with what an operator needs to fix it. */
function bindProblem(error: Error & { code?: string }, endpoint: ListenerConfig['endpoint']): string {
  if (endpoint.type === 'unix') return error.message;
  const owner = error.code === 'EADDRINUSE' ? portOwner(endpoint.host, endpoint.port) : undefined;
  if (owner !== undefined) return `the port is in use by ${owner} (EADDRINUSE)`;
  if (error.code === 'EADDRNOTAVAIL') return 'this machine does not have the address (EADDRNOTAVAIL)';
  if (error.code === 'EACCES' && endpoint.port < 1024) {
    return 'ports below 1024 are for root and for processes with CAP_NET_BIND_SERVICE (EACCES)';
  }
  return error.message;
}

type UnixEndpoint = Extract<ListenerConfig['endpoint'], { type: 'unix' }>;

function restrictSocket(endpoint: UnixEndpoint): void {
  if (endpoint.mode !== undefined) chmodSync(endpoint.path, endpoint.mode);
  if (endpoint.uid !== undefined || endpoint.gid !== undefined) {
    const stats = lstatSync(endpoint.path);
    chownSync(endpoint.path, endpoint.uid ?? stats.uid, endpoint.gid ?? stats.gid);
  }
}

/** Removes a socket that an earlier run left behind. Any other file at that path stays, and binding fails. */
function removeStaleSocket(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket()) unlinkSync(path);
}

function boundAddress(server: Server, config: ListenerConfig): string {
  const bound: AddressInfo | string | null = server.address();
  if (bound === null || typeof bound === 'string') return config.address;
  return hostPortText({ host: bound.address, port: bound.port });
}

/**
 * Implements `tls_auto_reload`. It polls the contents of the TLS files, because Kubernetes replaces them through a symbolic link.
 * Calls `reload` when the files hold a valid certificate or client CA that differs from the one being served. Returns the function
 * that ends the watch.
 */
function watchTlsFiles(
  { config: { address, tls: config }, tls: served }: HttpSettings,
  { clock, log }: Pick<HttpServerDeps, 'clock' | 'log'>,
  reload: () => void,
): () => void {
  if (config?.reloadMs === undefined) return () => undefined;
  let isStopped = false;
  let examined: string | undefined;
  const check = async (): Promise<void> => {
    const digest = await digestOf(config);
    if (isStopped) return;
    timer.refresh();
    if (digest === examined) return;
    examined = digest;
    try {
      const { options } = loadTls(config, clock.now());
      if (options.cert === served?.cert && options.ca === served?.ca) return;
      reload();
      log.write('info', 'reloaded the changed TLS files', { listener: address });
    } catch (error) {
      // The certificate may have been replaced and its key not yet. The next change is tried again.
      log.write('warn', 'could not reload the changed TLS files; the listener keeps its certificate', {
        listener: address,
        error: messageOf(error),
      });
    }
  };
  const timer = setTimeout(() => void check(), config.reloadMs).unref();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}

async function digestOf({ certFile, keyFile, clientCaFile }: TlsConfig): Promise<string> {
  const files = [certFile, keyFile, clientCaFile].filter((file) => file !== undefined);
  const contents = await Promise.all(files.map((file) => readFile(file).catch(messageOf)));
  return contents.map((content) => hash('sha256', content)).join();
}
