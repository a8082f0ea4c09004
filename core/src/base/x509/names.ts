/** Distinguished names and the other kinds of names that a certificate has for its subject. */

import type { Bytes } from '../bytes.ts';
import { toHex, utf8 } from '../bytes.ts';
import { type Element, element, SET } from '../der.ts';
import { context, latin, objectId, partsOf, sequenceOf, stringOf, UTF8_STRING } from './values.ts';
import { sequence, writeObjectId, writeString } from './write-values.ts';

/** The attributes of a distinguished name, in the order in which Vault writes them. */
const ATTRIBUTES = {
  country: '2.5.4.6',
  province: '2.5.4.8',
  locality: '2.5.4.7',
  streetAddress: '2.5.4.9',
  postalCode: '2.5.4.17',
  organization: '2.5.4.10',
  organizationalUnit: '2.5.4.11',
  commonName: '2.5.4.3',
  serialNumber: '2.5.4.5',
  userId: '0.9.2342.19200300.100.1.1',
} as const;

type Attribute = keyof typeof ATTRIBUTES;

export type Subject = {
  /** The last common name if there are several, or '' if there is none. */
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly organizationalUnits: readonly string[];
  readonly serialNumber: string;
  readonly userIds: readonly string[];
};

/** Parses a distinguished name. Throws Malformed. */
export function subjectOf(name: Bytes): Subject {
  const attributes = sequenceOf(name)
    .flatMap(({ content }) => partsOf(content))
    .map(({ whole }) => {
      const [type, value] = sequenceOf(whole);
      return { type: objectId(type), value: (value && stringOf(value)) ?? '' };
    });
  const valuesOf = (wanted: string) =>
    attributes.filter(({ type }) => type === wanted).map(({ value }) => value);
  return {
    commonName: valuesOf(ATTRIBUTES.commonName).at(-1) ?? '',
    organizations: valuesOf(ATTRIBUTES.organization),
    organizationalUnits: valuesOf(ATTRIBUTES.organizationalUnit),
    serialNumber: valuesOf(ATTRIBUTES.serialNumber).at(-1) ?? '',
    userIds: valuesOf(ATTRIBUTES.userId),
  };
}

export type Names = {
  readonly emailAddresses: readonly string[];
  readonly dnsNames: readonly string[];
  readonly uris: readonly string[];
  /** 4 or 16 bytes; in constraints an address and its mask, one after the other. */
  readonly ipAddresses: readonly Bytes[];
};

export const NO_NAMES: Names = { emailAddresses: [], dnsNames: [], uris: [], ipAddresses: [] };

/** Tags of GeneralName (RFC 5280, 4.2.1.6). */
const EMAIL = 0x81;
const DNS = 0x82;
const URI = 0x86;
const IP = 0x87;

/** Extracts the supported kinds of names from GeneralNames. */
export function namesOf(elements: readonly { readonly tag: number; readonly content: Bytes }[]): Names {
  const contents = (wanted: number) =>
    elements.filter(({ tag }) => tag === wanted).map(({ content }) => content);
  return {
    emailAddresses: contents(EMAIL).map(latin),
    dnsNames: contents(DNS).map(latin),
    uris: contents(URI).map(latin),
    ipAddresses: contents(IP),
  };
}

/** Encodes a distinguished name in DER. Empty values are omitted. */
export function writeSubject(values: { readonly [attribute in Attribute]?: readonly string[] }): Bytes {
  const sets: Bytes[] = [];
  for (const [attribute, id] of Object.entries(ATTRIBUTES)) {
    const given = values[attribute as Attribute];
    if (given === undefined || given.length === 0) continue;
    const pairs = [...new Set(given)]
      .filter((value) => value !== '')
      .map((value) => sequence(writeObjectId(id), writeString(value)));
    if (attribute === 'userId') sets.push(...pairs.map((pair) => element(SET, pair)));
    // DER sorts the members of a set (X.690, 11.6).
    else if (pairs.length > 0)
      sets.push(element(SET, ...pairs.sort((a, b) => (toHex(a) < toHex(b) ? -1 : 1))));
  }
  return sequence(...sets);
}

/** An otherName, whose type is an OID, such as the principal of a Windows user. */
export type OtherName = { readonly id: string; readonly value: string };

/** Extracts the otherNames that have a string value. Throws Malformed. */
export function otherNamesOf(elements: readonly Element[]): readonly OtherName[] {
  return elements
    .filter(({ tag }) => tag === context(0))
    .flatMap(({ content }) => {
      const [id, wrapped] = partsOf(content);
      const [inner] = partsOf(wrapped?.content);
      const value = inner && stringOf(inner);
      return value === undefined ? [] : [{ id: objectId(id), value }];
    });
}

/** Encodes GeneralNames in DER. Returns undefined if there are no names. */
export function writeNames(names: Names, others: readonly OtherName[]): Bytes | undefined {
  const all = [
    ...others.map(({ id, value }) =>
      element(context(0), writeObjectId(id), element(context(0), element(UTF8_STRING, utf8(value)))),
    ),
    ...names.dnsNames.map((name) => element(DNS, utf8(name))),
    ...names.emailAddresses.map((name) => element(EMAIL, utf8(name))),
    ...names.ipAddresses.map((address) => element(IP, address)),
    ...names.uris.map((name) => element(URI, utf8(name))),
  ];
  return all.length === 0 ? undefined : sequence(...all);
}
