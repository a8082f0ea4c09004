/** Extensions by the schemas of `@peculiar/asn1-x509`. profile.ts loads this file for the first certificate. */
import { AsnConvert } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import type { CertificatePolicy, Profile, Subtrees } from './profile.ts';
import type { Extensions } from './write-values.ts';

/** `usage` has the bits of the key usages. */
export function encodeProfile(profile: Profile, usage: number): Extensions {
  const { extendedKeyUsages = [], distributionPoints = [], policies = [] } = profile;
  const access = [
    ...accessTo(x509.id_ad_ocsp, profile.ocspServers),
    ...accessTo(x509.id_ad_caIssuers, profile.issuingCertificates),
  ];
  // RFC 3161, section 2.3.
  const isForTimeStamps = extendedKeyUsages.join() === x509.id_kp_timeStamping;
  const rows: readonly (readonly [id: string, critical: boolean, value: object | false])[] = [
    [x509.id_ce_keyUsage, true, usage !== 0 && new x509.KeyUsage(usage)],
    [
      x509.id_ce_extKeyUsage,
      isForTimeStamps,
      extendedKeyUsages.length > 0 && new x509.ExtendedKeyUsage([...extendedKeyUsages]),
    ],
    [x509.id_ce_basicConstraints, true, basicConstraints(profile)],
    [x509.id_pe_authorityInfoAccess, false, access.length > 0 && new x509.AuthorityInfoAccessSyntax(access)],
    [
      x509.id_ce_certificatePolicies,
      false,
      policies.length > 0 && new x509.CertificatePolicies(policies.map(policy)),
    ],
    [x509.id_ce_nameConstraints, true, nameConstraints(profile)],
    [
      x509.id_ce_cRLDistributionPoints,
      false,
      distributionPoints.length > 0 &&
        new x509.CRLDistributionPoints(distributionPoints.map(distributionPoint)),
    ],
  ];
  return rows.flatMap(
    ([id, critical, value]): Extensions =>
      value ? [[id, { critical, value: new Uint8Array(AsnConvert.serialize(value)) }]] : [],
  );
}

function basicConstraints({ isAuthority, pathLengthMax = -1 }: Profile): object | false {
  return (
    isAuthority !== undefined &&
    new x509.BasicConstraints({
      cA: isAuthority,
      ...(pathLengthMax >= 0 && { pathLenConstraint: pathLengthMax }),
    })
  );
}

function located(url: string): x509.GeneralName {
  return new x509.GeneralName({ uniformResourceIdentifier: url });
}

function accessTo(accessMethod: string, urls: readonly string[] = []): x509.AccessDescription[] {
  return urls.map((url) => new x509.AccessDescription({ accessMethod, accessLocation: located(url) }));
}

function distributionPoint(url: string): x509.DistributionPoint {
  return new x509.DistributionPoint({
    distributionPoint: new x509.DistributionPointName({ fullName: [located(url)] }),
  });
}

function policy({ oid, cps, notice }: CertificatePolicy): x509.PolicyInformation {
  const qualifier = (policyQualifierId: string, value: object) =>
    new x509.PolicyQualifierInfo({ policyQualifierId, qualifier: AsnConvert.serialize(value) });
  const policyQualifiers = [
    ...(cps ? [qualifier(x509.id_qt_csp, new x509.DisplayText({ ia5String: cps }))] : []),
    ...(notice
      ? [
          qualifier(
            x509.id_qt_unotice,
            new x509.UserNotice({ explicitText: new x509.DisplayText({ utf8String: notice }) }),
          ),
        ]
      : []),
  ];
  return new x509.PolicyInformation({
    policyIdentifier: oid,
    ...(policyQualifiers.length > 0 && { policyQualifiers }),
  });
}

function subtrees(names: Subtrees | undefined): x509.GeneralSubtrees | undefined {
  const all = Object.entries<readonly string[]>(names ?? {}).flatMap(([kind, values]) =>
    values.map((value) => new x509.GeneralSubtree({ base: new x509.GeneralName({ [kind]: value }) })),
  );
  return all.length === 0 ? undefined : new x509.GeneralSubtrees(all);
}

function nameConstraints({ permitted, excluded }: Profile): object | false {
  const [permittedSubtrees, excludedSubtrees] = [permitted, excluded].map(subtrees);
  if (permittedSubtrees === undefined && excludedSubtrees === undefined) return false;
  return new x509.NameConstraints({
    ...(permittedSubtrees && { permittedSubtrees }),
    ...(excludedSubtrees && { excludedSubtrees }),
  });
}
