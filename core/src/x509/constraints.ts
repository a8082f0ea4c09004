/** Name constraints of an authority (RFC 5280, 4.2.1.10): for which names it may sign. */
import type { Bytes } from '../base/bytes.ts';
import type { Certificate, Constraints } from './certificate.ts';
import type { Names } from './names.ts';

type Kind = keyof Names;

/** The first name of `certificate` that the constraints do not allow. */
export function forbiddenName(
  { permitted, excluded }: Constraints,
  { alternativeNames }: Certificate,
): string | undefined {
  return (
    forbidden('dnsNames', inDomain, String) ??
    forbidden('emailAddresses', isMailbox, String) ??
    forbidden('uris', isHostOf, String) ??
    forbidden('ipAddresses', inRange, (address) => address.join('.'))
  );

  function forbidden<K extends Kind>(
    kind: K,
    matches: (name: Names[K][number], constraint: Names[K][number]) => boolean,
    shown: (name: Names[K][number]) => string,
  ): string | undefined {
    const allowed: readonly Names[K][number][] = permitted[kind];
    const refused: readonly Names[K][number][] = excluded[kind];
    const names: readonly Names[K][number][] = alternativeNames[kind];
    const wrong = names.find(
      (name) =>
        refused.some((constraint) => matches(name, constraint)) ||
        (allowed.length > 0 && !allowed.some((constraint) => matches(name, constraint))),
    );
    return wrong === undefined ? undefined : shown(wrong);
  }
}

/** `.example.com` means names below it alone, `example.com` itself too. */
function inDomain(name: string, constraint: string): boolean {
  const [host, domain] = [name.toLowerCase().replace(/\.$/, ''), constraint.toLowerCase()];
  if (domain === '') return true;
  return domain.startsWith('.') ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

function isMailbox(address: string, constraint: string): boolean {
  const at = address.lastIndexOf('@');
  const wanted = constraint.lastIndexOf('@');
  const domain = address.slice(at + 1);
  if (wanted < 0) return inDomain(domain, constraint);
  // The part before the sign may tell capitals apart.
  return (
    address.slice(0, at) === constraint.slice(0, wanted) &&
    domain.toLowerCase() === constraint.slice(wanted + 1).toLowerCase()
  );
}

/** Addresses in place of host names fit no constraint. */
function isHostOf(uri: string, constraint: string): boolean {
  const host = /^[a-z][a-z0-9+.-]*:\/\/(?:[^/?#@]*@)?([^/?#:[\]]+)(?=[/?#:]|$)/i.exec(uri)?.[1] ?? '';
  return host !== '' && !/^[\d.]+$/.test(host) && inDomain(host, constraint);
}

/** A range is an address and a mask. */
function inRange(address: Bytes, range: Bytes): boolean {
  const { length } = address;
  if (range.length !== 2 * length) return false;
  return address.every((byte, at) => {
    const mask = range[length + at] ?? 0;
    return (byte & mask) === ((range[at] ?? 0) & mask);
  });
}
