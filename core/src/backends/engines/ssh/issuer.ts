/**
 * A CA key of an SSH mount. All of them are stored in the one entry `issuers`. The single CA of Vault's API is the default
 * issuer.
 */

import { isIdentifier } from '../../../base/identifier.ts';
import { lowerUuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { isNewNameTooLong } from '../../../model/logical/new-name.ts';
import type { Json } from '../../../model/logical/request.ts';
import { getFrozenKeys, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';

export type Issuer = {
  readonly id: string;
  readonly name: string;
  /** The line as it was given, with its comment. */
  readonly publicKey: string;
  /** PKCS#8 DER as base64. Secret. Empty where an import could bring only the public half. */
  readonly privateKey: string;
};

/** All issuers, and the ID of the default one. After a deletion `defaultId` may name none of them. */
export type Issuers = { readonly all: readonly Issuer[]; readonly defaultId: string };

export const DEFAULT_REF = 'default';
export const NO_ISSUERS: Issuers = { all: [], defaultId: '' };

export const KEY = 'issuers';
/** At this limit, with RSA keys of 4096 bits, the entry has 400 KB. */
const ISSUERS_MAX = 100;
const NAME_LENGTH_MAX = 256;

export async function getIssuers(view: ReadTx): Promise<Issuers> {
  return (await getFrozenKeys<Issuers>(view, KEY)) ?? NO_ISSUERS;
}

export function putIssuers(view: Tx, issuers: Issuers): void {
  putJson(view, KEY, issuers);
}

export function findIssuer({ all, defaultId }: Issuers, ref: string): Issuer | undefined {
  const wanted = ref.toLowerCase() === DEFAULT_REF ? defaultId : lowerUuid(ref);
  return all.find(({ id }) => id === wanted) ?? all.find(({ name }) => name === ref);
}

export function findByKey({ all }: Issuers, line: string): Issuer | undefined {
  const digits = line.split(/\s+/)[1];
  return all.find(({ publicKey }) => publicKey.split(/\s+/)[1] === digits);
}

/** Returns the issuer that `ref` names. Throws Refusal 400 if there is none. */
export function issuerOf(issuers: Issuers, ref: string): Issuer {
  const issuer = findIssuer(issuers, ref);
  if (issuer !== undefined) return issuer;
  throw badRequest(
    ref === DEFAULT_REF
      ? 'no default issuer currently configured'
      : `unable to find issuer for reference: ${ref}`,
  );
}

/** `issuers` with a new or a changed one. Refusal 400 for a name that it cannot have. */
export function withIssuer(
  issuers: Issuers,
  issuer: Issuer,
  call: Pick<Context, 'isConversion'> = {},
): Issuers {
  const { id, name } = issuer;
  const others = issuers.all.filter((other) => other.id !== id);
  if (name.toLowerCase() === DEFAULT_REF)
    throw badRequest("reserved keyword 'default' can not be used as issuer name");
  if (
    name !== '' &&
    (!isIdentifier(name) || isNewNameTooLong(call, name, findIssuer(issuers, name), NAME_LENGTH_MAX))
  )
    throw badRequest('issuer name contained invalid characters');
  if (name !== '' && findIssuer({ ...issuers, all: others }, name))
    throw badRequest('issuer name already in use');
  if (others.length >= ISSUERS_MAX)
    throw badRequest(`a mount has at most ${ISSUERS_MAX} issuers; delete one first`);
  return { all: [...others, issuer], defaultId: issuers.all.length === 0 ? id : issuers.defaultId };
}

export function shownIssuer({ id, name, publicKey }: Issuer): Json {
  return { issuer_id: id, issuer_name: name, public_key: publicKey };
}
