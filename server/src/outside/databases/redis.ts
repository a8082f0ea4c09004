/** Sessions with Redis and Valkey. */
import type { ConnectionOptions } from 'node:tls';
import { AMBIGUOUS_URL, isAmbiguousUrl } from '@holdfast/core/base/database-url';
import { DatabaseFailure, type DatabaseTarget, type Rows } from '@holdfast/core/base/databases';
import { Redis, type RedisOptions } from 'iovalkey';
import { hostOf } from '../addresses.ts';
import { trustingMachine } from '../authorities.ts';
import {
  CONNECT_MS_MAX,
  certificatesOf,
  FAREWELL_MS_MAX,
  firstReached,
  identityOf,
  type Link,
  loginOf,
  textOf,
} from './driver.ts';

/** The library neither reconnects nor repeats a command, and sends none of its own. */
const PLAIN_CLIENT: RedisOptions = {
  lazyConnect: true,
  retryStrategy: () => null,
  enableOfflineQueue: false,
  enableReadyCheck: false,
  connectTimeout: CONNECT_MS_MAX,
  commandTimeout: CONNECT_MS_MAX,
  disconnectTimeout: FAREWELL_MS_MAX,
};

export async function connect(target: DatabaseTarget): Promise<Link> {
  if (isAmbiguousUrl(target.url)) throw new Error(AMBIGUOUS_URL);
  const url = URL.parse(target.url);
  if (url === null || !/^(?:redis|valkey)s?:$/.test(url.protocol) || url.hostname === '') {
    throw new Error('give a valid host and port, or a connection_url such as redis://host:6379');
  }
  if (/ssl|tls/i.test([...url.searchParams.keys()].join()))
    throw new Error('connection_url takes no TLS parameters: use rediss://, or the fields tls and ca_cert');
  const { user, password } = loginOf(
    target,
    decodeURIComponent(url.username),
    decodeURIComponent(url.password),
  );
  const place = { host: hostOf(url), port: Number(url.port || 6379) };
  const isEncrypted = target.tls.isRequired || ['rediss:', 'valkeys:'].includes(url.protocol);
  const tls = isEncrypted && (await tlsOf(target, place.host));
  return firstReached(target, [place], ({ port }, host) =>
    enter({ host, port, ...(tls && { tls }) }, user || 'default', password),
  );
}

async function tlsOf(target: DatabaseTarget, host: string): Promise<ConnectionOptions> {
  const certificates = certificatesOf(target);
  const verifies = !target.tls.skipsVerify;
  return {
    ...certificates,
    ...identityOf(target.tls.serverName || host),
    ...(verifies && certificates.ca === undefined && { secureContext: await trustingMachine(certificates) }),
    rejectUnauthorized: verifies,
  };
}

async function enter(options: RedisOptions, user: string, password: string): Promise<Link> {
  const client = new Redis({ ...PLAIN_CLIENT, ...options });
  // A failed `connect` says only that the connection is closed.
  let cause: unknown;
  client.on('error', (error) => {
    cause = error;
  });
  try {
    await client.connect();
    await client.call('AUTH', user, password);
  } catch (error) {
    client.disconnect();
    const reason = textOf(cause ?? error);
    throw new DatabaseFailure(reason.startsWith('WRONGPASS') ? 'denied' : 'unreached', reason);
  }
  return {
    query: (command, values) => query(client, command, values),
    ended: new Promise((resolve) => client.once('close', () => resolve())),
    close: () => client.disconnect(),
  };
}

async function query(client: Redis, command: string, values: readonly string[] = []): Promise<Rows> {
  try {
    return [(await client.call(command, ...values)) ?? []].flat().map((entry) => [entry]);
  } catch (error) {
    throw new DatabaseFailure(
      error instanceof Error && error.name === 'ReplyError' ? 'refused' : 'lost',
      textOf(error),
    );
  }
}
