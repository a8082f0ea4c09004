/**
 * Compares the configuration on disk with the running one. `written` holds a digest of each setting as the files have it. A
 * changed setting needs a restart unless a reload is known to apply it.
 */
import { messageOf } from '@holdfast/api/values';
import type { ConfigChanges, ConfigFacts } from '@holdfast/core/replication/operations/deps';
import { folded } from '../config/block-reader.ts';
import { ConfigError, positionText } from '../config/findings.ts';
import type { ListenerConfig } from '../config/listener-stanza.ts';
import type { ServerConfig } from '../config/server-config.ts';
import { changedNames, isAmong, type SettingDigests } from '../config/setting-digests.ts';
import { readCredentials } from '../hooks/webhook.ts';
import type { Listener } from '../http/listener.ts';
import { loadTls } from '../http/tls.ts';

/** The settings that each step of a reload applies. */
export const RELOADED = {
  hooks: ['hook', 'public_addr'],
  switches: ['log_level', 'enable_unauthenticated_access'],
  seals: ['seal', 'hsm', 'kms', 'enable_multiseal'],
  registration: ['service_registration'],
} as const;

/** This setting changes on every node when a host is replaced, and a node that has joined does not use it. */
const ONLY_TO_JOIN = 'storage.raft.retry_join';

/** A listener reads these when it opens its socket, and its other settings at each request or handshake. */
const LISTENER_AT_START = [
  'cluster_address',
  'http_idle_timeout',
  'http_read_header_timeout',
  'http_write_timeout',
  'socket_group',
  'socket_mode',
  'socket_user',
  'tls_disable',
  'tls_disable_client_certs',
  'tls_require_and_verify_client_cert',
];

const TLS_FILES = { cert: 'certificate', ca: 'client CA' } as const;
const CAUSES_MAX = 3;
const CAUSE_CHARACTERS_MAX = 300;

type Running = { readonly config: ServerConfig; readonly listeners: readonly Listener[] };

/** Lists the settings of `next` that differ from the running ones, by whether they need a reload or a restart. It reads no file. */
export function configChanges({ config, listeners }: Running, next: ServerConfig): ConfigChanges {
  const changed = changedNames(config.written, next.written).filter((name) => name !== ONLY_TO_JOIN);
  const isReloaded = (name: string) => isAmong(name, Object.values(RELOADED).flat());
  const reload = changed.filter(isReloaded);
  const restart = changed.filter((name) => !isReloaded(name));
  for (const listener of listeners) {
    const wanted = reloadedStanzaOf(listener, next);
    if (wanted === undefined) {
      restart.push(`the listener ${listener.config.address}`);
      continue;
    }
    const since = (before: ListenerConfig, atStart: boolean) =>
      changedNames(writtenOf(before), writtenOf(wanted))
        .filter((name) => isAmong(name, LISTENER_AT_START) === atStart)
        .map((name) => `${name} of the listener ${wanted.address}`);
    restart.push(...since(listener.config, true));
    reload.push(...since(listener.settings().config, false));
  }
  for (const { address } of next.listeners)
    if (!listeners.some((listener) => listener.config.address === address))
      restart.push(`the listener ${address}`);
  return { reload, restart };
}

/** The stanza of `next` that a reload applies to `listener`. Undefined if its address is gone, or if TLS was switched on or off. */
export function reloadedStanzaOf({ config }: Listener, next: ServerConfig): ListenerConfig | undefined {
  const wanted = next.listeners.find(({ address }) => address === config.address);
  return (wanted?.tls === undefined) === (config.tls === undefined) ? wanted : undefined;
}

/** Compares the configuration on disk with the running one. `read` reads it as a start does. */
export function examineDisk(running: Running, read: () => ServerConfig, now: number): ConfigFacts['disk'] {
  try {
    const next = read();
    for (const hook of next.hooks ?? []) if (hook.type === 'http') at(hook, () => readCredentials(hook));
    const renewed = next.listeners.flatMap((wanted) => {
      if (wanted.tls === undefined) return [];
      const { options } = loadTls(wanted.tls, now);
      const loaded = running.listeners.find((one) => reloadedStanzaOf(one, next) === wanted)?.settings().tls;
      return (['cert', 'ca'] as const)
        .filter((part) => loaded?.[part] !== undefined && options[part] !== undefined)
        .filter((part) => loaded?.[part] !== options[part])
        .map((part) => `the ${TLS_FILES[part]} of the listener ${wanted.address}`);
    });
    const { reload, restart } = configChanges(running, next);
    return { kind: 'usable', reload: [...reload, ...renewed], restart };
  } catch (error) {
    return { kind: 'unusable', cause: causeOf([error]) };
  }
}

/**
 * Summarizes errors for a caller who may not read the files. It keeps positions and the names of settings, and drops the values
 * that the loader quotes.
 */
export function causeOf(errors: readonly unknown[]): string {
  const problems = errors.flatMap((error) =>
    error instanceof ConfigError ? error.problems : [messageOf(error)],
  );
  const shown = problems.slice(0, CAUSES_MAX).map((problem) =>
    problem
      .replace(/(?:\n|, not |, found ).*/s, '')
      .replace(/"[^"]*"?/g, (quoted) => (/^"[a-z_]+"$/.test(quoted) ? quoted : '"…"'))
      .slice(0, CAUSE_CHARACTERS_MAX),
  );
  const more = problems.length - shown.length;
  return [...shown, ...(more > 0 ? [`and ${more} more`] : [])].join('; ');
}

function writtenOf({ raw }: ListenerConfig): SettingDigests {
  const settings = Object.entries(raw).filter(([name]) => folded(name) !== 'address');
  return new Map(settings.map(([name, value]) => [name, JSON.stringify(value)]));
}

function at({ place }: Pick<ListenerConfig, 'place'>, check: () => unknown): void {
  try {
    check();
  } catch (error) {
    throw new ConfigError([`${positionText(place)}: ${messageOf(error)}`]);
  }
}
