/**
 * Finds the valid paths from a certificate to trust anchors. OpenSSL validates each (RFC 5280, section 6). It tries only one
 * issuer for each certificate, so the candidates of a cross-signed hierarchy are listed here.
 */

import { matchesAny } from '@holdfast/api/glob';
import { equalConstantTime, toBase64 } from '../bytes.ts';
import { EXTENDED_KEY_USAGES } from '../certificate-profile.ts';
import type { Env } from '../env.ts';
import type { PathFailure, PathRules } from '../libraries.ts';
import type { Cache } from '../recently-used.ts';
import type { StepMeter } from '../step-meter.ts';
import type { Certificate } from './certificate.ts';

/** A certificate path, from the leaf to a trust anchor. */
export type Chain = readonly Certificate[];

/** The certificates that paths are built from. `others` are not trusted, and may come in any order. */
export type CertificatePool = {
  readonly others: readonly Certificate[];
  readonly trusted: readonly Certificate[];
  /** Receives the cost of each search among them. */
  readonly spend?: StepMeter;
};

export type ChainResult = {
  readonly chains: readonly Chain[];
  /** Why no chain is valid although the CA is known. */
  readonly wrong?: string;
};

/**
 * Caches when OpenSSL validated a client's path, in ms since 1970, keyed by the hashes of its certificates. The weight is in
 * bytes.
 */
export type ValidPaths = Cache<number>;

type Validate = (path: Chain) => Promise<PathFailure | undefined>;

/** Memory of an entry of ValidPaths beside its key. */
const ENTRY_BYTES = 600;

/** Limits on path building, because clients choose the certificates. Real hierarchies are five deep, with a handful of paths. */
const CHAIN_LENGTH_MAX = 16;
const LINKS_MAX = 200;
const PATHS_MAX = 32;
/** The limit on a certificate's names multiplied by a CA's excluded subtrees. */
const COMPARISONS_MAX = 20_000;

const NOT_AUTHORIZED = 'a root or intermediate certificate is not authorized to sign for this name';

export function isSameCertificate(a: Certificate, b: Certificate): boolean {
  return a === b || (a.serial === b.serial && equalConstantTime(a.der, b.der));
}

/** Returns the valid paths from `leaf` to the trusted certificates of `pool`. */
export function chainsFrom(
  { libraries }: Pick<Env, 'libraries'>,
  leaf: Certificate,
  pool: CertificatePool,
  rules: PathRules,
): Promise<ChainResult> {
  return validChains(leaf, pool, rules, (path) => libraries.validatePath(encoded(path), rules));
}

function encoded(path: Chain): readonly Uint8Array[] {
  return path.map(({ der }) => der);
}

async function validChains(
  leaf: Certificate,
  pool: CertificatePool,
  rules: PathRules,
  validate: Validate,
): Promise<ChainResult> {
  const chains: Chain[] = [];
  let wrong: string | undefined;
  for (const path of candidatePaths(leaf, pool)) {
    const failure = await validate(path);
    if (failure?.check === 'issuer') continue;
    const problem = failure ? describeFailure(failure, path, rules) : exclusionProblem(path, rules);
    if (problem === undefined) chains.push(path);
    wrong ??= problem;
  }
  return chains.length > 0 || wrong === undefined ? { chains } : { chains, wrong };
}

/** The candidate paths, shortest first. */
function candidatePaths(leaf: Certificate, { others, trusted, spend }: CertificatePool): readonly Chain[] {
  if (trusted.some((one) => isSameCertificate(one, leaf))) return [[leaf]];
  const paths: Chain[] = [];
  const open: Chain[] = [[leaf]];
  for (const below of open) {
    spend?.(4 * (trusted.length + others.length));
    for (const anchor of issuersAmong(trusted, below)) paths.push([...below, anchor]);
    if (paths.length >= PATHS_MAX || below.length + 1 >= CHAIN_LENGTH_MAX) break;
    for (const above of issuersAmong(others, below)) {
      if (open.length >= LINKS_MAX) break;
      spend?.(trusted.length);
      const isTop =
        equalConstantTime(above.subject, above.issuer) &&
        trusted.some((one) => isSameCertificate(one, above));
      const isLoop = below.slice(1).some((one) => hasSameSubjectAndKey(one, above));
      if (!isTop && !isLoop) open.push([...below, above]);
    }
  }
  return paths.slice(0, PATHS_MAX);
}

export function hasSameSubjectAndKey(a: Certificate, b: Certificate): boolean {
  return equalConstantTime(a.subject, b.subject) && equalConstantTime(a.publicKey, b.publicKey);
}

function issuersAmong(candidates: readonly Certificate[], below: Chain): readonly Certificate[] {
  // A chain is never empty.
  const { issuer, authorityKeyId } = below.at(-1) as Certificate;
  const found: Certificate[] = [];
  for (const one of candidates) {
    const isNamed =
      authorityKeyId.length > 0 && one.subjectKeyId.length > 0
        ? equalConstantTime(one.subjectKeyId, authorityKeyId)
        : equalConstantTime(one.subject, issuer);
    if (isNamed && one.isAuthority && ![...below, ...found].some((known) => isSameCertificate(known, one)))
      found.push(one);
    if (found.length >= LINKS_MAX) break;
  }
  return found;
}

