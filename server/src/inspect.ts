/** Parses certificates, CRLs and policies as the server does, for the `pki` commands and the import. */

import type { PolicySemantics } from '@holdfast/api/policy-semantics';
import { runSync } from '@holdfast/core/base/pace';
import { readCertificate } from '@holdfast/core/base/x509/certificate';
import { publicKeyInfoOf } from '@holdfast/core/base/x509/key-info';
import { isTime, sequenceOf, time, wellFormed } from '@holdfast/core/base/x509/values';
import { compileAcl } from '@holdfast/core/model/policy/compile';
import { policyDifferences, policyOutline, unenforcedKeys } from '@holdfast/core/model/policy/differences';
import { parsePolicy } from '@holdfast/core/model/policy/policy';

export function inspectCertificate(der: Uint8Array) {
  const certificate = readCertificate(der);
  return certificate && { ...certificate, key: publicKeyInfoOf(certificate.publicKey) };
}

/** A CRL's thisUpdate and nextUpdate, ms since 1970. Empty if `der` is not a CRL. */
export function crlTimes(der: Uint8Array): readonly number[] {
  return wellFormed(() => sequenceOf(sequenceOf(der)[0]?.whole).filter(isTime).map(time)) ?? [];
}

/** Reports what Holdfast refuses in a policy of another server, and where it may decide differently. */
export function inspectPolicy(text: string, semantics: PolicySemantics) {
  const outline = runSync(policyOutline(text));
  return { unenforced: unenforcedKeys(outline), differences: policyDifferences(outline, semantics) };
}

/** Those of `paths` that a policy lets its holders write to. */
export function writablePaths(policy: string, paths: readonly string[]): readonly string[] {
  const acl = compileAcl(parsePolicy(policy).rules, undefined);
  return paths.filter(
    (path) => acl.decide({ operation: 'update', path, body: {}, wrapTtlMs: undefined }).allowed,
  );
}
