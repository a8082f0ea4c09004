/**
 * Opens sessions with PostgreSQL. The URL has the same meaning as in a storage stanza. Of several hosts, the primary is used. A
 * failure is `denied` (wrong password), `unreached` (no session could be opened), `refused` (the server rejected a statement) or
 * `lost` (the statement may have taken effect). A confined target is a mount that may not use the server's own files.
 */
import { DatabaseFailure, type DatabaseTarget, type Rows } from '@holdfast/core/base/databases';
import pg from 'pg';
import { type DatabaseAddress, parseDatabaseAddress, type TlsMode } from '../../config/database-address.ts';
import {
  clientOver,
  closeClient,
  dialledAddress,
  sslOptions,
  targetsFor,
} from '../../storage/postgresql/connection.ts';
import { logIn } from '../../storage/postgresql/login.ts';
import { withName } from '../dial.ts';
import { certificatesOf, connectToFirst, type Link, loginOf, notInNamespace, textOf } from './driver.ts';

/** Matches PostgreSQL's error code for a wrong password, or PgBouncer's message. */
const WRONG_PASSWORD = /SQLSTATE 28P01|(?:password|SASL) authentication failed/;

/** Enables standard string escapes, which core relies on when it quotes values, and asks whether the host is a replica. */
const SESSION_SETUP = 'SET standard_conforming_strings = on; SELECT pg_is_in_recovery()';

const SETUP_MS_MAX = 30_000;

export async function connect(target: DatabaseTarget): Promise<Link> {
  const address = parseDatabaseAddress(target.url, { PGUSER: '{{username}}' });
  if (target.isConfined && namesFiles(address.tls)) throw notInNamespace('TLS files');
  const { user, password } = loginOf(target, address.user, address.password ?? '');
  const certificates = certificatesOf(target);
  const tls = { ...address.tls, mode: modeFor(address.tls.mode, target.tls) };
  const candidates = address.hosts.flatMap((host) =>
    targetsFor({ ...host, address: dialledAddress(host) }, tls.mode),
  );
  const ssl = sslOptions(tls, { ...certificates, serverName: target.tls.serverName });
  // Unusable files fail only the attempts with TLS.
  await ssl.catch(() => undefined);
  // A URL without a database means the one that is named after the user, who may be a placeholder there.
  const database = address.database === address.user ? user : address.database;
  return connectToFirst(target, candidates, address.connectMsMax, async (candidate, socket) => {
    const config = { password: () => password, ssl: candidate.tls && withName(candidate.host, await ssl) };
    return openSession(address.auth, clientOver(socket, { ...address, user, database }, config));
  });
}

function namesFiles({ rootCertificate, certificate, key, revocationList }: DatabaseAddress['tls']): boolean {
  const ca = rootCertificate === 'system' ? undefined : rootCertificate;
  return [ca, certificate, key, revocationList].some((file) => file !== undefined);
}

/** The effective `sslmode`. An operator who names a CA or a server wants it verified, whatever the URL leaves open. */
function modeFor(mode: TlsMode, { isRequired, ca, serverName }: DatabaseTarget['tls']): TlsMode {
  if (mode === 'disable' && !isRequired) return mode;
  if (mode === 'verify-full' || serverName !== '') return 'verify-full';
  if (mode === 'verify-ca' || ca !== '') return 'verify-ca';
  return isRequired ? 'require' : mode;
}

async function openSession(auth: DatabaseAddress['auth'], client: pg.Client): Promise<Link> {
  const ended = new Promise<void>((resolve) => client.on('error', () => resolve()));
  let late: NodeJS.Timeout | undefined;
  try {
    await logIn(client, auth);
    // Only the setup needs this timeout. Later statements are bounded by their request, whose end closes the session.
    late = setTimeout(() => void closeClient(client), SETUP_MS_MAX);
    const [[isReplica] = []] = await query(client, SESSION_SETUP);
    if (isReplica) throw new Error('it is a read-only replica');
  } catch (error) {
    void closeClient(client);
    const reason = reasonOf(error);
    throw new DatabaseFailure(WRONG_PASSWORD.test(reason) ? 'denied' : 'unreached', reason);
  } finally {
    clearTimeout(late);
  }
  return {
    query: (text, values) => query(client, text, values),
    ended,
    close: () => void closeClient(client),
  };
}

async function query(client: pg.Client, text: string, values: readonly string[] = []): Promise<Rows> {
  try {
    const result = await client.query<unknown[]>({ text, values: [...values], rowMode: 'array' });
    // Several statements give a list of results, which the driver's types do not show.
    return [result].flat().at(-1)?.rows ?? [];
  } catch (error) {
    // After a connection error (class 08) or a shutdown (57P) the server ends the session, perhaps in the middle of a commit.
    const isRefused = error instanceof pg.DatabaseError && !/^(?:08|57P)/.test(error.code ?? '');
    throw new DatabaseFailure(isRefused ? 'refused' : 'lost', reasonOf(error));
  }
}

function reasonOf(error: unknown): string {
  if (!(error instanceof pg.DatabaseError)) return textOf(error);
  // Include the detail only when it lists the objects that prevent dropping a role. Other details may quote data.
  const detail = error.code === '2BP01' && error.detail ? `: ${error.detail.split('\n', 3).join(', ')}` : '';
  return `${error.severity}: ${textOf(error)}${detail} (SQLSTATE ${error.code})`;
}
