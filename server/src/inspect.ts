/** For the `pki` commands: certificates, CRLs and policies, read as the server reads them. */

import { readCertificate } from '@holdfast/core/base/x509/certificate';
import { keyFactsOf } from '@holdfast/core/base/x509/key-facts';
import { isTime, sequenceOf, time, wellFormed } from '@holdfast/core/base/x509/values';
import { compileAcl } from '@holdfast/core/model/policy/compile';
import { parsePolicy } from '@holdfast/core/model/policy/policy';

export function inspectCertificate(der: Uint8Array) {
  const certificate = readCertificate(der);
  return certificate && { ...certificate, key: keyFactsOf(certificate.publicKey) };
}

/** This update and the next, ms since 1970; empty when `der` is no CRL. */
export function listTimes(der: Uint8Array): readonly number[] {
  return wellFormed(() => sequenceOf(sequenceOf(der)[0]?.whole).filter(isTime).map(time)) ?? [];
}

/** Those of `paths` that a policy lets its holders write to. */
export function writablePaths(policy: string, paths: readonly string[]): readonly string[] {
  const acl = compileAcl(parsePolicy(policy).rules, undefined);
  return paths.filter(
    (path) => acl.decide({ operation: 'update', path, body: {}, wrapTtlMs: undefined }).allowed,
  );
}
