/** Encodes X.509 extensions and signing requests with the schemas of `@peculiar/asn1-x509` and `@peculiar/asn1-csr`. */
import { type Bytes, EMPTY } from '@holdfast/core/base/bytes';
import {
  type CertificatePolicy,
  KEY_USAGES,
  type Profile,
  type Subtrees,
} from '@holdfast/core/base/certificate-profile';
import { EXTENSION_REQUEST } from '@holdfast/core/base/x509/signing-request';
import { type Extensions, sequence, writeObjectId } from '@holdfast/core/base/x509/write-values';
import { Attributes, CertificationRequestInfo } from '@peculiar/asn1-csr';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';

export function derOf(value: object): Bytes {
  return new Uint8Array(AsnConvert.serialize(value));
}

/** Encodes the part of a PKCS#10 request that is signed. */
export function encodeRequestInfo(subject: Bytes, publicKey: Bytes, extensions: Extensions): Bytes {
  const asked = extensions.map(
    ([extnID, { critical, value }]) =>
      new x509.Extension({ extnID, critical, extnValue: new OctetString(value) }),
  );
  const values = [AsnConvert.serialize(new x509.Extensions(asked))];
  return derOf(
    new CertificationRequestInfo({
      subject: AsnConvert.parse(subject, x509.Name),
      subjectPKInfo: AsnConvert.parse(publicKey, x509.SubjectPublicKeyInfo),
      attributes: new Attributes(
        asked.length === 0 ? [] : [new x509.Attribute({ type: EXTENSION_REQUEST, values })],
      ),
    }),
  );
}

/** Encodes a certificate profile (key usages, constraints, URLs and policies) as X.509 extensions. */
export function encodeProfile(profile: Profile): Extensions {
  const usage = (profile.keyUsages ?? []).reduce((sum, name) => sum | (1 << KEY_USAGES.indexOf(name)), 0);
  const { extendedKeyUsages = [], policies = [] } = profile;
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
      extendedKeyUsages.length > 0 && sequence(...extendedKeyUsages.map(writeObjectId)),
    ],
    [x509.id_ce_basicConstraints, true, basicConstraints(profile)],
    [x509.id_pe_authorityInfoAccess, false, access.length > 0 && new x509.AuthorityInfoAccessSyntax(access)],
    [x509.id_ce_certificatePolicies, false, policies.length > 0 && sequence(...policies.map(policy))],
    [x509.id_ce_nameConstraints, true, nameConstraints(profile)],
    [x509.id_ce_cRLDistributionPoints, false, pointsAt(profile.distributionPoints)],
    [x509.id_ce_freshestCRL, false, pointsAt(profile.deltaDistributionPoints)],
  ];
  return rows.flatMap(
    ([id, critical, value]): Extensions =>
      value ? [[id, { critical, value: value instanceof Uint8Array ? value : derOf(value) }]] : [],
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

function pointsAt(urls: readonly string[] = []): object | false {
  return urls.length > 0 && new x509.CRLDistributionPoints(urls.map(distributionPoint));
}

function distributionPoint(url: string): x509.DistributionPoint {
  return new x509.DistributionPoint({
    distributionPoint: new x509.DistributionPointName({ fullName: [located(url)] }),
  });
}

function policy({ oid, cps, notice }: CertificatePolicy): Bytes {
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
  return sequence(
    writeObjectId(oid),
    policyQualifiers.length > 0 ? sequence(...policyQualifiers.map(derOf)) : EMPTY,
  );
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
