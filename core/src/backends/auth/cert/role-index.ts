/** Finds the roles that are relevant to a login, so that its cost does not grow with the number of other roles. */

import { toBase64, utf8 } from '../../../base/bytes.ts';
import { dataBytes } from '../../../base/footprint.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Certificate } from '../../../base/x509/certificate.ts';
import type { Context } from '../../../model/logical/context.ts';
import { derive } from '../../../storage/barrier/derive.ts';
import type { DerivedKind, ReadTx } from '../../../storage/barrier/store.ts';
import type { Presented } from './matching.ts';
import { mayAllow, type NameIndex, nameIndexOf } from './name-index.ts';
import { type AllowedNames, certificatesIn, getRole, ROLES } from './role.ts';

/**
 * The roles that trust the same PEM text. `first` and `others` are positions in `RoleIndex.names`, and `byName` indexes `others`
 * by their name patterns.
 */
type Trust = {
  readonly first: number;
  readonly others: readonly number[];
  readonly byName: NameIndex;
};

type RoleIndex = {
  readonly names: readonly string[];
  readonly trusts: readonly Trust[];
  /** Positions in `trusts`, by the keys of their certificates. */
  readonly byKey: ReadonlyMap<string, number[]>;
};

type Summary = { readonly pemHash: string; readonly keys: readonly string[]; readonly allowed: AllowedNames };

type IndexContext = Pick<Context, 'instance' | 'env'> & { readonly tx: ReadTx };

const INDEX: DerivedKind<RoleIndex> = { name: 'cert-roles', bytesOf: dataBytes };
const SUMMARY: DerivedKind<Summary | undefined> = {
  name: 'cert-role',
  bytesOf: dataBytes,
  replacesEntries: true,
};

/** The number of signature bytes in an index key. A collision only adds a needless candidate. */
const SIGNATURE_BYTES = 12;

/**
 * Returns, sorted by name, each role that has one of the presented certificates, or a CA that may have issued one, and that may
 * allow the client's names. The first role with each PEM text is there whatever it allows: its certificates are trust anchors,
 * which decide the paths and the text of a refusal.
 */
export async function candidateRoles(
  { tx, instance, env }: IndexContext,
  { certificate, others }: Presented,
): Promise<readonly string[]> {
  const { names, trusts, byKey } = await derive(tx, INDEX, instance.prefix, (from) =>
    indexOf({ tx: from, instance, env }),
  );
  const found = [certificate, ...others]
    .flatMap((one) => [ownKey(one), ...issuerKeys(one.issuer, one.authorityKeyId)])
    .flatMap((key) => byKey.get(key) ?? []);
  return [...new Set(found)]
    .flatMap((at) => trusts[at] ?? [])
    .flatMap((trust) => [trust.first, ...(mayAllow(trust.byName, certificate) ?? trust.others)])
    .sort((a, b) => a - b)
    .flatMap((position) => names[position] ?? []);
}

async function indexOf({ tx, instance, env }: IndexContext): Promise<RoleIndex> {
  const names = await (await instance.view(tx)).list(ROLES);
  const byPem = new Map<
    string,
    { first: number; keys: readonly string[]; others: Map<number, AllowedNames> }
  >();
  const pace = paceOf(env);
  for (const [position, name] of names.entries()) {
    await pace();
    const summary = await derive(tx, SUMMARY, instance.prefix + name, async (from) => {
      const role = await getRole(await instance.view(from), name);
      if (role === undefined) return undefined;
      const pemHash = toBase64(env.crypto.sha256(utf8(role.certificate)));
      return { pemHash, keys: keysOf(role.certificate), allowed: role.allowed };
    });
    if (summary === undefined) continue;
    const known = byPem.get(summary.pemHash);
    if (known) known.others.set(position, summary.allowed);
    else byPem.set(summary.pemHash, { first: position, keys: summary.keys, others: new Map() });
  }
  const trusts: Trust[] = [];
  const byKey = new Map<string, number[]>();
  for (const { first, keys, others } of byPem.values()) {
    for (const key of keys) {
      byKey.getOrInsert(key, []).push(trusts.length);
    }
    trusts.push({ first, others: [...others.keys()], byName: nameIndexOf(others) });
  }
  return { names, trusts, byKey };
}

/** Returns the index keys of a role's certificates. A role whose first certificate is not a CA trusts only that one. */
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
