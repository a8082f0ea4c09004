/** What the drivers of all databases share: the login, the way to a host, and the certificates. */
import type { LookupAddress } from 'node:dns';
import { isIP } from 'node:net';
import { type ConnectionOptions, checkServerIdentity, createSecureContext } from 'node:tls';
import { DatabaseFailure, type DatabaseTarget, failedAs, type Query } from '@holdfast/core/base/databases';
import { pem, pemBlocks } from '@holdfast/core/x509/pem';
import { checkedLookup } from '../addresses.ts';
import { trusting } from '../authorities.ts';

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
  enter: (place: P, address: string) => Promise<Link>,
): Promise<Link> {
  if (target.isConfined && places.some(({ host, address = host }) => address.startsWith('/')))
    throw notInNamespace('a Unix socket');
  const reasons = new Set<string>();
  for (const place of places) {
    const note = (error: unknown): undefined => {
      if (failedAs(error, 'denied')) throw error;
      reasons.add(`cannot connect to ${place.host}:${place.port}: ${textOf(error)}`);
    };
    for (const address of (await addressesOf(place.address ?? place.host).catch(note)) ?? []) {
      const link = await enter(place, address).catch(note);
      if (link !== undefined) return link;
    }
  }
  throw new DatabaseFailure('unreached', [...reasons].join('; '));
}

export function notInNamespace(what: string): DatabaseFailure {
  return new DatabaseFailure('unreached', `a mount in a namespace cannot use ${what} of the server`);
}

/** The PEM texts that were given. Throws Error when they are unusable. */
export function certificatesOf({ tls }: DatabaseTarget): { ca?: string; cert?: string; key?: string } {
  if (tls.ca !== '' && tidyPem(tls.ca) === '') throw new Error('the CA certificates must be in PEM');
  if ((tls.certificate === '') !== (tls.key === ''))
    throw new Error('a client certificate and its key must be set together');
  const own = tls.key === '' ? undefined : { cert: tidyPem(tls.certificate), key: tidyPem(tls.key) };
  try {
    if (own?.cert === '' || own?.key === '') throw new Error('it is not PEM');
    if (own !== undefined) createSecureContext(own);
  } catch (error) {
    throw new Error(`the client certificate or its key is unusable: ${textOf(error)}`);
  }
  return { ...(tls.ca !== '' && trusting(tidyPem(tls.ca))), ...own };
}

/** The client dials an address, and the certificate has the name. */
export function identityOf(host: string): ConnectionOptions {
  return {
    ...(isIP(host) === 0 && { servername: host }),
    checkServerIdentity: (_dialled, certificate) => checkServerIdentity(host, certificate),
  };
}

export function textOf(error: unknown): string {
  return (error instanceof Error ? error.message || error.name : String(error)).split('\n')[0] ?? '';
}

/** Pasted PEM may be indented, or have lost its line ends. */
export function tidyPem(text: string): string {
  return pemBlocks(text)
    .map(({ label, base64 }) => pem(label, base64))
    .join('');
}

async function addressesOf(host: string): Promise<readonly string[]> {
  if (host.startsWith('/')) return [host];
  return new Promise((resolve, reject) =>
    // With `all` the resolver gives a list.
    checkedLookup(host, { all: true }, (error, found) =>
      error ? reject(error) : resolve((found as LookupAddress[]).map(({ address }) => address)),
    ),
  );
}
