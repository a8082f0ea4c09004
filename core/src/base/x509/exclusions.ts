/**
 * Names that pass OpenSSL's literal comparison with an excluded subtree, and still stand for a host in it: a wildcard that
 * covers the host, a name with a trailing dot, a mailbox or URI in a subdomain, and a URI whose host is no domain name (RFC 5280,
 * 4.2.1.10). Go refuses these too.
 */
import { matchesAny } from '@holdfast/api/glob';
import type { Certificate } from './certificate.ts';

/** The first such name of `certificate` under the exclusions of `authority`. */
export function excludedName(authority: Certificate, certificate: Certificate): string | undefined {
  const { excluded } = authority.constraints;
  const { dnsNames, emailAddresses, uris } = certificate.alternativeNames;
  const { commonName } = certificate.subjectNames;
  // As in OpenSSL, the common name counts as a host name where there is no other.
  const hosts = dnsNames.length > 0 || certificate.isAuthority ? dnsNames : [commonName];
  const among = (names: readonly string[], subtrees: readonly string[], hostOf: (name: string) => string) =>
    names.find((name) => subtrees.some((subtree) => reaches(hostOf(name), subtree)));
  return (
    among(hosts, excluded.dnsNames, String) ??
    among(emailAddresses, excluded.emailAddresses, (address) => address.replace(/^.*@/s, '')) ??
    among(uris, excluded.uris, hostOfUri) ??
    uris.find((uri) => excluded.uris.length > 0 && !isDomainName(hostOfUri(uri)))
  );
}

function hostOfUri(uri: string): string {
  return /^[^/]*\/\/(?:[^/?#]*@)?([^/?#:]*)/.exec(uri)?.[1] ?? '';
}

/** URL parsers read a host whose last label is a number as an IPv4 address. */
function isDomainName(host: string): boolean {
  const labels = labelsOf(host);
  return (
    labels.every((label) => /^[\w*-]+$/.test(label)) && !/^(?:\d+|0x[\da-f]*)$/.test(labels.at(-1) ?? '')
  );
}

/** `.example.com` means the names below it, `example.com` also itself. */
function reaches(host: string, subtree: string): boolean {
  const [labels, excluded] = [labelsOf(host), labelsOf(subtree)];
  const skipped = labels.length - excluded.length;
  return (
    skipped >= 0 &&
    excluded.every(
      (label, at) => (at === 0 && label === '') || matchesAny([labels[skipped + at] ?? ''], label),
    )
  );
}

function labelsOf(name: string): readonly string[] {
  return name.toLowerCase().replace(/\.$/, '').split('.');
}
