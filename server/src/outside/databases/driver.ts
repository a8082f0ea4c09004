/**
 * Code shared by all database drivers: the login, connecting to a host, and the certificates. A target holds the connection
 * settings of a mount. It is confined (`isConfined`) if the mount may not use the server's own files and sockets, as in a child
 * namespace. A failure is `denied` if the database refused the password, and `unreached` if no session could be opened for
 * another reason.
 */
import type { Socket } from 'node:net';
import { certificatesPem } from '@holdfast/api/pem';
import { DatabaseFailure, type DatabaseTarget, failedAs, type Query } from '@holdfast/core/base/databases';
import { checkedAddresses } from '../addresses.ts';
import { dial } from '../dial.ts';
import { keyPair } from '../key-pair.ts';

/** An open session with a database. */
export type Link = {
  readonly query: Query;
  /** Resolves when the database or the network ends the link. */
  readonly ended: Promise<void>;
  /** Closes the session, and aborts a statement in progress. */
  readonly close: () => void;
};

export type Driver = { readonly connect: (target: DatabaseTarget) => Promise<Link> };

/** A database host. If `address` is given, the host name is not resolved. */
export type DatabaseEndpoint = { readonly host: string; readonly port: number; readonly address?: string };

export const CONNECT_MS_MAX = 10_000;
/** The socket is destroyed if the server has not closed the session after this long, ms. */
export const CLOSE_MS_MAX = 1000;

/**
 * The user and password for a login. Placeholders are filled in after the URL is parsed, so no password needs escaping. A URL
 * that names the root user gets the stored password too, because its own is wrong after a rotation.
 */
export function loginOf(
  target: DatabaseTarget,
  urlUser: string,
  urlPassword: string,
): { user: string; password: string } {
  const user = urlUser.replace(/\{\{(?:user)?name\}\}/, () => target.username);
  const isTemplate = user !== urlUser;
  if (isTemplate || target.overridesUrl || user === '' || user === target.username) {
    return {
      user: isTemplate ? user : target.username,
      password: target.password || urlPassword.replace('{{password}}', ''),
    };
  }
  return { user, password: urlPassword.replace('{{password}}', () => target.password) };
}

/** Connects to the first host that works, trying each of its addresses or its socket path. A refused password ends the attempts. */
export async function connectToFirst<P extends DatabaseEndpoint>(
  target: DatabaseTarget,
  endpoints: readonly P[],
  connectMsMax: number,
  logIn: (endpoint: P, socket: Socket) => Promise<Link>,
): Promise<Link> {
  if (target.isConfined && endpoints.some(({ host, address = host }) => address.startsWith('/')))
    throw notInNamespace('a Unix socket');
  const reasons = new Set<string>();
  for (const endpoint of endpoints) {
    const note = (error: unknown): undefined => {
      if (failedAs(error, 'denied')) throw error;
      reasons.add(`cannot connect to ${endpoint.host}:${endpoint.port}: ${textOf(error)}`);
    };
    try {
      for await (const socket of connectionsTo(endpoint, connectMsMax)) {
        const link = await logIn(endpoint, socket).catch((error: unknown) => {
          socket.destroy();
          return note(error);
        });
        if (link !== undefined) return link;
      }
    } catch (error) {
      note(error);
    }
  }
  throw new DatabaseFailure('unreached', [...reasons].join('; '));
}

/** The error for a mount in a child namespace that tries to use a local resource of the server, such as a Unix socket. */
export function notInNamespace(what: string): DatabaseFailure {
  return new DatabaseFailure('unreached', `a mount in a namespace cannot use ${what} of the server`);
}

/** The PEM texts that were given. Throws Error when they are unusable. */
export function certificatesOf({ tls }: DatabaseTarget): { ca?: string; cert?: string; key?: string } {
  if (tls.ca !== '' && certificatesPem(tls.ca) === '') throw new Error('the CA certificates must be in PEM');
  if ((tls.certificate === '') !== (tls.key === ''))
    throw new Error('a client certificate and its key must be set together');
  try {
    return { ...(tls.ca !== '' && { ca: tls.ca }), ...(tls.key !== '' && keyPair(tls.certificate, tls.key)) };
  } catch (error) {
    throw new Error(`the client certificate or its key is unusable: ${textOf(error)}`);
  }
}

/** The first line of an error's message. */
export function textOf(error: unknown): string {
  return (error instanceof Error ? error.message || error.name : String(error)).split('\n')[0] ?? '';
}

/** Yields connections to the addresses of a host, in the order in which they accept. One that accepts may still be a replica. */
async function* connectionsTo(
  { host, port, address = host }: DatabaseEndpoint,
  msMax: number,
): AsyncGenerator<Socket> {
  if (address.startsWith('/')) return yield await dial({ path: address }, { msMax });
  let left: readonly string[] | undefined;
  const resolve = async () => (left ??= await checkedAddresses(address));
  while (left?.length !== 0) {
    const socket = await dial({ host, port, resolve }, { msMax });
    const addresses = await resolve();
    // The socket may spell its address otherwise than the URL does.
    left = addresses.toSpliced(Math.max(0, addresses.indexOf(socket.remoteAddress ?? '')), 1);
    yield socket;
  }
}
