/**
 * Opens sessions with Redis and Valkey. A failure is `denied` (wrong password), `unreached` (no session could be opened),
 * `refused` (the server rejected a command) or `lost` (the command may have taken effect).
 */

import type { Socket } from 'node:net';
import { AMBIGUOUS_URL, isAmbiguousUrl } from '@holdfast/core/base/database-url';
import { DatabaseFailure, type DatabaseTarget, type Rows } from '@holdfast/core/base/databases';
import { AbstractConnector, Redis, type RedisOptions } from 'iovalkey';
import { hostOf } from '../addresses.ts';
import { startTls } from '../dial.ts';
import { tlsOptions } from '../trust.ts';
import {
  CLOSE_MS_MAX,
  CONNECT_MS_MAX,
  certificatesOf,
  connectToFirst,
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
  commandTimeout: CONNECT_MS_MAX,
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
  const { serverName, skipsVerify: skipVerify } = target.tls;
  const tls = isEncrypted && (await tlsOptions({ ...certificatesOf(target), serverName, skipVerify }));
  return connectToFirst(target, [place], CONNECT_MS_MAX, async ({ host }, plain) => {
    const socket = tls ? await startTls(plain, host, tls, { msMax: CONNECT_MS_MAX }) : plain;
    return logIn(socket, user || 'default', password);
  });
}

/** Gives the library a connection that is open. */
function connectorOf(socket: Socket) {
  return class extends AbstractConnector {
    constructor() {
      super(CLOSE_MS_MAX);
      this.stream = socket;
    }

    async connect(): Promise<Socket> {
      return socket;
    }
  };
}

async function logIn(socket: Socket, user: string, password: string): Promise<Link> {
  const client = new Redis({ ...PLAIN_CLIENT, Connector: connectorOf(socket) });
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
