/**
 * Validates ACME challenges at the hosts that clients claim. Untrusted clients name these hosts, so it connects only to ports 80
 * and 443, bypasses every proxy, and reveals nothing of a page in its errors.
 */
import { Resolver } from 'node:dns/promises';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { addressBytes, inRanges } from '@holdfast/core/base/cidr';
import type { Signal } from '@holdfast/core/base/env';
import type { AcmeValidation, ClaimedHost } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { checkAddress } from './addresses.ts';
import { dialTls, type Resolve, systemAddresses } from './dial.ts';
import { userAgent } from './exchange.ts';
import { openRequest } from './request.ts';
import { tlsOptions } from './trust.ts';

const VALIDATION_MS_MAX = 10_000;
const DNS_MS_MAX = 2000;
const REDIRECTS_MAX = 10;
/** A key authorization has 87 bytes. */
const PAGE_BYTES_MAX = 512;
/** As in Vault 2.0: an untrusted client must not point the server at services of its own host. */
const LOOPBACK = ['127.0.0.0/8', '::1'];
const PROTOCOL = 'acme-tls/1';
/** The host has no trusted certificate yet, which is why it requests one. */
const UNVERIFIED = { skipVerify: true };

/** Fetches the evidence for each challenge type: `page` for http-01, `records` for dns-01, and `certificate` for tls-alpn-01. */
export const validation: AcmeValidation = {
  page: (claimed, path, signal) => bounded(signal, (ended) => page(claimed, path, ended)),
  records: ({ host, resolver }, signal) =>
    bounded(signal, async (ended) =>
      (await resolverAt(resolver, ended).resolveTxt(host)).map((parts) => parts.join('')),
    ),
  certificate: (claimed, signal) => bounded(signal, (ended) => certificate(claimed, ended)),
};

/** Runs one validation under a deadline. The share of its mount limits how many run at once. */
async function bounded<T>(signal: Signal, validate: (ended: AbortSignal) => Promise<T>): Promise<T> {
  if (signal.aborted) throw new Fault('the request was cancelled');
  const ending = new AbortController();
  const end = () => ending.abort();
  const timer = setTimeout(end, VALIDATION_MS_MAX);
  signal.addEventListener('abort', end, { once: true });
  try {
    return await validate(ending.signal);
  } catch (failure) {
    if (ending.signal.aborted) throw new Fault(`no response within ${VALIDATION_MS_MAX / 1000} s`);
    throw failure;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', end);
  }
}

function resolverAt(server: string, ended: AbortSignal): Resolver {
  const resolver = new Resolver({ timeout: DNS_MS_MAX, tries: 2 });
  if (server !== '') resolver.setServers([server]);
  ended.addEventListener('abort', () => resolver.cancel());
  return resolver;
}

async function addressesOf(host: string, server: string, ended: AbortSignal): Promise<readonly string[]> {
  if (server === '' || isIP(host) > 0) return systemAddresses(host);
  const resolver = resolverAt(server, ended);
  const answers = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)]);
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
}

/** Filters addresses by the mount's settings. Throws Fault if none is allowed. */
function allowedAmong(host: string, addresses: readonly string[], claimed: ClaimedHost): readonly string[] {
  const { permitted = [], excluded = [], allowsLoopback = false } = claimed;
  const allowed = addresses.filter((address) => {
    const plain = unmapped(address);
    return (
      !inRanges(plain, excluded) &&
      (permitted.length === 0 ? allowsLoopback || !inRanges(plain, LOOPBACK) : inRanges(plain, permitted))
    );
  });
  if (allowed.length > 0) return allowed;
  throw new Fault(
    `${host} resolves to a disallowed IP range; see challenge_permitted_ip_ranges in config/acme`,
  );
}

/** `::ffff:a00:1`, as a URL writes it, leads to 10.0.0.1. */
function unmapped(address: string): string {
  const bytes = Buffer.from(addressBytes(address) ?? []);
  return /^0{20}ffff.{8}$/.test(bytes.toString('hex')) ? bytes.subarray(-4).join('.') : address;
}

/** A resolver that checks the addresses, so that exactly the checked ones are dialled. */
function checking(claimed: ClaimedHost, ended: AbortSignal): Resolve {
  return async (host) => {
    const addresses = await addressesOf(host, claimed.resolver, ended);
    if (addresses.length === 0) throw new Fault(`${host} cannot be resolved`);
    for (const address of addresses) checkAddress(host, address);
    return allowedAmong(host, addresses, claimed);
  };
}

async function page(claimed: ClaimedHost, path: string, signal: AbortSignal): Promise<string> {
  const { host } = claimed;
  let url = new URL(`http://${isIP(host) === 6 ? `[${host}]` : host}${path}`);
  for (let hop = 0; hop < REDIRECTS_MAX; hop++) {
    const route = { url, tls: UNVERIFIED, resolve: checking(claimed, signal) };
    const asking = { method: 'GET', headers: { 'user-agent': userAgent() }, signal };
    const reply = await new Promise<IncomingMessage>((resolve, reject) =>
      openRequest(route, asking).on('response', resolve).on('error', reject).end(),
    );
    if (reply.statusCode === 200) return bodyOf(reply);
    reply.destroy();
    if (reply.headers.location === undefined)
      throw new Fault(`${url.host} returned status ${reply.statusCode}`);
    url = new URL(reply.headers.location, url);
    if (!/^https?:$/.test(url.protocol) || url.port !== '')
      throw new Fault('a redirect leads away from ports 80 and 443');
  }
  throw new Fault(`${host} redirects ${REDIRECTS_MAX} times`);
}

async function bodyOf(reply: IncomingMessage): Promise<string> {
  let body = '';
  for await (const part of reply.setEncoding('utf8')) {
    body += part;
    if (body.length > PAGE_BYTES_MAX) throw new Fault(`the page is longer than ${PAGE_BYTES_MAX} bytes`);
  }
  return body;
}

async function certificate(claimed: ClaimedHost, signal: AbortSignal): Promise<Uint8Array> {
  const { host } = claimed;
  const options = { ...(await tlsOptions(UNVERIFIED)), ALPNProtocols: [PROTOCOL] };
  const socket = await dialTls({ host, port: 443, resolve: checking(claimed, signal) }, options, { signal });
  try {
    // getPeerX509Certificate would leak the memory of each certificate above this one.
    const shown: Buffer | undefined = socket.getPeerCertificate().raw;
    if (socket.alpnProtocol !== PROTOCOL || shown === undefined)
      throw new Fault(`${host} does not speak ${PROTOCOL}`);
    return new Uint8Array(shown);
  } finally {
    socket.destroy();
  }
}
