/**
 * Pure functions from libraries that are slow to load or to run. A server runs them on a thread (decision 0053), so each may
 * reject with Refusal 503 if too many calls are queued, and with Fault if the thread has crashed.
 */
import type { Bytes } from './bytes.ts';
import type { Profile } from './certificate-profile.ts';

type Extensions = readonly (readonly [id: string, { readonly critical: boolean; readonly value: Bytes }])[];

/** The OCSP identifier of a certificate: SHA-1 of its issuer's name and key, and its serial number as a DER INTEGER. */
export type CertificateId = { readonly nameHash: Bytes; readonly keyHash: Bytes; readonly serial: Bytes };

export type OcspStatus = {
  readonly status: 'good' | 'revoked' | 'unknown';
  /** When the status was known to be correct, ms since 1970. */
  readonly thisUpdate: number;
  /** When newer information will be available, ms since 1970. Undefined means at any time. */
  readonly nextUpdate: number | undefined;
};

/** A decoded OCSP response. Its signature is not yet checked. */
export type OcspResponse = {
  readonly message: Bytes;
  readonly algorithm: Bytes;
  readonly signature: Bytes;
  /** The embedded certificates. Each is re-encoded, and comes with the bytes that its issuer signed. */
  readonly certificates: readonly { readonly der: Bytes; readonly message: Bytes }[];
  /** The status of the requested certificate. Undefined if the response covers only others. */
  readonly certStatus: OcspStatus | undefined;
  /** Whether any entry reports this serial number as revoked, whichever issuer it names. */
  readonly revokesSerial: boolean;
};

/** The step of a path validation that failed. `issuer` means that a certificate is not signed by the next one. */
export type PathCheck =
  'issuer' | 'time' | 'path-length' | 'critical-extension' | 'name-constraints' | 'other';

export type PathRules = {
  /** ms since 1970. Without it, validity periods are not checked. */
  readonly time?: number;
  readonly allowsWeakAlgorithms?: boolean;
  /** The leaf is a client certificate. Its common name, such as `john.doe`, is not checked against DNS name constraints. */
  readonly isClientCertificate?: boolean;
  readonly skipped: readonly PathCheck[];
};

/** Why a path is invalid. `depth` is the index of the certificate in the path. */
export type PathFailure = { readonly check: PathCheck; readonly depth: number; readonly reason: string };

export type Libraries = {
  /**
   * Validates exactly this path (RFC 5280, section 6), given in DER from the leaf to the trust anchor. Returns undefined if it is
   * valid.
   */
  validatePath(path: readonly Bytes[], rules: PathRules): Promise<PathFailure | undefined>;
  encodeProfile(profile: Profile): Promise<Extensions>;
  /** Encodes the signed part of a CSR. Subject and key are DER. */
  encodeRequestInfo(subject: Bytes, publicKey: Bytes, extensions: Extensions): Promise<Bytes>;
  encodeOcspRequest(id: CertificateId): Promise<Bytes>;
  /** Decodes an OCSP response, or returns an error message. */
  decodeOcspResponse(der: Bytes, id: CertificateId): Promise<OcspResponse | string>;
  /** Decompresses gzip. Returns undefined for invalid input, or output above `bytesMax` bytes. */
  gunzip(packed: Bytes, bytesMax: number): Promise<Bytes | undefined>;
  /** The rows of a QR code, with 1 for a dark module. */
  qrModules(text: string): Promise<readonly Bytes[]>;
  /**
   * Returns the next time after `after` that matches a five-field cron pattern, in ms since 1970, or an error message. The
   * default zone is UTC.
   */
  nextCronDate(pattern: string, timezone: string | undefined, after: number): Promise<number | string>;
};
