/** `holdfast server`: reads the arguments and files, runs the server, and stops it on a signal. */

import { messageOf } from '@holdfast/api/values';
import { CALLS_DRAIN_MS_MAX, SHUTDOWN_MS_MAX } from '@holdfast/core/base/limits';
import { Mutex } from '@holdfast/core/base/mutex';
import {
  ArgumentError,
  type DevArguments,
  helpPage,
  parseArguments,
  type ServerArguments,
} from './arguments.ts';
import { configurationBanner, STARTED_LINE } from './banner.ts';
import { type Environment, withGivenNames, withHoldfastVariables } from './config/assemble.ts';
import { ConfigError } from './config/findings.ts';
import { loadConfig } from './config/load.ts';
import { sealFacts } from './config/seal-stanza.ts';
import type { ServerConfig } from './config/server-config.ts';
import { multiplierOf } from './config/storage-stanza.ts';
import { nodeCrypto } from './crypto/node-crypto.ts';
import { type DevCertificates, generateDevCertificates } from './dev/dev-certificates.ts';
import { devSettings, devText, storeDevToken, writeDevCluster } from './dev/dev-mode.ts';
import { registerDevPlugins, startDev } from './dev/dev-start.ts';
import { edges } from './edges.ts';
import { exitDespiteFailedDisk } from './process/exit.ts';
import { disableReports, restrictFileMode, startWarnings } from './process/hardening.ts';
import { homeFolder } from './process/home-folder.ts';
import { streamSink } from './process/log.ts';
import { watchMemoryPressure } from './process/memory-pressure.ts';
import { nodeStatus } from './process/node-status.ts';
import { collectPeriodically } from './process/periodic-collection.ts';
import { writePidFile } from './process/pid-file.ts';
import { showProcessAs } from './process/process-name.ts';
import { openSupervisor, type Supervisor } from './process/supervisor.ts';
import { systemClock } from './process/system-env.ts';
import { type Release, release } from './release.ts';
import { type RunningServer, startServer } from './start-server.ts';

/** The process exits this long after shutdown has finished, even if something still keeps it alive, ms. */
const EXIT_MS_MAX = 1000;
/** The timeout for closing the storage after the last request, times `performance_multiplier`, ms. */
const CLOSE_MS_MAX = 15_000;
/**
 * The timeout for the whole shutdown after a storage failure, ms. Until it ends, the node's heartbeats hold off an election or a
 * failover.
 */
const FAILED_STOP_MS_MAX = 2000;

/**
 * Runs a server until SIGINT or SIGTERM, and returns the exit code: 0 after a clean shutdown, and 1 if it could not start, its
 * storage failed, or a second signal interrupted the shutdown.
 */
export async function runServer(args: readonly string[]): Promise<number> {
  const environment = withHoldfastVariables(process.env);
  showProcessAs(programName(environment), ['server', ...args]);
  outliveReaders();
  exitDespiteFailedDisk();
  try {
    const parsed = parseArguments(args, environment);
    if (parsed.help) {
      process.stdout.write(helpPage(programName(environment)));
      return 0;
    }
    const code = await serve(parsed, environment);
    setTimeout(() => process.exit(code), EXIT_MS_MAX).unref();
    return code;
  } catch (error) {
    process.stderr.write(withGivenNames(startFailure(error), environment));
    setTimeout(() => process.exit(1), EXIT_MS_MAX).unref();
    return 1;
  }
}

/** Keeps the server running when the reader of its output goes away. An ordinary command would exit. */
function outliveReaders(): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.removeAllListeners('error');
    stream.on('error', () => undefined);
  }
}

function programName(environment: Environment): string {
  return environment['HOLDFAST_ARGV0'] === 'vault' ? 'vault' : 'holdfast';
}

function startFailure(error: unknown): string {
  if (error instanceof ConfigError) {
    const count = error.problems.length;
    const what = count === 1 ? 'The configuration has an error' : `The configuration has ${count} errors`;
    return `${what}:\n\n${error.problems.map((problem) => `  ${problem}`).join('\n')}\n`;
  }
  if (error instanceof ArgumentError) return `${error.message}\n`;
  return `Error starting the server: ${messageOf(error)}\n`;
}

