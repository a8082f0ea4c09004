/** Sessions with MySQL and MariaDB. */
import { connect as dial, type Socket } from 'node:net';
import { DatabaseFailure, type DatabaseTarget, type Rows } from '@holdfast/core/base/databases';
import { type Connection, type ConnectionOptions, createConnection, type SslOptions } from 'mysql2/promise';
import { machineAuthorities } from '../authorities.ts';
import {
  CONNECT_MS_MAX,
  certificatesOf,
  FAREWELL_MS_MAX,
  firstReached,
  type Link,
  loginOf,
  textOf,
} from './driver.ts';
import { type MysqlAddress, parseMysqlAddress } from './mysql-address.ts';

const ACCESS_DENIED = 1045;
const SYNTAX_ERROR = 1064;

/** Core and the library escape with backslashes. */
const GREETING = `SET SESSION sql_mode = REPLACE(@@sql_mode, 'NO_BACKSLASH_ESCAPES', ''), autocommit = 1`;

export async function connect(target: DatabaseTarget): Promise<Link> {
  const address = parseMysqlAddress(target.url);
  const ssl = await sslOf(target, address);
  const mayBePlain = address.tls === 'preferred' && !ssl?.rejectUnauthorized && !target.tls.isRequired;
  const ways = address.places.flatMap((place) =>
    (mayBePlain ? [ssl, undefined] : [ssl]).map((ssl) => ({ ...place, ssl })),
  );
  return firstReached(target, ways, (way, reached) => {
    const host = target.tls.serverName || way.host;
    const socket = reached.startsWith('/')
      ? dial(reached)
      : dial({ host: reached, port: way.port, noDelay: true });
    // For an IP address the library names no host to TLS, which then checks the certificate against this member.
    return enter(Object.assign(socket, { _host: host }), address.variables, {
      ...loginOf(target, address.user, address.password),
      ...{ host, port: way.port, database: address.database, connectTimeout: address.connectMsMax },
      ...(way.ssl && { ssl: way.ssl }),
    });
  });
}

async function sslOf(target: DatabaseTarget, { tls }: MysqlAddress): Promise<SslOptions | undefined> {
  const certificates = certificatesOf(target);
  const isAsked =
    Object.keys(certificates).length > 0 || target.tls.isRequired || target.tls.serverName !== '';
  if (!isAsked && (tls === '' || tls === 'false')) return undefined;
  const verifies = !target.tls.skipsVerify && tls !== 'skip-verify' && (isAsked || tls === 'true');
  const ca = certificates.ca ?? (verifies ? [...(await machineAuthorities())] : []);
  return { ...certificates, ca, rejectUnauthorized: verifies, verifyIdentity: verifies };
}

async function enter(
  socket: Socket,
  variables: readonly string[],
  options: ConnectionOptions,
): Promise<Link> {
  const end = Promise.withResolvers<void>();
  const ended = () => end.resolve();
  socket.on('error', ended).on('close', ended);
  try {
    const connection = await createConnection({
      ...options,
      ...{ stream: socket, multipleStatements: true, rowsAsArray: true, disableEval: true },
      // MySQL 8 needs it for a login without TLS, and Go's driver does the same.
      allowPublicKeyRetrieval: true,
      // No server may ask for the files of this machine.
      flags: ['-LOCAL_FILES'],
    });
    connection.on('error', ended);
    const sql = [...variables.map((variable) => `SET ${variable}`), GREETING].join(';');
    await connection.query({ sql, timeout: CONNECT_MS_MAX });
    return {
      query: (text, values) => query(connection, text, values),
      ended: end.promise,
      close() {
        connection.end().catch(ended);
        setTimeout(() => socket.destroy(), FAREWELL_MS_MAX).unref();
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

/** Of an error that the server sent. Those of the operating system are negative. */
function numberOf(error: unknown): number | undefined {
  const errno = error instanceof Error && 'errno' in error ? Number(error.errno) : 0;
  return errno > 0 ? errno : undefined;
}

function reasonOf(error: unknown): string {
  const number = numberOf(error);
  // The server quotes a cut piece of the statement, perhaps with half a password in it.
  const text = number === SYNTAX_ERROR ? textOf(error).replace(/'([A-Z_ ]*\b)?.*/, "'$1...'") : textOf(error);
  return number === undefined ? text : `Error ${number}: ${text}`;
}
