/**
 * Finds names that pass OpenSSL's literal comparison with an excluded subtree, but still denote a host in it: a wildcard that
 * covers the host, a name with a trailing dot, a mailbox or URI in a subdomain, and a URI whose host is not a domain name (RFC
 * 5280, 4.2.1.10). Go refuses these too.
 */
import { matchesAny } from '@holdfast/api/glob';
import type { Certificate } from './certificate.ts';

/** Returns the first name of `certificate` that the name constraints of `ca` exclude. */
export function excludedName(ca: Certificate, certificate: Certificate): string | undefined {
  const { excluded } = ca.constraints;
  const { dnsNames, emailAddresses, uris } = certificate.alternativeNames;
  const { commonName } = certificate.subjectNames;
  // As in OpenSSL, the common name counts as a host name where there is no other.
  const hosts = dnsNames.length > 0 || certificate.isAuthority ? dnsNames : [commonName];
  const among = (names: readonly string[], subtrees: readonly string[], hostOf: (name: string) => string) =>
    names.find((name) => subtrees.some((subtree) => matchesSubtree(hostOf(name), subtree)));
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

/** Whether `host` can match `subtree`. `.example.com` covers its subdomains, and `example.com` also itself. */
function matchesSubtree(host: string, subtree: string): boolean {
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
