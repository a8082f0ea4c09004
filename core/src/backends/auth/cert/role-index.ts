/** Finds the roles that bear on a login, so that its cost does not grow with the others. */
import { toBase64 } from '../../../base/bytes.ts';
import { dataBytes, textsBytes } from '../../../base/footprint.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';
import { derive } from '../../../storage/barrier/derive.ts';
import type { DerivedKind, ReadTx } from '../../../storage/barrier/store.ts';
import type { Presented } from './matching.ts';
import { certificatesIn, getRole, ROLES } from './role.ts';

/** Positions in `names`, by the keys of the roles' certificates. */
type RoleIndex = { readonly names: readonly string[]; readonly positions: ReadonlyMap<string, number[]> };

const INDEX: DerivedKind<RoleIndex> = { name: 'cert-roles', bytesOf: dataBytes };
const KEYS: DerivedKind<readonly string[]> = {
  name: 'cert-role',
  bytesOf: textsBytes,
  replacesEntries: true,
};

/** Of a signature. Certificates that share them only make a role a candidate in vain. */
const SIGNATURE_BYTES = 12;

/** In the order of their names: each role that has one of the presented certificates, or a CA that may have issued one. */
export async function candidateRoles(
  tx: ReadTx,
  instance: MountInstance,
  { certificate, others }: Presented,
): Promise<readonly string[]> {
  const { names, positions } = await derive(tx, INDEX, instance.prefix, (from) => indexOf(from, instance));
  const found = [certificate, ...others]
    .flatMap((one) => [ownKey(one), ...issuerKeys(one.issuer, one.authorityKeyId)])
    .flatMap((key) => positions.get(key) ?? []);
  return [...new Set(found)].sort((a, b) => a - b).flatMap((position) => names[position] ?? []);
}

async function indexOf(tx: ReadTx, instance: MountInstance): Promise<RoleIndex> {
  const names = await (await instance.view(tx)).list(ROLES);
  const positions = new Map<string, number[]>();
  for (const [position, name] of names.entries()) {
    const keys = await derive(tx, KEYS, instance.prefix + name, async (from) =>
      keysOf((await getRole(await instance.view(from), name))?.certificate ?? ''),
    );
    for (const key of keys) {
      if (!positions.has(key)) positions.set(key, []);
      positions.get(key)?.push(position);
    }
  }
  return { names, positions };
}

/** A role whose first certificate is no CA trusts only that one. */
function keysOf(pem: string): readonly string[] {
  const certificates = certificatesIn(pem);
  if (!certificates[0]?.isAuthority) return certificates.slice(0, 1).map(ownKey);
  return certificates.flatMap((one) => [ownKey(one), ...issuerKeys(one.subject, one.subjectKeyId)]);
}

function ownKey({ signature }: Certificate): string {
  return `signature ${toBase64(signature.subarray(-SIGNATURE_BYTES))}`;
}

function issuerKeys(name: Uint8Array, keyId: Uint8Array): readonly string[] {
  return [`name ${toBase64(name)}`, ...(keyId.length > 0 ? [`key ${toBase64(keyId)}`] : [])];
}
