/** The MFA methods, at `shared/identity/mfa/method/<id>`. */

import { mfaTotpMethods } from '@holdfast/api/endpoints/identity-mfa';
import { isUuid } from '../../../base/ids.ts';
import type { Namespace } from '../../../base/namespace.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { type Entry, rowsOf, SAME } from '../../logical/field-table.ts';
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

const field = rowsOf(mfaTotpMethods.fields);

/** The `vault` names are those of the protobuf schema. */
export const METHOD_FIELDS = {
  issuer: field('issuer', { vault: SAME }),
  keyBytes: field('key_size', { vault: 'keyBytes' }),
  qrPixels: field('qr_size', { vault: 'qrPixels' }),
  attemptsMax: field('max_validation_attempts', {
    vault: 'attemptsMax',
    parse: (count) => count || mfaTotpMethods.fields.max_validation_attempts.default,
  }),
  selfEnrollment: field('enable_self_enrollment', { vault: 'selfEnrollment' }),
};

/** `name` is '' for none. */
export type MfaMethod = TotpSettings &
  Entry<typeof METHOD_FIELDS> & { readonly id: string; readonly name: string };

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
