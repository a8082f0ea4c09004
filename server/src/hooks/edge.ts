/** Implements `HookEdge`, through which core runs the configured hooks and checks the health of `public_addr`. */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { messageOf } from '@holdfast/api/values';
import type { Env } from '@holdfast/core/base/env';
import { HTTP_REPLY_BYTES_MAX } from '@holdfast/core/base/outside';
import { createScope } from '@holdfast/core/base/scope';
import type { Hook, HookEdge, PublicAddress } from '@holdfast/core/replication/operations/hooks/edge';
import { UNRESOLVED } from '../config/block-reader.ts';
import { ConfigError, positionText } from '../config/findings.ts';
import type { HookConfig } from '../config/hook-stanza.ts';
import type { ServerConfig } from '../config/server-config.ts';
import { lookUp, type Resolve } from '../outside/dial.ts';
import { exchange } from '../outside/exchange.ts';
import { runProgram } from './program.ts';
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
