/** The MFA methods, at `shared/identity/mfa/method/<id>`. */

import { isUuid } from '../../../base/ids.ts';
import type { Namespace } from '../../../base/namespace.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { inAncestors } from '../../namespaces/lineage.ts';
import { ROOT } from '../keys.ts';

export const METHODS = `${ROOT}mfa/method/`;

/** How passcodes are generated from a secret. */
export type TotpSettings = {
  readonly periodSeconds: number;
  readonly algorithm: 'SHA1' | 'SHA256' | 'SHA512';
  readonly digits: number;
  readonly skew: number;
};

export type MfaMethod = TotpSettings & {
  readonly id: string;
  /** '' for none. */
  readonly name: string;
  readonly issuer: string;
  readonly keyBytes: number;
  readonly qrPixels: number;
  readonly attemptsMax: number;
  readonly selfEnrollment: boolean;
};

export type NamespacedMethod = MfaMethod & { readonly namespace: Namespace | undefined };

/** `id` is unvalidated client input. */
export async function methodById(tx: ReadTx, id: string): Promise<MfaMethod | undefined> {
  return isUuid(id) ? getFrozenJson<MfaMethod>(tx, METHODS + id) : undefined;
}

/** A method of the namespace of `tx` or of an ancestor. The outermost one has the ID, so a tenant cannot replace it. */
export async function usableMethod(tx: ReadTx, id: string): Promise<NamespacedMethod | undefined> {
  for (const home of [...(await inAncestors(tx)), tx]) {
    const method = await methodById(home, id);
    if (method !== undefined) return { ...method, namespace: home.namespace };
  }
  return undefined;
}

export async function allMethods(tx: ReadTx): Promise<readonly MfaMethod[]> {
  const methods = await Promise.all((await tx.list(METHODS)).map((id) => methodById(tx, id)));
  return methods.filter((method) => method !== undefined);
}
