/** The certificates and CRLs in a `.p7b` file: a SignedData (RFC 5652, section 5) that signs nothing. Bytes are Latin-1 text here. */

export type Pkcs7 = { readonly certificates: readonly string[]; readonly crls: readonly string[] };

export type BerElement = { readonly tag: number; readonly content: string; readonly whole: string };

/** The object id 1.2.840.113549.1.7.2, with tag and length. */
const SIGNED_DATA = '\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02';
const SEQUENCE = 0x30;
const CERTIFICATES = 0xa0;
const CRLS = 0xa1;
const NESTING_MAX = 8;
const CHAIN_LENGTH_MAX = 16;

/** Whether `bytes` are a PKCS#7 bundle. The first 18 bytes suffice. */
export function isPkcs7(bytes: string): boolean {
  const length = bytes.charCodeAt(1);
  return bytes.charCodeAt(0) === SEQUENCE && bytes.startsWith(SIGNED_DATA, length > 0x80 ? length - 0x7e : 2);
}

/**
 * Parses a bundle; undefined when it is damaged. The file has no order, but in the result each certificate comes before its
 * issuer.
 */
export function readPkcs7(bytes: string): Pkcs7 | undefined {
  const [signedData] = berParts(berParts(berElement(bytes))?.[1]) ?? [];
  const parts = berParts(signedData);
  const [certificates, crls] = [CERTIFICATES, CRLS].map((wanted) => {
    const list = parts?.find(({ tag }) => tag === wanted);
    return list === undefined ? [] : berParts(list);
  });
  return (
    parts &&
    certificates &&
    crls && { certificates: leafFirst(certificates), crls: crls.map(({ whole }) => whole) }
  );
}

/** The element that `bytes` begin with. */
export function berElement(bytes: string): BerElement | undefined {
  return elementAt(bytes, 0, 0);
}

function leafFirst(certificates: readonly BerElement[]): readonly string[] {
  const named = certificates.map((certificate) => {
    const fields = berParts(berParts(certificate)?.[0])?.filter(({ tag }) => tag === SEQUENCE);
    return { whole: certificate.whole, issuer: fields?.[1]?.whole, subject: fields?.[3]?.whole };
  });
  const issuerBySubject = new Map(
    named.filter((one) => one.subject !== one.issuer).map((one) => [one.subject, one.issuer]),
  );
  const depthOf = (subject: string | undefined, depth = 0): number =>
    issuerBySubject.has(subject) && depth < CHAIN_LENGTH_MAX
      ? depthOf(issuerBySubject.get(subject), depth + 1)
      : depth;
  return named.sort((a, b) => depthOf(b.subject) - depthOf(a.subject)).map(({ whole }) => whole);
}

/** Returns the children of an element. Undefined when it contains anything but elements. */
export function berParts(element: BerElement | undefined): readonly BerElement[] | undefined {
  if (element === undefined) return undefined;
  const parts: BerElement[] = [];
  for (let at = 0; at < element.content.length;) {
    const part = elementAt(element.content, at, 0);
    if (part === undefined) return undefined;
    parts.push(part);
    at += part.whole.length;
  }
  return parts;
}

/** BER: some Java libraries write no lengths, and end an element with two zeros. */
function elementAt(bytes: string, at: number, nesting: number): BerElement | undefined {
  const [tag, first] = [bytes.charCodeAt(at), bytes.charCodeAt(at + 1)];
  const from = at + 2 + (first > 0x80 ? first - 0x80 : 0);
  let to = from;
  if (first === 0x80) {
    while (!bytes.startsWith('\0\0', to)) {
      const part = nesting < NESTING_MAX ? elementAt(bytes, to, nesting + 1) : undefined;
      if (part === undefined) return undefined;
      to += part.whole.length;
    }
  } else if (first < 0x80) to += first;
  else to += [...bytes.slice(at + 2, from)].reduce((sum, byte) => sum * 256 + byte.charCodeAt(0), 0);
  const end = first === 0x80 ? to + 2 : to;
  return end <= bytes.length
    ? { tag, content: bytes.slice(from, to), whole: bytes.slice(at, end) }
    : undefined;
}
