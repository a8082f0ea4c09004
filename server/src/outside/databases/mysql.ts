/**
 * Opens sessions with MySQL and MariaDB. A failure is `denied` (the login was refused), `unreached` (no session could be opened),
 * `refused` (the server rejected a statement) or `lost` (the connection failed, so the statement may have taken effect).
 */

import { once } from 'node:events';
import type { Socket } from 'node:net';
import { DatabaseFailure, type DatabaseTarget, type Rows } from '@holdfast/core/base/databases';
import { type ConnectionOptions, createConnection } from 'mysql2';
import type { Connection } from 'mysql2/promise';
import { startTls, type TlsOptions } from '../dial.ts';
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
import { type MysqlAddress, parseMysqlAddress } from './mysql-address.ts';

const ACCESS_DENIED = 1045;
const SYNTAX_ERROR = 1064;

/** Enables backslash escapes, which core and the library rely on when they quote values. */
const SESSION_SETUP = `SET SESSION sql_mode = REPLACE(@@sql_mode, 'NO_BACKSLASH_ESCAPES', ''), autocommit = 1`;

export async function connect(target: DatabaseTarget): Promise<Link> {
  const address = parseMysqlAddress(target.url);
  const ssl = await sslOf(target, address);
  const mayBePlain = address.tls === 'preferred' && !ssl?.rejectUnauthorized && !target.tls.isRequired;
  const candidates = address.places.flatMap((place) =>
    (mayBePlain ? [ssl, undefined] : [ssl]).map((ssl) => ({ ...place, ssl })),
  );
  return connectToFirst(target, candidates, address.connectMsMax, ({ host, port, ssl }, socket) =>
    logIn(socket, ssl && (() => startTls(socket, host, ssl)), address.variables, {
      ...loginOf(target, address.user, address.password),
      ...{ host, port, database: address.database, connectTimeout: address.connectMsMax },
    }),
  );
}

async function sslOf(target: DatabaseTarget, { tls }: MysqlAddress): Promise<TlsOptions | undefined> {
  const certificates = certificatesOf(target);
  const isAsked =
    Object.keys(certificates).length > 0 || target.tls.isRequired || target.tls.serverName !== '';
  if (!isAsked && (tls === '' || tls === 'false')) return undefined;
  const verifies = !target.tls.skipsVerify && tls !== 'skip-verify' && (isAsked || tls === 'true');
  return tlsOptions({ ...certificates, serverName: target.tls.serverName, skipVerify: !verifies });
}

/**
 * Creates a connection that uses our TLS handshake, `secure`. The library's own accepts neither a TLS context nor an intermediate
 * CA as trust anchor. If a later version no longer calls `startTLS`, its own handshake trusts no CA, and the TLS tests fail.
 */
function createSecured(socket: Socket, secure: () => Promise<Socket>, options: ConnectionOptions) {
  const connection = createConnection({ ...options, ssl: { ca: [], rejectUnauthorized: true } });
  const startTLS = (done: (error?: unknown) => void): void => {
    const readers = socket.listeners('data');
    socket.removeAllListeners('data');
    secure()
      .then((stream) => {
        for (const read of readers) stream.on('data', (bytes) => read(bytes));
        Object.assign(connection, { stream: stream.on('error', (error) => socket.destroy(error)) });
        done();
      })
      .catch(done);
  };
  return Object.assign(connection, { startTLS });
}

async function logIn(
  socket: Socket,
  secure: (() => Promise<Socket>) | undefined,
  variables: readonly string[],
  options: ConnectionOptions,
): Promise<Link> {
  const end = Promise.withResolvers<void>();
  const ended = () => end.resolve();
  socket.on('error', ended).on('close', ended);
  try {
    const settings = {
      ...options,
      ...{ stream: socket, multipleStatements: true, rowsAsArray: true, disableEval: true },
      // MySQL 8 needs it for a login without TLS, and Go's driver does the same.
      allowPublicKeyRetrieval: true,
      // No server may ask for the files of this machine.
      flags: ['-LOCAL_FILES'],
    };
    const opening = secure ? createSecured(socket, secure, settings) : createConnection(settings);
    await once(opening.on('error', ended), 'connect');
    const connection = opening.promise();
    const sql = [...variables.map((variable) => `SET ${variable}`), SESSION_SETUP].join(';');
    await connection.query({ sql, timeout: CONNECT_MS_MAX });
    return {
      query: (text, values) => query(connection, text, values),
      ended: end.promise,
      close() {
        connection.end().catch(ended);
        setTimeout(() => socket.destroy(), CLOSE_MS_MAX).unref();
      },
    };
  } catch (error) {
    socket.destroy();
    throw new DatabaseFailure(numberOf(error) === ACCESS_DENIED ? 'denied' : 'unreached', reasonOf(error));
  }
}

async function query(connection: Connection, text: string, values?: readonly string[]): Promise<Rows> {
  try {
    const [rows]: readonly unknown[] = await connection.query(text, values && [...values]);
    return Array.isArray(rows) ? rows : [];
  } catch (error) {
    throw new DatabaseFailure(numberOf(error) === undefined ? 'lost' : 'refused', reasonOf(error));
  }
}

/** The number of an error that the server sent. Those of the operating system are negative. */
function numberOf(error: unknown): number | undefined {
  const errno = error instanceof Error && 'errno' in error ? Number(error.errno) : 0;
  return errno > 0 ? errno : undefined;
}

function reasonOf(error: unknown): string {
  const number = numberOf(error);
  // The server quotes a fragment of the statement, perhaps with half a password in it.
  const text = number === SYNTAX_ERROR ? textOf(error).replace(/'([A-Z_ ]*\b)?.*/, "'$1...'") : textOf(error);
  return number === undefined ? text : `Error ${number}: ${text}`;
}
