/** What the drivers of all databases share: the login, the way to a host, and the certificates. */
import type { Socket } from 'node:net';
import { certificatesPem } from '@holdfast/api/pem';
import { DatabaseFailure, type DatabaseTarget, failedAs, type Query } from '@holdfast/core/base/databases';
import { checkedAddresses } from '../addresses.ts';
import { dial } from '../dial.ts';
import { keyPair } from '../key-pair.ts';

export type Link = {
  readonly query: Query;
  /** Resolves when the database or the network ends the link. */
  readonly ended: Promise<void>;
  /** Also ends a statement that is under way. */
  readonly close: () => void;
};

export type Driver = { readonly connect: (target: DatabaseTarget) => Promise<Link> };

/** With `address` the host is not looked up. */
export type Place = { readonly host: string; readonly port: number; readonly address?: string };

export const CONNECT_MS_MAX = 10_000;
/** After it a socket is destroyed whose server does not answer the farewell. */
export const FAREWELL_MS_MAX = 1000;

/**
 * Placeholders are filled after the URL was taken apart, so no password needs escaping. A URL that spells out the root user
 * gets the stored password too: its own is wrong after a rotation.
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

/** Tries each address of each place, or the path of its socket. A refused password ends the attempts. */
export async function firstReached<P extends Place>(
  target: DatabaseTarget,
  places: readonly P[],
  connectMsMax: number,
  enter: (place: P, socket: Socket) => Promise<Link>,
): Promise<Link> {
  if (target.isConfined && places.some(({ host, address = host }) => address.startsWith('/')))
    throw notInNamespace('a Unix socket');
  const reasons = new Set<string>();
  for (const place of places) {
    const note = (error: unknown): undefined => {
      if (failedAs(error, 'denied')) throw error;
      reasons.add(`cannot connect to ${place.host}:${place.port}: ${textOf(error)}`);
    };
    try {
      for await (const socket of connectionsTo(place, connectMsMax)) {
        const link = await enter(place, socket).catch((error: unknown) => {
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

export function textOf(error: unknown): string {
  return (error instanceof Error ? error.message || error.name : String(error)).split('\n')[0] ?? '';
}

/** Connections to the addresses of `place`, the first to accept first. One that accepts may still be a replica. */
async function* connectionsTo({ host, port, address = host }: Place, msMax: number): AsyncGenerator<Socket> {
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
