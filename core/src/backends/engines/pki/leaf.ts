/** Plans and issues a role's certificate, for the API and for ACME. */

import type { Bytes } from '../../../base/bytes.ts';
import type { Charge } from '../../../base/charge.ts';
import { stepMeter } from '../../../base/step-meter.ts';
import type { PublicKeyInfo } from '../../../base/x509/key-info.ts';
import { isEmptyName, newSerial, signCertificate } from '../../../base/x509/sign.ts';
import type { SigningRequest } from '../../../base/x509/signing-request.ts';
import type { Context } from '../../../model/logical/context.ts';
import { encoderOf } from '../certificate-encoder.ts';
import { type Authority, signingWith } from './authority.ts';
import type { PkiStorage } from './catalog.ts';
import { checkNameKinds, verbatimLeaf } from './csr.ts';
import { serialHex } from './encoding.ts';
import { checkIssued, limitsLeaves, usageWarning } from './issuer-limits.ts';
import { endInCopy, endWithin, lifetimeOf, type MountTimes } from './lifetime.ts';
import { type CertificateFields, namingOf, unusedNames } from './naming.ts';
import { type Role, roleProfile } from './role.ts';
import { warningsOf } from './settings.ts';
import { putCertificate } from './stored.ts';
import { urlProfile } from './urls.ts';

export type LeafRequest = {
  readonly role: Role;
  readonly authority: Authority;
  /** The names and lifetime that the client requested. */
  readonly wish: CertificateFields;
  readonly key: PublicKeyInfo;
  readonly csr?: SigningRequest;
  readonly isVerbatim?: boolean;
  /** Whether a lifetime beyond the issuer's is truncated. */
  readonly isLenient?: boolean;
};

export type Leaf = {
  readonly der: Bytes;
  readonly serial: string;
  readonly notAfter: number;
  readonly warnings: readonly string[];
};

/** Checks the request. The returned function signs, checks the certificate against its chain, and stores it. */
export async function planLeaf(
  storage: PkiStorage & MountTimes & Pick<Context, 'instance'>,
  leafRequest: LeafRequest,
  charge?: Charge,
): Promise<(publicKey: Bytes) => Promise<Leaf>> {
  const { view, env } = storage;
  const { role, authority, wish: requested, csr } = leafRequest;
  const naming = await namingOf(env, role, requested, csr, stepMeter(charge));
  if (csr && !leafRequest.isVerbatim && role.use_csr_sans) checkNameKinds(csr);
  const { notBefore, ...lifetime } = lifetimeOf(storage, role, requested);
  const notAfter = endInCopy(
    env,
    endWithin(env, authority, lifetime.notAfter, leafRequest.isLenient === true),
  );
  const profile = { ...roleProfile(role, leafRequest.key), ...(await urlProfile(view, authority.issuer)) };
  const verbatim = csr && leafRequest.isVerbatim ? verbatimLeaf(csr) : undefined;
  const holder = verbatim ?? naming;
  const isChecked = verbatim !== undefined || (await limitsLeaves(storage, authority));
  const warnings = warningsOf(
    ...(verbatim ? [unusedNames(requested, 'sign-verbatim takes all names from the CSR')] : naming.warnings),
    ...lifetime.warnings,
    usageWarning(authority, profile.extendedKeyUsages),
    isEmptyName(holder.subject) &&
      naming.names === undefined &&
      'The certificate has neither a subject nor an alternative name. Most clients will reject it.',
  );
  return async (publicKey) => {
    const serial = newSerial(env.entropy);
    const der = await signCertificate(encoderOf(storage), signingWith(authority, role), {
      serial,
      publicKey,
      notBefore,
      notAfter,
      profile,
      ...holder,
    });
    if (isChecked) await checkIssued(storage, authority, der);
    if (!role.no_store) putCertificate(view, serial, der);
    return { der, serial: serialHex(serial), notAfter, warnings };
  };
}
