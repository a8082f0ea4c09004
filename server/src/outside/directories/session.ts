/**
 * Connects to an LDAP server, and runs the operations of a session. A failure is `unreached` (the request was not sent), `denied`
 * (a bind was rejected), `refused` (any other error result) or `lost` (no valid response arrived).
 */

import type { ConnectionOwner } from '@holdfast/core/base/connection-owner';
import {
  type Change,
  DirectoryFailure,
  type DirectorySession,
  type DirectoryTarget,
  type Entry,
  RESULT,
  type Search,
  WHO_AM_I,
} from '@holdfast/core/base/directories';
import type { Signal } from '@holdfast/core/base/env';
import { BindRequest, ExtendedRequest, ProtocolOperation } from 'ldapts';
import { checkedAddresses, hostOf } from '../addresses.ts';
import { textOf } from '../databases/driver.ts';
import { dial, startTls } from '../dial.ts';
import { cachedTlsOptions } from '../keep-alive.ts';
import type { Trust } from '../trust.ts';
import { type LdapResponse, Link } from './link.ts';
import { changeRequest, searchRequest } from './messages.ts';

const START_TLS = '1.3.6.1.4.1.1466.20037';
const VERSIONS = { tls10: 'TLSv1', tls11: 'TLSv1.1', tls12: 'TLSv1.2', tls13: 'TLSv1.3' } as const;
const DIAGNOSTIC_LENGTH_MAX = 500;

/**
 * Result codes of a denied bind. Servers differ in what they return for a wrong password, an unknown name, and a locked or
 * disabled account.
 */
const DENIALS: readonly number[] = [
  RESULT.invalidCredentials,
  RESULT.inappropriateAuthentication,
  RESULT.noSuchObject,
  RESULT.invalidDnSyntax,
  RESULT.constraintViolation,
  RESULT.unwillingToPerform,
];

/**
 * Runs `work` in a session with the first URL of `target` that accepts a connection, and then closes the session. `keeper` is the
 * owner for which the TLS context is cached.
 */
export async function runSession<T>(
  target: DirectoryTarget,
  signal: Signal,
  work: (session: DirectorySession) => Promise<T>,
  keeper?: ConnectionOwner,
): Promise<T> {
  const reasons: string[] = [];
  for (const url of target.urls) {
    const link = await open(url, target, signal, keeper).catch((error: unknown) => {
      reasons.push(`error connecting to host "${url}": ${textOf(error)}`);
    });
    if (link === undefined) continue;
    const abort = () => link.abort('the request was cancelled');
    signal.addEventListener('abort', abort, { once: true });
    try {
      if (signal.aborted) abort();
      return await work(sessionOn(link, target.requestMs));
    } finally {
      signal.removeEventListener('abort', abort);
      link.close();
    }
  }
  throw new DirectoryFailure('unreached', reasons.join('; '));
}

