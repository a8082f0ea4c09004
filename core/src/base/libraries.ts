/**
 * Pure functions of libraries that take long to load or to run. A server has a thread for them (decision 0053), so each may
 * reject with Refusal 503 when too many calls wait, and with Fault when the thread broke.
 */
import type { Bytes } from './bytes.ts';
import type { Profile } from './certificate-profile.ts';

type Extensions = readonly (readonly [id: string, { readonly critical: boolean; readonly value: Bytes }])[];

/** The name of a certificate in OCSP: SHA-1 of its issuer's name and key, and its serial number as an INTEGER in DER. */
export type CertificateId = { readonly nameHash: Bytes; readonly keyHash: Bytes; readonly serial: Bytes };

export type OcspStatus = {
  readonly status: 'good' | 'revoked' | 'unknown';
  /** When the responder knew it, ms since 1970. */
  readonly thisUpdate: number;
  /** ms since 1970; undefined when there is always newer knowledge. */
  readonly nextUpdate: number | undefined;
};

/** Its signature is not yet checked. */
export type OcspResponse = {
  readonly message: Bytes;
  readonly algorithm: Bytes;
  readonly signature: Bytes;
  /** Each is encoded anew, and comes with the bytes that its issuer signed. */
  readonly certificates: readonly { readonly der: Bytes; readonly message: Bytes }[];
  /** Undefined for an answer about other certificates. */
  readonly verdict: OcspStatus | undefined;
  /** Some entry says "revoked" of this serial number, however it names the issuer. */
  readonly revokesSerial: boolean;
};

/** The step of a path validation that failed. `issuer` means that a certificate is not signed by the next one. */
export type PathCheck =
  | 'issuer'
  | 'time'
  | 'path-length'
  | 'critical-extension'
  | 'name-constraints'
  | 'other';

export type PathRules = {
  /** ms since 1970. Without it, validity periods are not checked. */
  readonly time?: number;
  readonly allowsWeakAlgorithms?: boolean;
  /** Its common name, such as `john.doe`, is no host name that the permitted DNS names would have to cover. */
  readonly isOfClient?: boolean;
  readonly skipped: readonly PathCheck[];
};

/** `depth` is the place of the certificate in the path. */
export type PathFailure = { readonly check: PathCheck; readonly depth: number; readonly reason: string };

export type Libraries = {
  /** Undefined when exactly this path is valid (RFC 5280, section 6). It is DER, from the leaf to the trust anchor. */
  validatePath(path: readonly Bytes[], rules: PathRules): Promise<PathFailure | undefined>;
  encodeProfile(profile: Profile): Promise<Extensions>;
  /** The signed part of a CSR. Subject and key are DER. */
  encodeRequestInfo(subject: Bytes, publicKey: Bytes, extensions: Extensions): Promise<Bytes>;
  encodeOcspRequest(id: CertificateId): Promise<Bytes>;
  /** A text says why `der` is no answer. */
  decodeOcspResponse(der: Bytes, id: CertificateId): Promise<OcspResponse | string>;
  /** Undefined for anything but gzip of at most `bytesMax` bytes. */
  gunzip(packed: Bytes, bytesMax: number): Promise<Bytes | undefined>;
  /** The rows of a QR code, with 1 for a dark module. */
  qrModules(text: string): Promise<readonly Bytes[]>;
  /** ms since 1970, or what is wrong with the pattern of five fields or the zone. Without a zone it is UTC. */
  nextCronDate(pattern: string, timezone: string | undefined, after: number): Promise<number | string>;
};
