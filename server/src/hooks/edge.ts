/** Implements `HookEdge`, through which core runs the configured hooks and checks the health of `public_addr`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { HookEvent } from '@holdfast/api/hooks';
import { messageOf } from '@holdfast/api/values';
import type { Env, Signal } from '@holdfast/core/base/env';
import { HTTP_REPLY_BYTES_MAX } from '@holdfast/core/base/outside';
import { createScope, orAborted } from '@holdfast/core/base/scope';
import type {
  Hook,
  HookEdge,
  HookOutcome,
  PublicAddress,
} from '@holdfast/core/replication/operations/hooks/edge';
import { UNRESOLVED } from '../config/block-reader.ts';
import { ConfigError, positionText } from '../config/findings.ts';
import type { ExecHookConfig, HookConfig } from '../config/hook-stanza.ts';
import type { ServerConfig } from '../config/server-config.ts';
import { lookUp, type Resolve } from '../outside/dial.ts';
import { exchange } from '../outside/exchange.ts';
import { tryCloseAllOnExec } from '../process/close-on-exec.ts';
import { killGroup } from '../process/guard.ts';
import { OUTPUT_BYTES_MAX, outputText } from './output.ts';
import { postEvent, readCredentials } from './webhook.ts';

const HEALTH_MS_MAX = 2000;

type Occasion = 'start' | 'reload';
type HookSettings = Pick<ServerConfig, 'hooks' | 'publicAddr'>;

export type ReloadableHookEdge = HookEdge & {
  /** Throws ConfigError and changes nothing if a hook of `next` could not run. */
  reload(next: HookSettings): void;
};

/** Builds the hooks. Throws ConfigError for a secret or a TLS file that cannot be used. */
export function hookEdge(env: Env, settings: HookSettings): ReloadableHookEdge {
  const build = ({ hooks = [], publicAddr }: HookSettings, occasion: Occasion): HookEdge => {
    for (const config of hooks) checkUsable(env, config, occasion);
    return {
      hooks: hooks.map((config) => hookOf(env, config)),
      publicAddress: publicAddr === undefined ? undefined : publicAddressAt(publicAddr),
    };
  };
  const edge: ReloadableHookEdge = {
    ...build(settings, 'start'),
    reload: (next) => void Object.assign(edge, build(next, 'reload')),
  };
  return edge;
}

/**
 * The files that a hook depends on. A caller who could write to one through the API could change what the hook does. A script may
 * be an argument.
 */
