/**
 * The certificate that a trusted proxy has received from its client, and passes on in a header.
 *
 * A certificate is public, so the header is all the proof that the client has its key. A client may send that header too. A proxy
 * then replaces it or adds its own value after it, so nothing that precedes the proxy's value may become the identity. Some
 * proxies also separate a chain with commas. The positions of certificates that follow a comma are therefore returned in
 * `appended`, for the code that knows which CAs are trusted.
 */
import { undefinedOnError } from '@holdfast/api/values';
import { sameValue } from '@holdfast/core/base/bytes';
import { elementsIn, SEQUENCE } from '@holdfast/core/base/der';
import { badRequest } from '@holdfast/core/base/refusal';
import { readCertificate } from '@holdfast/core/base/x509/certificate';
import { addressIn } from '../config/address.ts';
import type { ForwardedForConfig } from '../config/listener-stanza.ts';
import type { PresentedChain } from './client-certificates.ts';
import type { Certificates } from './forward-protocol.ts';

type Headers = Readonly<Record<string, readonly string[] | undefined>>;

/** RFC 9440 has the issuers in a header of their own. */
const STANDARD_HEADER = 'client-cert';
const STANDARD_CHAIN_HEADER = 'client-cert-chain';

/** The longest accepted list, because each certificate is parsed for every request. OpenSSL's clients send far fewer. */
const CERTIFICATES_MAX = 32;

/** Matches the `Key=` at the start of Envoy's format. Base64 cannot match, because it has `=` only as padding at the end. */
const BEGINS_WITH_PAIR = /^\s*(?:By|Hash|Cert|Chain|Subject|Issuer|URI|DNS)=/i;
/** A key, its quoted or bare value, and the separator after it. */
const PAIR = /[ \t]*([A-Za-z]+)=(?:"((?:[^"\\]|\\.)*)"|([^",;]*))([,;]|$)/gy;

/**
 * Reads the client's certificates from the header. Returns undefined if no trusted proxy supplied them, so that those of the
 * handshake apply. `isForwarded` says whether the X-Forwarded-For of `sender` was trusted. Throws Refusal 400 for a header that
 * cannot be attributed to the proxy.
 */
export function proxiedCertificates(
  config: ForwardedForConfig | undefined,
  { sender, isForwarded }: { readonly sender: string; readonly isForwarded: boolean },
  headers: Headers,
): Certificates | undefined {
  const name = config?.certificateHeader;
  if (config === undefined || name === undefined) return undefined;
  const lines = headers[name] ?? [];
  const isKept = config.keepsNotForwarded && lines.length > 0 && addressIn(config.authorized, sender);
  if (!isForwarded && !isKept) return undefined;
  const value = lines.join();
  const isEnvoys = value !== '' && (config.isEnvoy || BEGINS_WITH_PAIR.test(value));
  if (!isEnvoys && lines.length > 1) throw addedTo(name);
  const text = isEnvoys ? lastOfEnvoy(value) : value;
  const values = text === undefined ? undefined : valuesIn(text);
  if (values === undefined) throw badRequest(`the header ${name} contains no certificate`);
  const certificates = values.flat();
  if (!mayBeOfOneClient(certificates)) throw addedTo(name);
  const appended = isEnvoys ? [] : values.slice(1).map((_, at) => values.slice(0, at + 1).flat().length);
  if (name !== STANDARD_HEADER || certificates.length === 0) return { certificates, appended };
  // Issuers prove nothing by themselves, so it does not matter who wrote them.
  const issuers = valuesIn(headers[STANDARD_CHAIN_HEADER]?.join() ?? '') ?? [];
  return { certificates: [...certificates, ...issuers.flat()], appended };
}

function addedTo(name: string): Error {
  return badRequest(
    `the header ${name} has more than one client certificate: the proxy must replace this header, not add to it`,
  );
}

/**
 * The certificate and the chain in the last element of an X-Forwarded-Client-Cert, which is that of the nearest Envoy.
 * Undefined unless all of `value` is well-formed, because a quote that a client left open would swallow that element.
 */
function lastOfEnvoy(value: string): string | undefined {
  let element = new Map<string, string>();
  for (const [, written = '', quoted, bare, separator] of value.matchAll(PAIR)) {
    const key = written.toLowerCase();
    if ((key === 'cert' || key === 'chain') && element.has(key)) return undefined;
    element.set(key, quoted ?? bare ?? '');
    if (separator === '') return [element.get('cert'), element.get('chain')].join();
    if (separator === ',') element = new Map();
  }
  return undefined;
}

/** Parses each comma-separated value, which is how HTTP appends to a header. Undefined if any is unreadable. */
function valuesIn(text: string): readonly PresentedChain[] | undefined {
  const values = (text.match(/[^,]+/g) ?? []).map(certificatesIn);
  if (!values.every((value) => value !== undefined) || values.flat().length > CERTIFICATES_MAX)
    return undefined;
  return values.filter((value) => value.length > 0);
}

/**
 * PEM or base64, also percent-encoded, in quotes, between colons (RFC 9440), or without the lines that begin and end PEM.
 * Several certificates are PEM blocks, separated by escaped commas, or concatenated DER. Undefined when it is none of this.
 */
function certificatesIn(value: string): PresentedChain | undefined {
  const plain = value.includes('%') ? undefinedOnError(() => decodeURIComponent(value)) : value;
  if (plain === undefined) return undefined;
  const parts = plain
    .split(/-----(?:BEGIN|END)[ +][A-Z +]+-----|,/)
    .map((part) => part.replaceAll(/[\s:"]|\\n/g, ''))
    .filter((part) => part !== '');
  if (!parts.every((part) => /^[A-Za-z0-9+/_-]+={0,2}$/.test(part))) return undefined;
  return parts.flatMap((part) => concatenatedIn(new Uint8Array(Buffer.from(part, 'base64'))));
}

function concatenatedIn(der: Uint8Array): PresentedChain {
  const elements = elementsIn(der);
  return elements?.every(({ tag }) => tag === SEQUENCE) ? elements.map(({ whole }) => whole.slice()) : [der];
}

/**
 * Whether the certificates can be one client's chain. Only CAs may follow a client's certificate, or that certificate again:
 * Envoy's chain begins with it.
 */
function mayBeOfOneClient([own, ...others]: PresentedChain): boolean {
  return others.every((der) => sameValue(der, own) || isCa(der));
}

function isCa(der: Uint8Array): boolean {
  const certificate = readCertificate(der);
  if (certificate === undefined) return false;
  // The oldest root CAs have no extensions, and are recognized by being self-issued.
  const { extensions, issuer, subject } = certificate;
  return certificate.isAuthority || (extensions.size === 0 && sameValue(issuer, subject));
}
