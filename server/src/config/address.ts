/** Network addresses as Vault's configuration writes them: `127.0.0.1:8200`, `[::]:8200`, `:8200`, CIDR lists. */
import { BlockList, isIP } from 'node:net';

export const API_PORT = 8200;
export const CLUSTER_PORT = 8201;

export type HostPort = { readonly host: string; readonly port: number };

/** Parses `host:port`. A missing host means all interfaces. Returns undefined for an invalid address. */
export function parseHostPort(text: string, defaultPort: number): HostPort | undefined {
  const parts =
    /^\[([0-9a-fA-F:.%a-z]+)\](?::(\d{1,5}))?$/.exec(text) ?? /^([^:[\]\s/]*)(?::(\d{1,5}))?$/.exec(text);
  if (parts === null) {
    return isIP(text) === 6 ? { host: text, port: defaultPort } : undefined;
  }
  const host = parts[1] ?? '';
  const port = parts[2] === undefined ? defaultPort : Number(parts[2]);
  if (port > 65535 || (host === '' && parts[2] === undefined)) return undefined;
  return { host: host === '' ? '::' : host, port };
}

/** `host:port`, with brackets around IPv6. */
export function hostPortText(address: HostPort): string {
  const host = address.host.includes(':') ? `[${address.host}]` : address.host;
  return `${host}:${address.port}`;
}

/** Whether two addresses conflict, so that both cannot be bound. Port 0 never conflicts, because each gets a free port. */
export function sameSocket(a: HostPort, b: HostPort): boolean {
  if (a.port !== b.port || a.port === 0) return false;
  return a.host === b.host || covers(a.host, b.host) || covers(b.host, a.host);
}

/** Whether `host` is a wildcard address that includes `other`. `::` includes IPv4 as well. */
function covers(host: string, other: string): boolean {
  return host === '::' || (host === '0.0.0.0' && !other.includes(':'));
}

/** `addresses` without those that another one of them covers. */
export function distinctSockets(addresses: readonly HostPort[]): readonly HostPort[] {
  return addresses.filter(
    (address, at) =>
      !addresses.some(
        (other, place) =>
          sameSocket(address, other) &&
          (address.host === other.host ? place < at : covers(other.host, address.host)),
      ),
  );
}

/** Whether `text` is the `host:port` of one interface, and not a URL or every interface. */
export function isOneInterface(text: string): boolean {
  const address = parseHostPort(text, 0);
  return address !== undefined && address.host !== '::' && address.host !== '0.0.0.0';
}

/** Whether only this machine can reach `host`. */
export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host);
}

/** Parses IP addresses and CIDR ranges. Returns the set, or the first invalid entry. */
export function parseAddressSet(entries: readonly string[]): BlockList | { readonly wrong: string } {
  const set = new BlockList();
  for (const entry of entries) {
    const [written = '', prefix, more] = entry.trim().split('/');
    // Vault accepts an address with a port or in brackets, and uses only the address.
    const address = (isIP(written) === 0 && parseHostPort(written, 0)?.host) || written;
    const family = isIP(address) === 6 ? 'ipv6' : 'ipv4';
    const width = family === 'ipv6' ? 128 : 32;
    const bits = prefix === undefined ? width : /^\d{1,3}$/.test(prefix) ? Number(prefix) : -1;
    if (isIP(address) === 0 || /^:\d+$/.test(written) || more !== undefined || bits < 0 || bits > width)
      return { wrong: entry };
    set.addSubnet(address, bits, family);
  }
  return set;
}

/** Whether `address`, as a socket reports it, is in `set`. It may be an IPv4-mapped IPv6 address. */
export function addressIn(set: BlockList, address: string): boolean {
  const plain = address.replace(/^::ffff:(?=\d+\.)/i, '').replace(/%.*$/, '');
  const family = isIP(plain);
  return family !== 0 && set.check(plain, family === 6 ? 'ipv6' : 'ipv4');
}