export function filesOfHook(config: HookConfig): readonly (string | undefined)[] {
  if (config.type === 'exec') return [config.program, ...config.args.filter(isFile)];
  const { secret, tls } = config;
  return ['file' in secret ? secret.file : undefined, tls.caFile, tls.certFile, tls.keyFile];
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

function hasUnresolvedReference(config: HookConfig): boolean {
  return (
    config.type === 'http' &&
    [...Object.values(config.secret), ...Object.values(config.headers)].includes(UNRESOLVED)
  );
}

/** Checks that a hook can run. A reload is stricter than a start, because it would replace hooks that work. */
function checkUsable({ log }: Env, config: HookConfig, occasion: Occasion): void {
  try {
    if (occasion === 'reload' && hasUnresolvedReference(config))
      throw new Error('a secret reference cannot be resolved');
    if (config.type === 'http') readCredentials(config);
    else if (config.program.includes('/')) accessSync(config.program, constants.X_OK);
  } catch (error) {
    const problem = `${positionText(config.place)}: hook "${config.name}": ${messageOf(error)}`;
    if (config.type === 'http' || occasion === 'reload') throw new ConfigError([problem]);
    // Only warn at startup: the program belongs to another package, whose removal must not keep the server down.
    log.named('replication').write('warn', 'the program of a hook cannot be run', { problem });
  }
}

function hookOf({ clock, timers }: Env, config: HookConfig): Hook {
  const { name, type, events, timeoutMs } = config;
  const run: Hook['run'] = async (event, cancelled) => {
    const { signal, end } = createScope(cancelled);
    timers.sleep(timeoutMs, signal).then(end, () => undefined);
    const outcome = await (config.type === 'http'
      ? postEvent(config, event, clock.now(), signal)
      : runProgram(config, event, signal));
    const isLate = outcome.error !== null && signal.aborted && !cancelled.aborted;
    await end();
    return isLate ? { ...outcome, error: `timed out after ${timeoutMs / 1000} s` } : outcome;
  };
  return { name, type, events, run };
}

/**
 * Creates the health check of `public_addr`. TLS is not verified: the request carries no secret, and its result can at most delay
 * a hook.
 */
function publicAddressAt(address: string): PublicAddress {
  let lookup: Promise<readonly string[]> | undefined;
  // Do not use the usual resolver, which falls back to its last result. Only one lookup runs at a time, because one that hangs
  // holds a thread.
  const resolve: Resolve = (host) => {
    lookup ??= lookUp(host, 0).finally(() => {
      lookup = undefined;
    });
    return lookup;
  };
  const request = {
    method: 'GET',
    url: new URL(`${address}/v1/sys/health`),
    headers: { 'cache-control': 'no-cache', 'x-vault-request': 'true' },
    tls: { skipVerify: true },
    replyBytesMax: HTTP_REPLY_BYTES_MAX,
    msMax: HEALTH_MS_MAX,
    isConfigured: true,
    resolve,
  };
  return { url: address, readHealth: (signal) => exchange(request, signal) };
}

/** The variables that the program inherits. Any other may hold a credential of the seal or the storage. */
const INHERITED_VARIABLES = ['PATH', 'HOME', 'LANG', 'TZ', 'TMPDIR'];
/** How long to wait for remaining output after the program exits. A background process that it started may keep the pipes open. */
const DRAIN_MS_MAX = 200;

/**
 * One run of a hook's program: without a shell, in a process group of its own, and without the server's environment. Runs the
 * program with the event as JSON on its standard input and in HOLDFAST_EVENT_* variables. Kills it when `signal` is aborted. Never
 * rejects.
 */
function runProgram(config: ExecHookConfig, event: HookEvent, signal: Signal): Promise<HookOutcome> {
  return run(config, event, signal).catch((error: unknown) => ({
    error: 'the program could not be started',
    output: messageOf(error),
  }));
}

async function run(config: ExecHookConfig, event: HookEvent, signal: Signal): Promise<HookOutcome> {
  tryCloseAllOnExec();
  const child = spawn(config.program, config.args, { env: environmentOf(config, event), detached: true });
  await once(child, 'spawn');
  const closed = new Promise((resolve) => child.once('close', resolve));
  // The end of the output says why a program failed.
  let tail = Buffer.alloc(0);
  const keep = (chunk: Buffer) => {
    tail = Buffer.concat([tail, chunk]).subarray(-OUTPUT_BYTES_MAX);
  };
  const pipes = [child.stdin, child.stdout.on('data', keep), child.stderr.on('data', keep)];
  // A program need not read its input.
  for (const pipe of pipes) pipe.on('error', () => undefined);
  child.stdin.end(`${JSON.stringify(event)}\n`);
  await orAborted(once(child, 'exit'), signal).catch(() => killGroup(child.pid));
  await Promise.race([closed, pause(DRAIN_MS_MAX)]);
  for (const pipe of pipes) pipe.destroy();
  const { exitCode, signalCode } = child;
  const failure = exitCode === null ? `killed by ${signalCode ?? 'SIGKILL'}` : `exit status ${exitCode}`;
  return { error: exitCode === 0 ? null : failure, output: outputText(tail) };
}

function environmentOf({ env, passEnv }: ExecHookConfig, event: HookEvent): NodeJS.ProcessEnv {
  return Object.fromEntries([
    ...[...INHERITED_VARIABLES, ...passEnv].map((name) => [name, process.env[name]]),
    ...Object.entries(env),
    ...Object.entries(event).map(([field, value]) => [
      `HOLDFAST_EVENT_${field.toUpperCase()}`,
      String(value),
    ]),
  ]);
}
