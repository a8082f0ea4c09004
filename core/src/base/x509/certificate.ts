/** Parses X.509 certificates (RFC 5280) into the fields that logins need. Parsing does not establish trust. */
import type { Bytes } from '../bytes.ts';
import { type Element, INTEGER, OCTET_STRING, SEQUENCE } from '../der.ts';
import { type Names, NO_NAMES, namesOf, type Subject, subjectOf } from './names.ts';
import {
  bits,
  context,
  latin,
  Malformed,
  objectId,
  partsOf,
  readInteger,
  sequenceOf,
  stringOf,
  time,
  wellFormed,
} from './values.ts';

export type Extension = { readonly critical: boolean; readonly value: Bytes };

/** A signed document: the signed bytes, the algorithm and the signature. */
export type Signed = {
  readonly message: Bytes;
  /** The AlgorithmIdentifier, DER. */
  readonly algorithm: Bytes;
  readonly signature: Bytes;
};

export type Certificate = Signed & {
  readonly der: Bytes;
  readonly serial: bigint;
  /** Distinguished names, DER. */
  readonly issuer: Bytes;
  readonly subject: Bytes;
  readonly subjectNames: Subject;
  /** ms since 1970. */
  readonly notBefore: number;
  readonly notAfter: number;
  /** The SubjectPublicKeyInfo in DER, and the key's bit string within it. */
  readonly publicKey: Bytes;
  readonly keyBits: Bytes;
  readonly extensions: ReadonlyMap<string, Extension>;
  readonly alternativeNames: Names;
  /** Whether it is a CA certificate. */
  readonly isAuthority: boolean;
  /** The maximum number of intermediate CAs between this one and the leaf. */
  readonly pathLengthMax: number | undefined;
  /** Whether the key usage allows signing certificates. */
  readonly signsCertificates: boolean;
  readonly signsLists: boolean;
  /** Object ids; undefined allows everything. */
  readonly extendedKeyUsages: readonly string[] | undefined;
  /** Its name constraints. */
  readonly constraints: { readonly permitted: Names; readonly excluded: Names };
  readonly subjectKeyId: Bytes;
  readonly authorityKeyId: Bytes;
  readonly ocspServers: readonly string[];
};

export const SUBJECT_KEY_ID = '2.5.29.14';
export const KEY_USAGE = '2.5.29.15';
export const ALTERNATIVE_NAMES = '2.5.29.17';
export const BASIC_CONSTRAINTS = '2.5.29.19';
export const NAME_CONSTRAINTS = '2.5.29.30';
export const AUTHORITY_KEY_ID = '2.5.29.35';
const EXTENDED_KEY_USAGE = '2.5.29.37';
const AUTHORITY_ACCESS = '1.3.6.1.5.5.7.1.1';
const OCSP = '1.3.6.1.5.5.7.48.1';

const BOOLEAN = 0x01;

/** Parses a certificate. Returns undefined if it is malformed. */
export function readCertificate(der: Bytes): Certificate | undefined {
  return wellFormed(() => certificateOf(der));
}

function certificateOf(der: Bytes): Certificate {
  const [body, algorithm, signature] = sequenceOf(der);
  if (body?.tag !== SEQUENCE || algorithm === undefined) throw new Malformed('no certificate');
  const all = partsOf(body.content);
  // Version 1 certificates omit the version.
  const parts = all[0]?.tag === context(0) ? all.slice(1) : all;
  const [serial, , issuer, validity, subject, publicKey] = parts;
  if (serial?.tag !== INTEGER || issuer === undefined || subject === undefined || publicKey === undefined) {
    throw new Malformed('no certificate');
  }
  const [notBefore, notAfter] = sequenceOf(validity?.whole);
  const extensions = extensionsOf(parts.find(({ tag }) => tag === context(3)));
  return {
    der,
    message: body.whole,
    algorithm: algorithm.whole,
    signature: bits(signature),
    serial: readInteger(serial.content),
    issuer: issuer.whole,
    subject: subject.whole,
    subjectNames: subjectOf(subject.whole),
    notBefore: time(notBefore),
    notAfter: time(notAfter),
    publicKey: publicKey.whole,
    keyBits: bits(sequenceOf(publicKey.whole)[1]),
    extensions,
    ...decodeExtensions(extensions),
  };
}