async function serve(args: ServerArguments, environment: Environment): Promise<number> {
  restrictFileMode();
  disableReports();
  watchMemoryPressure();
  collectPeriodically();
  const certificates = await devCertificates(args.dev);
  const read = (occasion: 'start' | 'reload') => readConfig(args, certificates, environment, occasion);
  const config = read('start');
  const hasFiles = args.configPaths.length > 0;
  const facts = { ...release(environment), ...(config.apiLevel && { apiLevel: config.apiLevel }) };
  const ending = waitForEnd();
  const supervisor = await openSupervisor(environment, process.pid);
  const server = await startServer({
    config,
    onDisk: hasFiles
      ? { read: () => read('start'), systemd: Boolean(environment['NOTIFY_SOCKET']) }
      : undefined,
    release: facts,
    edges,
    logSink: streamSink(),
    storageFailed: (reason) => ending.storageFailed(reason),
  });
  ending.started();
  const { log } = server.env;
  supervisor.setLog(log);
  const out = args.combineLogs ? process.stderr : process.stdout;
  // Node prints an uncaught exception and exits. The log file should have it too.
  process.on('uncaughtExceptionMonitor', (error) => {
    log.write('error', 'internal error; the server is stopping', { error: error.stack ?? error.message });
  });
  let removePidFile: (() => void) | undefined;
  let code = 1;
  let stopMsMax = CALLS_DRAIN_MS_MAX + SHUTDOWN_MS_MAX + CLOSE_MS_MAX * multiplierOf(config.storage);
  try {
    if (config.pidFile !== undefined) removePidFile = writePidFile(config.pidFile, process.pid);
    out.write(`${configurationBanner(bannerFacts(server, facts))}\n`);
    if (args.dev !== undefined) out.write(`${await enterDev(server, args.dev, certificates, environment)}\n`);
    out.write(STARTED_LINE);
    server.openLog();
    for (const warning of startWarnings(environment, process.execArgv)) log.write('warn', warning);
    for (const warning of config.warnings) log.write('warn', warning);
    if (config.note !== undefined) log.write('info', config.note);
    for (const flag of args.ignored) log.write('warn', `flag -${flag} has no effect`);
    ending.onReload(() => reload(server, supervisor, () => (hasFiles ? read('reload') : undefined), out));
    const { vault } = server;
    supervisor.ready(
      () =>
        nodeStatus(vault.core.nodeState(), vault.core.replication.drMode()) +
        (server.hasReloadFailed() ? '; the last reload failed' : ''),
    );
    const reason = await ending.ended;
    if (reason.kind === 'signal') {
      out.write('==> Holdfast shutdown triggered\n');
      code = 0;
    } else {
      log.write('error', 'the storage failed; the server is stopping and must be restarted', {
        reason: reason.text,
      });
      stopMsMax = FAILED_STOP_MS_MAX;
    }
  } finally {
    supervisor.stopping();
    server.openLog();
    // A shutdown step that hangs must not keep the process from exiting.
    setTimeout(() => {
      removePidFile?.();
      process.exit(1);
    }, stopMsMax).unref();
    await server.stop().catch((error: unknown) => {
      code = 1;
      log.write('error', 'could not stop cleanly', { error: String(error) });
    });
    removePidFile?.();
  }
  return code;
}

async function devCertificates(dev: DevArguments | undefined): Promise<DevCertificates | undefined> {
  if (dev?.tls !== true) return undefined;
  return generateDevCertificates(dev.tlsCertDir, dev.tlsNames, {
    crypto: nodeCrypto(),
    clock: systemClock(),
  });
}

/** Loads the configuration. Flags override the environment, which overrides files. */
function readConfig(
  args: ServerArguments,
  certificates: DevCertificates | undefined,
  environment: Environment,
  occasion: 'start' | 'reload',
): ServerConfig {
  const flags: Environment = {
    ...environment,
    ...(args.logLevel !== undefined && { VAULT_LOG_LEVEL: args.logLevel }),
    ...(args.logFormat !== undefined && { VAULT_LOG_FORMAT: args.logFormat }),
    ...(args.logFile !== undefined && { VAULT_LOG_FILE: args.logFile }),
  };
  const dev = args.dev && devSettings(args.dev, certificates);
  if (dev === undefined && args.configPaths.length === 0) {
    throw new ArgumentError('Must specify at least one config path using -config');
  }
  const config = loadConfig(args.configPaths, flags, occasion, dev);
  return { ...config, log: { ...config.log, ...args.logRotation } };
}

