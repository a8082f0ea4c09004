/** Finds the role that accepts a client certificate. */

import { matchesAny } from '@holdfast/api/glob';
import { equalConstantTime, toHex } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { statusForFailure } from '../../../base/outage.ts';
import { badRequest, errorList, Refusal } from '../../../base/refusal.ts';
import { type StepMeter, stepMeter } from '../../../base/step-meter.ts';
import { findUnrelatedCertificate } from '../../../base/x509/appended.ts';
import { type Certificate, extensionText, readCertificate } from '../../../base/x509/certificate.ts';
import {
  type CertificatePool,
  type Chain,
  clientChains,
  isSameCertificate,
} from '../../../base/x509/chain.ts';
import { isSignedByAllowingSha1 } from '../../../base/x509/signature.ts';
import type { Request } from '../../../model/logical/request.ts';
import type { Config } from './config.ts';
import { type LoginCache, PEM_CHARACTER_STEPS, rememberedCertificates } from './memory.ts';
import { certificatesIn, type Role } from './role.ts';

export type NamedRole = { readonly name: string; readonly role: Role };

/** The certificates that a client presented: its own, and the `others` that came with it. */
export type Presented = {
  readonly certificate: Certificate;
  readonly others: readonly Certificate[];
  /**
   * Those of `others` that came in a proxy's header after the first certificate. They may belong to another client, so each must
   * be a CA of the role.
   */
  readonly appended: readonly Certificate[];
  /** Charges the request for matching them. */
  readonly spend: StepMeter;
};

/** A role, and the chain that it accepted. */
export type Match = NamedRole & { readonly chain: Chain };

/** How matching checks a chain for revocation. */
export type RevocationChecker = {
  /** Whether the chain's first certificate, or one above it, is revoked. Throws Fault if that cannot be determined. */
  readonly isRevoked: (chain: Chain, role: Role) => Promise<boolean>;
  /** Returns the reason for a Fault, and undefined for any other error. */
  readonly reasonOf: (failure: unknown) => string | undefined;
};

/** Returns the certificates that a client presented in the handshake, or to a proxy. Throws Refusal 400 if there are none. */
export function presented({
  clientCertificates: certificates,
  appendedCertificates = [],
  charge,
}: Request): Presented {
  if (certificates === undefined) throw badRequest('tls connection required');
  const [first, ...others] = certificates.map(readCertificate);
  if (certificates.length === 0) throw badRequest('client certificate must be supplied');
  const appended = appendedCertificates.map((at) => others[at - 1]);
  if (first === undefined || !appended.every((one) => one !== undefined)) throw noMatch();
  return {
    certificate: first,
    others: others.filter((one) => one !== undefined),
    appended,
    spend: stepMeter(charge),
  };
}

function noMatch(): Refusal {
  return badRequest('invalid certificate or no client certificate supplied');
}

/**
 * Returns the first matching role. Throws Refusal 400 with Vault's messages if there is none, or 500 if an outage prevents a
 * decision.
 */
export async function matchingRole(
  env: Env,
  { certificate, others, appended, spend }: Presented,
  roles: readonly NamedRole[],
  checker: RevocationChecker,
  memory: LoginCache,
  config: Config,
): Promise<Match> {
  const read = roles.map((one) => ({
    ...one,
    certificates: rememberedCertificates(memory, one.role.certificate, config, spend),
  }));
  const trustsCa = ({ certificates: [first] }: (typeof read)[number]) => first?.isAuthority === true;
  const caRoles = read.filter(trustsCa);
  const trusted = [...new Set(caRoles.map(({ certificates }) => certificates))].flat();
  const validated = async (pool: CertificatePool) => {
    const { chains, wrong } = await clientChains(env, certificate, pool, memory.paths);
    if (wrong !== undefined) throw badRequest(`failed to verify client's certificate: x509: ${wrong}`);
    return chains;
  };
  const chains = await validated({ others, trusted, spend });
  // On its own, a certificate must still be in its validity period and have no unknown critical extension.
  const isValidAlone =
    chains.length > 0 || (await validated({ others: [], trusted: [certificate] })).length > 0;

  const reasons = new Set<string>();
  let status = 400;
  async function accepts(role: Role, chain: Chain, named: readonly Certificate[]): Promise<boolean> {
    if (!allowsNames(role, certificate, spend) || !hasExtensions(role, certificate, spend)) return false;
    // Check the appended certificates only against the part of the chain that this role trusts. Trust by another role does not
    // count, because the self-signed certificate of that role's client is often a CA too.
    const end = chain.findLastIndex((one) => named.some((trust) => isSameCertificate(trust, one)));
    const unrelated = await findUnrelatedCertificate(env, appended, chain.slice(0, end + 1), named);
    if (unrelated !== undefined) {
      reasons.add(anotherClientMessage(unrelated));
      return false;
    }
    try {
      return !(await checker.isRevoked(chain, role));
    } catch (failure) {
      const reason = checker.reasonOf(failure);
      if (reason === undefined) throw failure;
      reasons.add(reason);
      status = statusForFailure(failure, status);
      return false;
    }
  }

  for (const { name, role, certificates } of isValidAlone ? read : []) {
    const [pinned, ...rest] = certificates;
    if (pinned === undefined || pinned.isAuthority || !isSameCertificate(pinned, certificate)) continue;
    // The issuer of a pinned certificate, which signs OCSP responses, is known only if the role includes it.
    spend(PEM_CHARACTER_STEPS * role.ocsp.authorities.length);
    const known = [...rest, ...certificatesIn(role.ocsp.authorities)];
    const chain = [certificate, ...(await issuerAmong(env, certificate, known))];
    if (await accepts(role, chain, certificates)) return { name, role, chain };
  }
  for (const { name, role, certificates } of caRoles) {
    for (const chain of chains) {
      spend(chain.length * certificates.length);
      if (!chain.some((one) => certificates.some((trust) => isSameCertificate(trust, one)))) continue;
      if (await accepts(role, chain, certificates)) return { name, role, chain };
    }
  }
  const refused =
    chains.length === 0
      ? 'invalid certificate or no client certificate supplied'
      : 'no chain matching all constraints could be found for this login certificate';
  throw new Refusal(
    status,
    reasons.size === 0
      ? refused
      : `${refused}; additionally got errors during verification: ${errorList([...reasons])}`,
  );
}