/** Parses an explicitly tagged list of extensions, by OID. Throws Malformed. */
export function extensionsOf(wrapped: Element | undefined): ReadonlyMap<string, Extension> {
  const found = new Map<string, Extension>();
  if (wrapped === undefined) return found;
  for (const { whole } of sequenceOf(wrapped.content)) {
    const parts = sequenceOf(whole);
    const id = objectId(parts[0]);
    const value = parts.at(-1);
    // RFC 5280, 4.2: an extension appears at most once.
    if (value?.tag !== OCTET_STRING || found.has(id)) throw new Malformed('no extension');
    const flag = parts[1];
    found.set(id, { critical: flag?.tag === BOOLEAN && flag.content[0] !== 0, value: value.content });
  }
  return found;
}

/** Decodes the known extensions into the fields of a `Certificate`. Throws Malformed. */
export function decodeExtensions(extensions: ReadonlyMap<string, Extension>) {
  const value = (id: string) => extensions.get(id)?.value;
  const partsIn = (id: string) => (extensions.has(id) ? sequenceOf(value(id)) : undefined);
  const basic = partsIn(BASIC_CONSTRAINTS) ?? [];
  const isAuthority = basic[0]?.tag === BOOLEAN && basic[0].content[0] !== 0;
  const length = basic.find(({ tag }) => tag === INTEGER);
  const usage = value(KEY_USAGE);
  const names = partsIn(ALTERNATIVE_NAMES);
  const constraints = partsIn(NAME_CONSTRAINTS) ?? [];
  return {
    isAuthority,
    pathLengthMax: isAuthority && length ? Number(readInteger(length.content)) : undefined,
    // Bit 5, counted from the left (RFC 5280, 4.2.1.3).
    signsCertificates: usage === undefined || ((bits(partsOf(usage)[0])[0] ?? 0) & 0x04) !== 0,
    signsLists: usage === undefined || ((bits(partsOf(usage)[0])[0] ?? 0) & 0x02) !== 0,
    extendedKeyUsages: partsIn(EXTENDED_KEY_USAGE)?.map(objectId),
    alternativeNames: names === undefined ? NO_NAMES : namesOf(names),
    constraints: { permitted: subtrees(constraints, 0), excluded: subtrees(constraints, 1) },
    subjectKeyId: partsOf(value(SUBJECT_KEY_ID) ?? new Uint8Array(0))[0]?.content ?? new Uint8Array(0),
    authorityKeyId: partsIn(AUTHORITY_KEY_ID)?.find(({ tag }) => tag === 0x80)?.content ?? new Uint8Array(0),
    ocspServers: (partsIn(AUTHORITY_ACCESS) ?? []).flatMap(({ whole }) => {
      const [method, location] = sequenceOf(whole);
      return objectId(method) === OCSP && location?.tag === 0x86 ? [latin(location.content)] : [];
    }),
  };
}

/** The bases of permitted (0) or excluded (1) subtrees. */
function subtrees(constraints: readonly Element[], which: number): Names {
  const list = constraints.find(({ tag }) => tag === context(which));
  return list === undefined
    ? NO_NAMES
    : namesOf(partsOf(list.content).flatMap(({ whole }) => sequenceOf(whole).slice(0, 1)));
}

/** The string value of an extension, or '' if it holds another type. */
export function extensionText({ value }: Extension): string {
  const first = wellFormed(() => partsOf(value)[0]);
  return (first && wellFormed(() => stringOf(first))) ?? '';
}