async function open(
  address: string,
  target: DirectoryTarget,
  signal: Signal,
  keeper?: ConnectionOwner,
): Promise<Link> {
  const url = new URL(address);
  const host = hostOf(url);
  const isLdaps = url.protocol === 'ldaps:';
  const tls = isLdaps || target.startTls ? await cachedTlsOptions(trustOf(target.tls), keeper) : undefined;
  const port = Number(url.port || (isLdaps ? 636 : 389));
  const until = performance.now() + target.connectMs;
  const left = () => ({ signal, msMax: Math.max(1, until - performance.now()) });
  const link = new Link(await dial({ host, port, resolve: checkedAddresses }, left()));
  if (tls === undefined) return link;
  const abort = () => link.abort('it could not be opened');
  signal.addEventListener('abort', abort, { once: true });
  try {
    if (!isLdaps)
      succeeded(await link.send(new ExtendedRequest({ messageId: 0, oid: START_TLS }), left().msMax));
    await link.wrap((plain) => startTls(plain, host, tls, left()));
    return link;
  } catch (error) {
    abort();
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

function trustOf({
  ca,
  certificate,
  key,
  skipsVerify,
  minVersion,
  maxVersion,
}: DirectoryTarget['tls']): Trust {
  return {
    ca: ca || undefined,
    ...(key !== '' && { cert: certificate, key }),
    skipVerify: skipsVerify,
    minVersion: VERSIONS[minVersion],
    maxVersion: VERSIONS[maxVersion],
    // OpenSSL offers the versions before 1.2 only at this level.
    ...(minVersion < 'tls12' && { ciphers: 'DEFAULT@SECLEVEL=0' }),
  };
}

function sessionOn(link: Link, timeoutMs: number): DirectorySession {
  async function bind(dn: string, password: string): Promise<void> {
    const answer = await link.send(new BindRequest({ messageId: 0, dn, password }), timeoutMs);
    if (answer.operation !== ProtocolOperation.LDAP_RES_BIND)
      throw new DirectoryFailure('lost', 'the directory did not answer the bind');
    succeeded(answer, [password], DENIALS.includes(answer.code) ? 'denied' : 'refused');
  }

  async function search(asked: Search): Promise<readonly Entry[]> {
    const pages: (readonly Entry[])[] = [];
    // Fetch pages until the cookie is empty. If it never is, the connection's byte limit ends the search.
    for (let cookie: Buffer | undefined; cookie?.length !== 0;) {
      const answer = succeeded(await link.send(searchOrRefusal(asked, cookie), timeoutMs));
      pages.push(answer.entries);
      cookie = answer.cookie;
    }
    return pages.flat();
  }

  return {
    bind: (name, password) =>
      name === '' || password === ''
        ? Promise.reject(new DirectoryFailure('denied', 'a bind needs a name and a password'))
        : bind(name, password),
    bindAnonymously: () => bind('', ''),
    whoAmI: async () =>
      succeeded(await link.send(new ExtendedRequest({ messageId: 0, oid: WHO_AM_I }), timeoutMs)).value,
    search,
    change: async (change) =>
      void succeeded(await link.send(changeRequest(change), timeoutMs), passwordsIn(change)),
  };
}

function searchOrRefusal(search: Search, cookie: Buffer | undefined) {
  try {
    return searchRequest(search, cookie);
  } catch (error) {
    throw new DirectoryFailure('refused', `invalid search filter: ${textOf(error)}`);
  }
}

/** Throws for any result but success. A server may repeat one of the `secrets` in its diagnostic. */
function succeeded(
  answer: LdapResponse,
  secrets: readonly string[] = [],
  kind: 'denied' | 'refused' = 'refused',
): LdapResponse {
  const { code } = answer;
  if (code === 0) return answer;
  const diagnostic = secrets
    .filter((secret) => secret !== '')
    .reduce((text, secret) => text.replaceAll(secret, '[password]'), answer.diagnostic)
    .slice(0, DIAGNOSTIC_LENGTH_MAX)
    .replace(/\p{C}+/gu, ' ')
    .trim();
  const name = RESULT_NAMES[code];
  const text = `LDAP Result Code ${code}${name === undefined ? '' : ` "${name}"`}`;
  throw new DirectoryFailure(kind, diagnostic === '' ? text : `${text}: ${diagnostic}`, code);
}

function passwordsIn(change: Change): readonly string[] {
  if (change.kind === 'delete') return [];
  return (change.kind === 'add' ? change.attributes : change.modifications)
    .filter(({ name }) => /pass|pwd/i.test(name))
    .flatMap(({ values }) => values.map((value) => Buffer.from(value).toString()));
}

/** Names of the result codes that operators are likely to see. */
const RESULT_NAMES: Readonly<Record<number, string>> = {
  1: 'Operations Error',
  2: 'Protocol Error',
  4: 'Size Limit Exceeded',
  8: 'Strong Auth Required',
  10: 'Referral',
  13: 'Confidentiality Required',
  16: 'No Such Attribute',
  17: 'Undefined Attribute Type',
  19: 'Constraint Violation',
  20: 'Attribute Or Value Exists',
  21: 'Invalid Attribute Syntax',
  32: 'No Such Object',
  34: 'Invalid DN Syntax',
  48: 'Inappropriate Authentication',
  49: 'Invalid Credentials',
  50: 'Insufficient Access Rights',
  51: 'Busy',
  52: 'Unavailable',
  53: 'Unwilling To Perform',
  64: 'Naming Violation',
  65: 'Object Class Violation',
  66: 'Not Allowed On Non Leaf',
  68: 'Entry Already Exists',
};