function bannerFacts(server: RunningServer, facts: Release): ReadonlyMap<string, string> {
  const config = server.config();
  const banner = new Map<string, string>();
  if (config.apiAddr !== '') banner.set('api address', config.apiAddr);
  if (config.clusterAddr !== '' && !config.disableClustering)
    banner.set('cluster address', config.clusterAddr);
  banner.set('node version', process.version);
  for (const [index, listener] of server.listeners.entries()) {
    const { endpoint, clusterAddress, tls, requestBytesMax, requestMsMax, chroot } = listener.config;
    const confined = chroot === undefined ? '' : `chroot_namespace: "${chroot}", `;
    const seconds = (requestMsMax ?? config.defaultMaxRequestMs) / 1000;
    banner.set(
      `listener ${index + 1}`,
      `${endpoint.type} (addr: "${listener.address}", ${confined}cluster address: "${clusterAddress}", max_request_duration: "${seconds}s", max_request_size: "${requestBytesMax}", tls: "${tls === undefined ? 'disabled' : 'enabled'}")`,
    );
  }
  banner.set('log level', config.log.level);
  banner.set('mlock', 'supported: false, enabled: false');
  banner.set('recovery mode', 'false');
  for (const [label, value] of sealFacts(config.seals)) banner.set(label, value);
  const { storage } = config;
  const available = storage.type === 'raft' || storage.type.endsWith('_ha');
  banner.set('storage', available ? `${storage.type} (HA available)` : storage.type);
  banner.set(
    'version',
    `Holdfast v${facts.version} (Vault API level ${facts.apiLevel}), built ${facts.buildDate}${facts.tagged ? '' : ', development build'}`,
  );
  if (facts.commit !== '') banner.set('version sha', facts.commit);
  return banner;
}

async function enterDev(
  server: RunningServer,
  dev: DevArguments,
  certificates: DevCertificates | undefined,
  environment: Environment,
): Promise<string> {
  const { vault, env } = server;
  const fresh = { handler: vault, seal: vault.core.seal, entropy: env.entropy };
  const secrets = await startDev(fresh, {
    rootTokenId: dev.rootTokenId,
    kv: dev.noKv ? 'none' : dev.kvV1 ? '1' : '2',
  });
  if (dev.plugins?.registers)
    await registerDevPlugins(fresh, secrets.rootToken, dev.plugins.directory, env.log);
  if (!dev.noStoreToken) {
    try {
      storeDevToken(homeFolder(environment), secrets.rootToken);
    } catch (error) {
      const reason = messageOf(error);
      env.log.write('warn', 'the root token is not in ~/.vault-token; log in with it', { reason });
    }
  }
  const { apiAddr: apiAddress } = server.config();
  const caFile = certificates?.caFile;
  if (dev.clusterJson !== undefined) {
    writeDevCluster(dev.clusterJson, { apiAddress, caFile, rootToken: secrets.rootToken });
  }
  return devText(secrets, apiAddress, caFile);
}

async function reload(
  server: RunningServer,
  supervisor: Supervisor,
  read: () => ServerConfig | undefined,
  out: NodeJS.WriteStream,
): Promise<void> {
  supervisor.reloading();
  out.write('==> Holdfast reload triggered\n');
  await server.reload(read);
  supervisor.reloaded();
}

type End = { readonly kind: 'signal' } | { readonly kind: 'storage'; readonly text: string };

/** Turns signals into promises. A stop signal during startup exits immediately, and so does a second one. */
function waitForEnd(): {
  readonly ended: Promise<End>;
  started(): void;
  storageFailed(reason: string): void;
  onReload(reloadHandler: () => Promise<void>): void;
} {
  const { promise: ended, resolve: end } = Promise.withResolvers<End>();
  let asked = false;
  let started = false;
  const stop = (): void => {
    // Startup may take minutes and can be interrupted anywhere, as by a crash: nothing has been acknowledged yet.
    if (!started) process.exit(0);
    if (asked) process.exit(1);
    asked = true;
    end({ kind: 'signal' });
  };
  process.on('SIGINT', stop);
  process.on('SIGTERM', stop);
  // Ignore SIGUSR2. Vault prints stacks on it, and by default it would end the process.
  process.on('SIGUSR2', () => undefined);
  const reloads = new Mutex();
  let reloadHandler: (() => Promise<void>) | undefined;
  process.on('SIGHUP', () => {
    void reloads.run(async () => reloadHandler?.());
  });
  return {
    ended,
    started: () => {
      started = true;
    },
    storageFailed: (text) => end({ kind: 'storage', text }),
    onReload: (next) => {
      reloadHandler = next;
    },
  };
}