function exclusionProblem(path: Chain, { skipped }: PathRules): string | undefined {
  if (skipped.includes('name-constraints')) return undefined;
  const count = (names: Certificate['alternativeNames']) => Object.values(names).flat().length;
  for (const [at, ca] of path.entries()) {
    const exclusions = count(ca.constraints.excluded);
    for (const below of exclusions > 0 ? path.slice(0, at) : []) {
      if (exclusions * count(below.alternativeNames) > COMPARISONS_MAX)
        return 'too many names to compare with the name constraints';
      const name = excludedName(ca, below);
      if (name !== undefined) return `${NOT_AUTHORIZED}: ${JSON.stringify(name)} is excluded by a constraint`;
    }
  }
  return undefined;
}

/** Describes a validation failure, in Go's wording where there is one: clients of Vault match it. */
function describeFailure(
  { check, depth, reason }: PathFailure,
  path: Chain,
  { time = 0 }: PathRules,
): string {
  const { notBefore, notAfter, subjectNames, alternativeNames } = path[depth] ?? (path[0] as Certificate);
  const shown = (ms: number) => `${new Date(ms).toISOString().slice(0, 19)}Z`;
  switch (check) {
    case 'time':
      return `certificate has expired or is not yet valid: current time ${shown(time)} is ${time < notBefore ? `before ${shown(notBefore)}` : `after ${shown(notAfter)}`}`;
    case 'path-length':
      return 'too many intermediates for path length constraint';
    case 'name-constraints': {
      const { dnsNames, emailAddresses, uris } = alternativeNames;
      const names = [...new Set([subjectNames.commonName, ...dnsNames, ...emailAddresses, ...uris])];
      return `${NOT_AUTHORIZED}: ${reason} in the certificate for ${JSON.stringify(names.filter(Boolean).slice(0, 5))}`;
    }
    default:
      return reason;
  }
}

/** Whether the extended key usage allows client authentication. */
export function allowsClients({ extendedKeyUsages: usages }: Certificate): boolean {
  return (
    usages === undefined ||
    usages.includes(EXTENDED_KEY_USAGES.clientauth) ||
    usages.includes(EXTENDED_KEY_USAGES.any)
  );
}

/**
 * Returns the valid paths of a client certificate. As in Go, each CA in a path must allow client authentication too.
 *
 * OpenSSL's result depends only on the bytes of a path and on the time. So a valid path stays valid until one of its certificates
 * expires. Which anchors are trusted, and what is revoked, is no part of that result.
 */
export async function clientChains(
  { libraries, clock, crypto }: Pick<Env, 'libraries' | 'clock' | 'crypto'>,
  leaf: Certificate,
  pool: CertificatePool,
  valid?: ValidPaths,
): Promise<ChainResult> {
  const time = clock.now();
  const rules = { time, skipped: [], isClientCertificate: true };
  const found = await validChains(leaf, pool, rules, async (path) => {
    const key = path.map(({ der }) => toBase64(crypto.sha256(der))).join();
    const since = valid?.get(key);
    if (since !== undefined && since <= time && path.every(({ notAfter }) => time < notAfter))
      return undefined;
    const failure = await libraries.validatePath(encoded(path), rules);
    if (failure === undefined) valid?.set(key, time, ENTRY_BYTES + key.length);
    return failure;
  });
  const chains = found.chains.filter((chain) => chain.every(allowsClients));
  if (chains.length > 0) return { chains };
  return found.chains.length > 0
    ? { chains, wrong: 'certificate specifies an incompatible key usage' }
    : found;
}

/**
 * Finds names that pass OpenSSL's literal comparison with an excluded subtree, but still denote a host in it: a wildcard that
 * covers the host, a name with a trailing dot, a mailbox or URI in a subdomain, and a URI whose host is not a domain name (RFC
 * 5280, 4.2.1.10). Go refuses these too. Returns the first name of `certificate` that the name constraints of `ca` exclude.
 */
function excludedName(ca: Certificate, certificate: Certificate): string | undefined {
  const { excluded } = ca.constraints;
  const { dnsNames, emailAddresses, uris } = certificate.alternativeNames;
  const { commonName } = certificate.subjectNames;
  // As in OpenSSL, the common name counts as a host name where there is no other.
  const hosts = dnsNames.length > 0 || certificate.isAuthority ? dnsNames : [commonName];
  const among = (names: readonly string[], subtrees: readonly string[], hostOf: (name: string) => string) =>
    names.find((name) => subtrees.some((subtree) => matchesSubtree(hostOf(name), subtree)));
  return (
    among(hosts, excluded.dnsNames, String) ??
    among(emailAddresses, excluded.emailAddresses, (address) => address.replace(/^.*@/s, '')) ??
    among(uris, excluded.uris, hostOfUri) ??
    uris.find((uri) => excluded.uris.length > 0 && !isDomainName(hostOfUri(uri)))
  );
}

function hostOfUri(uri: string): string {
  return /^[^/]*\/\/(?:[^/?#]*@)?([^/?#:]*)/.exec(uri)?.[1] ?? '';
}

/** URL parsers read a host whose last label is a number as an IPv4 address. */
function isDomainName(host: string): boolean {
  const labels = labelsOf(host);
  return (
    labels.every((label) => /^[\w*-]+$/.test(label)) && !/^(?:\d+|0x[\da-f]*)$/.test(labels.at(-1) ?? '')
  );
}

/** Whether `host` can match `subtree`. `.example.com` covers its subdomains, and `example.com` also itself. */
function matchesSubtree(host: string, subtree: string): boolean {
  const [labels, excluded] = [labelsOf(host), labelsOf(subtree)];
  const skipped = labels.length - excluded.length;
  return (
    skipped >= 0 &&
    excluded.every(
      (label, at) => (at === 0 && label === '') || matchesAny([labels[skipped + at] ?? ''], label),
    )
  );
}

function labelsOf(name: string): readonly string[] {
  return name.toLowerCase().replace(/\.$/, '').split('.');
}
