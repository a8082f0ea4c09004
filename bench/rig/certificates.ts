/** The PKI mounts of measurements, and the certificates of a data set. */
import type { Server } from './server.ts';

export const CERTIFICATE_REQUEST = { common_name: 'web.example.com' };

/** In a data set, one certificate in this many is revoked. */
export const REVOKED_EVERY = 10;

type KeyFields = { readonly key_type: string; readonly key_bits?: number };

/** Creates a mount with a root CA and the roles `stored` and `unstored`. Their TTLs are long, because data sets are cached. */
export async function addCa({ client }: Server, mount: string, key: KeyFields): Promise<void> {
  const role = { ...key, allowed_domains: 'example.com', allow_subdomains: true, ttl: '43800h' };
  await client.call('POST', `sys/mounts/${mount}`, { type: 'pki', config: { max_lease_ttl: '87600h' } });
  await client.call('POST', `${mount}/root/generate/internal`, {
    ...key,
    common_name: 'Root CA',
    ttl: '87600h',
  });
  await client.call('POST', `${mount}/roles/stored`, role);
  await client.call('POST', `${mount}/roles/unstored`, { ...role, no_store: true });
}

/** Mounts `ec/`, with the revoked certificate that a data set has copies of. */
export async function issueModel(server: Server): Promise<void> {
  await addCa(server, 'ec', { key_type: 'ec' });
  const { serial_number } = (await server.client.json('POST', 'ec/issue/stored', CERTIFICATE_REQUEST)).data;
  await server.client.call('POST', 'ec/revoke', { serial_number });
}

/** Spread over the range of random serial numbers, so that new certificates fall between them. */
export function serialOf(n: number, count: number): string {
  return ((BigInt(count + n) << 158n) / BigInt(count)).toString(16);
}
