/** Plans and makes the certificate of a role, for the API and for ACME. */

import type { Bytes } from '../../base/bytes.ts';
import type { KeyFacts } from '../../x509/key-facts.ts';
import { newSerial, signCertificate } from '../../x509/sign.ts';
import type { SigningRequest } from '../../x509/signing-request.ts';
import { type Authority, signingWith } from './authority.ts';
import type { Place } from './catalog.ts';
import { verbatimParts } from './csr.ts';
import { serialHex } from './encoding.ts';
import { endWithin, lifetimeOf, type MountTimes } from './lifetime.ts';
import { namingOf, type Wish } from './naming.ts';
import { type Role, roleProfile } from './role.ts';
import { putCertificate } from './stored.ts';
import { urlProfile } from './urls.ts';

export type LeafOrder = {
  readonly role: Role;
  readonly authority: Authority;
  readonly wish: Wish;
  readonly key: KeyFacts;
  readonly csr?: SigningRequest;
  readonly isVerbatim?: boolean;
  /** A lifetime beyond that of the issuer is cut. */
  readonly isLenient?: boolean;
};

export type Leaf = {
  readonly der: Bytes;
  readonly serial: string;
  readonly notAfter: number;
  readonly warnings: readonly string[];
};

/** Does all checks. The returned function signs and stores. */
export async function planLeaf(
  place: Place & MountTimes,
  order: LeafOrder,
): Promise<(publicKey: Bytes) => Promise<Leaf>> {
  const { view, env } = place;
  const { role, authority, wish, csr } = order;
  const naming = await namingOf(env, role, wish, csr);
  const { notBefore, ...lifetime } = lifetimeOf(place, role, wish);
  const notAfter = endWithin(env, authority, lifetime.notAfter, order.isLenient === true);
  const profile = { ...roleProfile(role, order.key), ...(await urlProfile(view, authority.issuer)) };
  const holder = csr && order.isVerbatim ? verbatimParts(csr) : naming;
  return async (publicKey) => {
    const serial = newSerial(env.entropy);
    const der = await signCertificate(env, signingWith(authority, role), {
      serial,
      publicKey,
      notBefore,
      notAfter,
      profile,
      ...holder,
    });
    if (!role.no_store) putCertificate(view, serial, der);
    return { der, serial: serialHex(serial), notAfter, warnings: [...naming.warnings, ...lifetime.warnings] };
  };
}