function anotherClientMessage({ subjectNames: { commonName } }: Certificate): string {
  return `${JSON.stringify(commonName)} in the client certificate header may be another client, for it is no CA of the role: the proxy must replace this header, and the client must omit other CAs`;
}

async function issuerAmong(
  env: Env,
  certificate: Certificate,
  candidates: readonly Certificate[],
): Promise<Chain> {
  for (const one of candidates) {
    const isNamed = equalConstantTime(one.subject, certificate.issuer);
    if (isNamed && (await isSignedByAllowingSha1(env, certificate, one.publicKey))) return [one];
  }
  return [];
}

function allowsNames(
  { allowed }: Role,
  { subjectNames, alternativeNames }: Certificate,
  spend: StepMeter,
): boolean {
  const { commonName, organizations, organizationalUnits } = subjectNames;
  const { dnsNames, emailAddresses, uris } = alternativeNames;
  const fits = (patterns: readonly string[] | null, names: readonly string[]) =>
    patterns === null || patterns.length === 0 || names.some((name) => matchesAny(patterns, name, spend));
  return (
    fits(allowed.any, [commonName, ...dnsNames, ...emailAddresses]) &&
    fits(allowed.commonNames, [commonName]) &&
    fits(allowed.dnsNames, dnsNames) &&
    fits(allowed.emailAddresses, emailAddresses) &&
    fits(allowed.uris, uris) &&
    fits(allowed.organizations ?? null, organizations) &&
    fits(allowed.organizationalUnits, organizationalUnits)
  );
}

function hasExtensions({ requiredExtensions }: Role, { extensions }: Certificate, spend: StepMeter): boolean {
  return (requiredExtensions ?? []).every((required) => {
    const [, hex, id = '', pattern = ''] = /^(hex:)?([\d.]+):(.*)$/s.exec(required) ?? [];
    const found = extensions.get(id);
    if (found === undefined) return false;
    spend(found.value.length);
    return matchesAny([pattern], hex === undefined ? extensionText(found) : toHex(found.value), spend);
  });
}

/**
 * Returns the alias name. A non-empty common name always wins, whether or not the role constrains it. Without one, as with
 * SPIFFE, an alternative name is used. Among the alternative names, one that matches the role's patterns takes precedence, so
 * that an unchecked one cannot choose the entity.
 */
export function aliasName(
  { allowed }: Role,
  { subjectNames, alternativeNames }: Certificate,
  spend: StepMeter,
): string | undefined {
  if (subjectNames.commonName !== '') return subjectNames.commonName;
  const { uris, dnsNames, emailAddresses } = alternativeNames;
  const fitting = (names: readonly string[], patterns: readonly string[] | null) =>
    names.filter((name) => matchesAny(patterns ?? [], name, spend));
  return [
    ...fitting(uris, allowed.uris),
    ...fitting(dnsNames, allowed.dnsNames),
    ...fitting(emailAddresses, allowed.emailAddresses),
    ...fitting([...dnsNames, ...emailAddresses], allowed.any),
    ...fitting(uris, ['spiffe://*']),
    ...uris,
    ...dnsNames,
    ...emailAddresses,
  ].find((name) => name !== '');
}

const COLON_HEX = /..(?=.)/g;

/** Returns the certificate's metadata for the token and, if configured, the alias. */
export function metadataOf(
  name: string,
  { metadataExtensions }: Role,
  certificate: Certificate,
): Readonly<Record<string, string>> {
  const shown = (bytes: Uint8Array) => toHex(bytes).replaceAll(COLON_HEX, '$&:');
  const more = [...new Set(metadataExtensions)].flatMap((id) => {
    const extension = certificate.extensions.get(id);
    return extension === undefined ? [] : [[id.replaceAll('.', '-'), extensionText(extension)] as const];
  });
  return {
    cert_name: name,
    common_name: certificate.subjectNames.commonName,
    serial_number: certificate.serial.toString(),
    subject_key_id: shown(certificate.subjectKeyId),
    authority_key_id: shown(certificate.authorityKeyId),
    ...Object.fromEntries(more),
  };
}
