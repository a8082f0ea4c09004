/** Starts a plugin of either kind and connects to it. The process, its connection and its callbacks end together. */
import { messageOf } from '@holdfast/api/values';
import type { Signal } from '@holdfast/core/base/env';
import {
  PluginFailure,
  type PluginLaunch,
  type PluginProcess,
  WRONG_PROTOCOL,
} from '@holdfast/core/base/plugins';
import { Fault } from '@holdfast/core/base/refusal';
import { createScope, orAborted, type Scope, withDeadline } from '@holdfast/core/base/scope';
import { type Child, startChild } from './child.ts';
import { Connection } from './connection.ts';
import { isHandshake, type PluginKind, protocolVariables, readHandshake } from './handshake.ts';
import { createIdentity, type MutualTls, mutualTls } from './identity.ts';
import type { HostDeps } from './on-demand.ts';
import { Output } from './output.ts';
import { wrapIdentity } from './unwrap.ts';
import { HEALTH, MULTIPLEXING, SERVING, STDERR, STDIO } from './wire/process.ts';

/** Less than a request may take, so that its client learns the reason. */
const START_MS_MAX = 20_000;

export type Started = {
  readonly running: PluginProcess;
  readonly connection: Connection;
  readonly folder: string;
  readonly tls: MutualTls;
  readonly alive: Signal;
};

/** The plugin predates AutoMTLS, and tried to unwrap its key. */
class NoAutoMtls extends Fault {}

/**
 * Starts the plugin and completes its handshake. A plugin that predates AutoMTLS is started again with `wrapsKey`, which hands it
 * its TLS key through a wrapping token. Throws PluginFailure.
 */
export async function startPlugin(
  deps: HostDeps,
  kind: PluginKind,
  launch: PluginLaunch,
  until: Signal,
  wrapsKey = false,
): Promise<Started> {
  const log = deps.env.log.named(`plugin.${launch.name.replace(/[^\w.-]/g, '_')}`);
  const output = new Output(log, deps.env.clock);
  const life = createScope(until);
  const late = `it was not ready after ${START_MS_MAX / 1000} s`;
  try {
    return await withDeadline(deps.env.timers, START_MS_MAX, late, () =>
      orAborted(attempt(deps, kind, launch, { life, output, wrapsKey }), until),
    );
  } catch (failure) {
    await life.end();
    if (until.aborted) throw until.reason;
    if (failure instanceof NoAutoMtls && !wrapsKey) {
      log.write('info', 'the plugin predates AutoMTLS, and is restarted with a wrapped key');
      return await startPlugin(deps, kind, launch, until, true);
    }
    // The output may hold secrets of the registered environment, so clients do not get it.
    if (output.tail !== '' && !isOfOtherKind(output))
      log.write('warn', 'last output of the plugin', { output: output.tail.trim() });
    throw new PluginFailure('unreached', messageOf(failure));
  }
}

async function attempt(
  deps: HostDeps,
  kind: PluginKind,
  launch: PluginLaunch,
  { life, output, wrapsKey }: { life: Scope; output: Output; wrapsKey: boolean },
): Promise<Started> {
  const identity = createIdentity();
  const own = identity.certificate.toString();
  const wrapped = wrapsKey ? await wrapIdentity(identity) : undefined;
  try {
    const variables = protocolVariables(kind, deps.apiLevel, own, wrapped?.token);
    const child = await startChild(deps, launch, variables, life.signal);
    life.run(
      () => child.exited.then(() => void life.end()),
      () => undefined,
    );
    const line = await handshakeOf(child, output, kind);
    const { socket, certificate = wrapped && own } = readHandshake(line, kind, [child.folder, child.tmpdir]);
    if (certificate === undefined) throw new Fault('it does not use TLS; rebuild it with a current SDK');
    const tls = mutualTls(identity, certificate);
    const connection = new Connection(socket, tls, life.signal);
    const running = await greet(connection, child, output, life);
    return { running, connection, folder: child.folder, tls, alive: life.signal };
  } finally {
    wrapped?.close();
  }
}

function handshakeOf(child: Child, output: Output, kind: PluginKind): Promise<string> {
  return new Promise((resolve, reject) => {
    output.follow(child.stderr);
    output.follow(child.stdout, (line) => {
      if (!isHandshake(line)) return false;
      resolve(line);
      return true;
    });
    void child.exited.then((how) => {
      const early = `it exited before its handshake (${how}); see the server's log`;
      if (output.tail.includes('plugin tls init')) reject(new NoAutoMtls(early));
      else reject(new Fault(isOfOtherKind(output) ? WRONG_PROTOCOL[kind] : early));
    });
  });
}

/** Whether the output is what go-plugin prints when its cookie is missing. */
function isOfOtherKind({ tail }: Output): boolean {
  return tail.includes('This binary is a plugin');
}

async function greet(
  connection: Connection,
  child: Child,
  output: Output,
  life: Scope,
): Promise<PluginProcess> {
  const call = connection.caller();
  const { supported } = await call(MULTIPLEXING, {}, createScope().signal);
  // After the handshake the SDK redirects its output here, and blocks unless it is read.
  const [stdout, stderr] = [output.writer(), output.writer()];
  const stdio = connection.stream(STDIO, life.end, ({ channel, data }) =>
    (channel === STDERR ? stderr : stdout)(data),
  );
  stdio.send({});
  stdio.finish();
  return {
    multiplexes: supported,
    exited: child.exited.then((how) => `the plugin has exited (${how})`),
    kill: life.end,
    async ping(signal) {
      const { status } = await call(HEALTH, { service: 'plugin' }, signal);
      if (status !== SERVING) throw new PluginFailure('refused', 'the plugin reports that it is not serving');
    },
  };
}
