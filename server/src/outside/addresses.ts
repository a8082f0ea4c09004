/** Addresses that this server never connects to, whatever it was given: cloud metadata, and addresses that are not hosts. */
import { BlockList, isIP } from 'node:net';
import { Fault } from '@holdfast/core/base/refusal';
import { systemAddresses } from './dial.ts';

/** Link-local (cloud metadata), unspecified, multicast. A BlockList also finds IPv4 that comes as mapped IPv6. */
const FORBIDDEN = new BlockList();
for (const [network, bits] of [
  ['0.0.0.0', 8],
  ['169.254.0.0', 16],
  ['224.0.0.0', 4],
  ['255.255.255.255', 32],
] as const) {
  FORBIDDEN.addSubnet(network, bits, 'ipv4');
  // The same through a NAT64 gateway (RFC 6052).
  FORBIDDEN.addSubnet(`64:ff9b::${network}`, 96 + bits, 'ipv6');
}
for (const [network, bits] of [
  ['::', 128],
  ['fe80::', 10],
  ['ff00::', 8],
  // The metadata address of Amazon's instances.
  ['fd00:ec2::254', 128],
] as const) {
  FORBIDDEN.addSubnet(network, bits, 'ipv6');
}

/** Throws Fault if the IP address `address`, to which `host` resolves, is forbidden. */
export function checkAddress(host: string, address: string): void {
  if (FORBIDDEN.check(address.replace(/%.*$/, ''), isIP(address) === 6 ? 'ipv6' : 'ipv4')) {
    throw new Fault(`${host} is a link-local or unspecified address`);
  }
}

/** The host of a URL in the form that the resolver accepts. Throws Fault for an address that is forbidden. */
export function hostOf(url: URL): string {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  if (isIP(host) > 0) checkAddress(host, host);
  return host;
}

/** Resolves a host and checks its addresses. Exactly these are dialled, so a second DNS response cannot lead elsewhere. */
export async function checkedAddresses(host: string): Promise<readonly string[]> {
  const addresses = await systemAddresses(host);
  for (const address of addresses) checkAddress(host, address);
  return addresses;
}
