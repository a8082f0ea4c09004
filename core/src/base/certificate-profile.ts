/** The extensions that all certificates of a role have in common. */

/** The key usages, in the order of their bits (RFC 5280, 4.2.1.3). */
export const KEY_USAGES = [
  'digitalsignature',
  'contentcommitment',
  'keyencipherment',
  'dataencipherment',
  'keyagreement',
  'certsign',
  'crlsign',
  'encipheronly',
  'decipheronly',
] as const;

export type KeyUsage = (typeof KEY_USAGES)[number];

export const EXTENDED_KEY_USAGES = {
  any: '2.5.29.37.0',
  serverauth: '1.3.6.1.5.5.7.3.1',
  clientauth: '1.3.6.1.5.5.7.3.2',
  codesigning: '1.3.6.1.5.5.7.3.3',
  emailprotection: '1.3.6.1.5.5.7.3.4',
  ipsecendsystem: '1.3.6.1.5.5.7.3.5',
  ipsectunnel: '1.3.6.1.5.5.7.3.6',
  ipsecuser: '1.3.6.1.5.5.7.3.7',
  timestamping: '1.3.6.1.5.5.7.3.8',
  ocspsigning: '1.3.6.1.5.5.7.3.9',
  microsoftservergatedcrypto: '1.3.6.1.4.1.311.10.3.3',
  netscapeservergatedcrypto: '2.16.840.1.113730.4.1',
} as const;

export type CertificatePolicy = { readonly oid: string; readonly cps?: string; readonly notice?: string };

export type Subtrees = {
  readonly [kind in 'dNSName' | 'iPAddress' | 'rfc822Name' | 'uniformResourceIdentifier']: readonly string[];
};

export type Profile = {
  readonly keyUsages?: readonly KeyUsage[];
  /** Object ids. */
  readonly extendedKeyUsages?: readonly string[];
  /** The CA flag. If it is absent, the certificate has no basic constraints. */
  readonly isAuthority?: boolean;
  /** Absent or negative: no limit. */
  readonly pathLengthMax?: number;
  readonly ocspServers?: readonly string[];
  readonly issuingCertificates?: readonly string[];
  readonly distributionPoints?: readonly string[];
  readonly deltaDistributionPoints?: readonly string[];
  readonly policies?: readonly CertificatePolicy[];
  readonly permitted?: Subtrees;
  readonly excluded?: Subtrees;
};
