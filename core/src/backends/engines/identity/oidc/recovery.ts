/** Roles and keys of identity tokens from a snapshot. The copy of a role is another audience. */
import type { Bytes } from '../../../../base/bytes.ts';
import type { Env, Signal } from '../../../../base/env.ts';
import { base62 } from '../../../../base/ids.ts';
import { documents, type Recoverable } from '../../../../model/logical/recovery.ts';
import { jsonEntry, parseJsonEntry } from '../../../../storage/barrier/json-entry.ts';
import { bothPairs, makePairs, type NamedKey } from './named-key.ts';
import { oidcPutBack } from './put-back.ts';
import { type OidcRole, ROLES } from './role-entry.ts';

const CLIENT_ID_CHARACTERS = 26;

export const oidcRoleRecovery: Recoverable = documents<OidcRole>('role', ROLES, 'oidc/role/', {
  rules: oidcPutBack,
  changed: ({ env, here, isCopy }) =>
    isCopy ? { clientId: here?.clientId ?? base62(env.entropy, CLIENT_ID_CHARACTERS) } : undefined,
});

/** A stored key of a recovered namespace. Under its old pairs the identity tokens of that time would verify again. */
export async function withNewPairs(env: Env, signal: Signal, stored: Bytes): Promise<Bytes> {
  const key = parseJsonEntry<NamedKey>(stored);
  if (key.pairs === undefined) return stored;
  const { algorithm, rotationPeriodMs } = key;
  const pairs = bothPairs(
    await makePairs({ algorithm, count: 2 }, { env, signal, turn: 'recovery' }),
    algorithm,
  );
  return jsonEntry({
    ...key,
    pairs,
    replaced: [],
    nextRotation: env.clock.now() + rotationPeriodMs,
  } satisfies NamedKey);
}
