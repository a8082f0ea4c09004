/** A role as it is stored: `cert/<name>` in the mount's own storage. */
import { hasDamagedBlock, isCertificate, type PemBlock, pemBlocks, pemText } from '@holdfast/api/pem';
import { EMPTY, fromBase64 } from '../../../base/bytes.ts';
import { type Certificate, readCertificate } from '../../../base/x509/certificate.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { OldTokenField } from '../old-token-fields.ts';
import type { TokenParameters } from '../token-parameters.ts';

/** The name patterns, of which one in each list must match. A list is null if it was never set, as clients read it back. */
export type AllowedNames = {
  readonly any: readonly string[] | null;
  readonly commonNames: readonly string[] | null;
  readonly dnsNames: readonly string[] | null;
  readonly emailAddresses: readonly string[] | null;
  readonly uris: readonly string[] | null;
  /** Absent in roles of format 2. */
  readonly organizations?: readonly string[] | null;
  readonly organizationalUnits: readonly string[] | null;
};

export type OcspRules = {
  readonly enabled: boolean;
  /** Further CA certificates for verifying OCSP responses, as PEM. */
  readonly authorities: string;
  readonly servers: readonly string[] | null;
  readonly failOpen: boolean;
  /** Queries every responder, instead of stopping at the first that reports a status. */
  readonly askAll: boolean;
  /** ms; 0 sets no limit. */
  readonly ageMsMax: number;
  readonly retriesMax: number;
};

export type Role = {
  /** PEM as it was given. */
  readonly certificate: string;
  readonly displayName: string;
  readonly allowed: AllowedNames;
  readonly requiredExtensions: readonly string[] | null;
  readonly metadataExtensions: readonly string[] | null;
  readonly ocsp: OcspRules;
  readonly token: TokenParameters;
  readonly oldNames: readonly OldTokenField[];
};

export const ROLES = 'cert/';

/** The role `name` (in lower case), or undefined. */
export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson<Role>(view, ROLES + name);
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

/** Decodes PEM text that is itself in base64, as one place in Vault's documentation requires. */
export function unwrapped(given: string): string {
  // PEM without padding is valid base64url.
  if (given.includes('-----BEGIN ')) return given;
  const bytes = fromBase64(given.replaceAll(/\s/g, ''));
  return bytes === undefined ? given : pemText(bytes);
}

/** The certificates in PEM text. A role of an older version may hold damaged ones, which are left out. */
export function certificatesIn(given: string): readonly Certificate[] {
  return pemBlocks(unwrapped(given)).flatMap((block) => certificateOf(block) ?? []);
}

/** Whether `certificatesIn` would leave a certificate out. */
export function hasDamagedCertificate(given: string): boolean {
  const text = unwrapped(given);
  const isMeant = (block: PemBlock) => isCertificate(block) || /PKCS|CMS/.test(block.label);
  return hasDamagedBlock(text) || pemBlocks(text).some((block) => isMeant(block) && !certificateOf(block));
}

function certificateOf(block: PemBlock): Certificate | undefined {
  return isCertificate(block) ? readCertificate(fromBase64(block.base64) ?? EMPTY) : undefined;
}
