/**
 * The limits that an issuer and the CAs above it set on what it signs. A new certificate must have a valid path to a top of the
 * hierarchy that this mount knows. As in Vault, validity periods are left to `leaf_not_after_behavior`.
 */

import { EXTENDED_KEY_USAGES } from '../../../base/certificate-profile.ts';
import type { PathCheck } from '../../../base/libraries.ts';
import { badRequest } from '../../../base/refusal.ts';
import {
  BASIC_CONSTRAINTS,
  type Certificate,
  KEY_USAGE,
  NAME_CONSTRAINTS,
  readCertificate,
} from '../../../base/x509/certificate.ts';
import { type Chain, type ChainResult, chainsFrom, hasSameSubjectAndKey } from '../../../base/x509/chain.ts';
import type { Authority } from './authority.ts';
import { type Issuer, isRoot, issuerCertificate, type PkiStorage } from './catalog.ts';

const POLICY_CONSTRAINTS = '2.5.29.36';

/** Returns the path checks that the issuer's settings disable. Issuers of older versions lack these settings. */
function skippedChecks({ settings }: Issuer): readonly PathCheck[] {
  return [
    ...(settings.disable_critical_extension_checks ? (['critical-extension'] as const) : []),
    ...(settings.disable_name_constraint_checks ? (['name-constraints'] as const) : []),
    ...(settings.disable_path_length_checks ? (['path-length'] as const) : []),
  ];
}

function certificatesOf({ view }: PkiStorage, issuers: readonly Issuer[]): Promise<readonly Certificate[]> {
  return Promise.all(issuers.map((issuer) => issuerCertificate(view, issuer)));
}

async function pathsOf(
  storage: PkiStorage,
  { issuer, chain }: Authority,
  certificate: Certificate,
  skipped: readonly PathCheck[],
): Promise<ChainResult> {
  const ids = new Set(chain.map(({ id }) => id));
  const tops = chain.filter((one) => isRoot(one) || !one.parents.some((id) => ids.has(id)));
  const pool = {
    others: await certificatesOf(storage, chain),
    // Two CAs that only signed each other have no top.
    trusted: await certificatesOf(storage, tops.length > 0 ? tops : [issuer]),
  };
  return chainsFrom(storage.env, certificate, pool, { skipped, allowsWeakAlgorithms: true });
}

/** Refusal 400 when no client could validate the certificate `der`, which the CA has just signed. */
export async function checkIssued(storage: PkiStorage, authority: Authority, der: Uint8Array): Promise<void> {
  const certificate = readCertificate(der);
  if (certificate === undefined) throw badRequest('the certificate would be malformed');
  // The issuer has signed its own name and key: that is a root, and needs no path.
  if (hasSameSubjectAndKey(certificate, authority.certificate)) return;
  const { chains, wrong } = await pathsOf(storage, authority, certificate, skippedChecks(authority.issuer));
  if (chains.length > 0) return;
  throw badRequest(
    `the certificate would not be valid under issuer ${authority.issuer.name || authority.issuer.id}: x509: ${wrong ?? 'the chain of the issuer is broken'}`,
  );
}

/** Whether leaves need path validation. False for the usual chain, under which every leaf of a role is valid. */
export async function limitsLeaves(storage: PkiStorage, { chain }: Authority): Promise<boolean> {
  return (await certificatesOf(storage, chain)).some(
    ({ extensions, signsCertificates, pathLengthMax = chain.length }, at) =>
      !signsCertificates ||
      pathLengthMax < (chain.length > 2 ? chain.length - 1 : at) ||
      extensions.has(NAME_CONSTRAINTS) ||
      extensions.has(POLICY_CONSTRAINTS) ||
      [...extensions].some(([id, { critical }]) => critical && id !== BASIC_CONSTRAINTS && id !== KEY_USAGE),
  );
}

/** Returns how many CAs may follow this one in a path, by its own limit and those above it. Undefined means any number. */
export async function pathLengthLeft(storage: PkiStorage, authority: Authority): Promise<number | undefined> {
  const { issuer, certificate } = authority;
  if (issuer.settings.disable_path_length_checks) return undefined;
  const skipped = ['critical-extension', 'name-constraints', 'path-length'] as const;
  const { chains } = await pathsOf(storage, authority, certificate, skipped);
  const left = Math.max(...(chains.length > 0 ? chains : [[certificate]]).map(lengthLeftIn));
  return Number.isFinite(left) ? Math.max(left, 0) : undefined;
}

/** Returns the remaining path length. A self-issued certificate does not count (RFC 5280, 6.1.4). */
function lengthLeftIn(path: Chain): number {
  let left = Number.POSITIVE_INFINITY;
  for (const { pathLengthMax = left, subject, issuer } of path.toReversed()) {
    left = Math.min(left - Number(subject.join() !== issuer.join()), pathLengthMax);
  }
  return left;
}

/**
 * Returns a warning if a leaf has extended key usages that its CA lacks. RFC 5280 allows that, but Go, OpenSSL and browsers do
 * not.
 */
export function usageWarning({ certificate }: Authority, usages: readonly string[] = []): string | false {
  const allowed = certificate.extendedKeyUsages;
  if (allowed === undefined || allowed.includes(EXTENDED_KEY_USAGES.any)) return false;
  const lacking = usages.filter((id) => !allowed.includes(id) && id !== EXTENDED_KEY_USAGES.ocspsigning);
  return (
    lacking.length > 0 &&
    `Most clients will reject this certificate for the extended key usages that its issuer lacks: ${lacking.join(', ')}`
  );
}
