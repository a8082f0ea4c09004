/** A role as it is stored: `cert/<name>` in the mount's own storage. */
import { getJson, putJson } from '../../barrier/json-entry.ts';
import type { Tx } from '../../barrier/store.ts';
import { type Bytes, fromBase64, text } from '../../base/bytes.ts';
import { type Certificate, readCertificate } from '../../x509/certificate.ts';
import { pemBlocks } from '../jose/pem.ts';
import type { OldTokenField } from '../old-token-fields.ts';
import type { TokenParameters } from '../token-parameters.ts';

/** Lists of which one has to fit; null where nobody said anything, as clients read it back. */
export type AllowedNames = {
  readonly any: readonly string[] | null;
  readonly commonNames: readonly string[] | null;
  readonly dnsNames: readonly string[] | null;
  readonly emailAddresses: readonly string[] | null;
  readonly uris: readonly string[] | null;
  readonly organizationalUnits: readonly string[] | null;
};

export type OcspRules = {
  readonly enabled: boolean;
  /** PEM. */
  readonly authorities: string;
  readonly servers: readonly string[] | null;
  readonly failOpen: boolean;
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
export function getRole(view: Tx, name: string): Promise<Role | undefined> {
  return getJson<Role>(view, ROLES + name);
}

export function putRole(view: Tx, name: string, role: Role): void {
  putJson(view, ROLES + name, role);
}

const CERTIFICATE = /^-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----([^-]*)-/;

/** The blocks of PEM text, which may itself be in base64, as Vault's documentation asks for once. */
export function blocksIn(pem: string): readonly string[] {
  const blocks = pemBlocks(pem);
  return blocks.length > 0 ? blocks : pemBlocks(unwrapped(pem));
}

/** The certificates in PEM text. What is none is left out, as Vault does. */
export function certificatesIn(pem: string): readonly Certificate[] {
  return blocksIn(pem).flatMap((block) => {
    const der = derOf(CERTIFICATE.exec(block)?.[1]);
    const certificate = der && readCertificate(der);
    return certificate === undefined ? [] : [certificate];
  });
}

/** The bytes in the lines of a PEM block. */
function derOf(lines: string | undefined): Bytes | undefined {
  return lines === undefined ? undefined : fromBase64(lines.replaceAll(/\s/g, ''));
}

function unwrapped(encoded: string): string {
  const bytes = fromBase64(encoded.replaceAll(/\s/g, ''));
  try {
    return bytes === undefined ? '' : text(bytes);
  } catch {
    // The decoder says only by throwing that something is no text.
    return '';
  }
}
