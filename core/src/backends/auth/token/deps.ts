import { permissionDenied } from '../../../base/refusal.ts';
import { entityOfToken, policiesOf } from '../../../model/identity/entity.ts';
import type { Caller, Context } from '../../../model/logical/context.ts';
import type { TokenDeps } from '../../../model/tokens/deps.ts';
import type { TokenEntry } from '../../../model/tokens/token.ts';
import type { TtlLimits } from '../../../model/tokens/ttl.ts';
import { jwtTokenText } from '../../../model/wrapping/jwt.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { issuersOf } from './issuers.ts';

/** Builds the dependencies of the token functions from a handler's context. */
export function depsOf(context: Pick<Context, 'env' | 'cipher' | 'backends'>): TokenDeps {
  return { env: context.env, cipher: context.cipher, jwtTokenText, issuers: issuersOf(context) };
}

/** The caller, which these endpoints always have. */
export function callerOf(context: Pick<Context, 'caller'>): Caller {
  if (context.caller === undefined) throw permissionDenied();
  return context.caller;
}

export function limitsOf(context: Pick<Context, 'defaultLeaseTtlMs' | 'maxLeaseTtlMs'>): TtlLimits {
  return { defaultTtlMs: context.defaultLeaseTtlMs, maxTtlMs: context.maxLeaseTtlMs };
}

/** Returns the policies that a token inherits from its entity, as responses show them; none if the entity is deleted. */
export async function inheritedPolicies(tx: ReadTx, entry: TokenEntry): Promise<readonly string[]> {
  if (entry.entityId === '' || entry.noIdentityPolicies) return [];
  const own = inNamespace(tx, entry.namespace);
  const entity = await entityOfToken(own, entry.entityId);
  return entity === undefined ? [] : policiesOf(own, entity);
}
