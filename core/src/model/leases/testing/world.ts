/** Tokens and leases for unit tests. */
import assert from 'node:assert/strict';
import { badRequest } from '../../../base/refusal.ts';
import type { TokenDeps } from '../../tokens/deps.ts';
import { HOUR_MS, tokenWorld } from '../../tokens/testing/world.ts';
import type { SecretLease } from '../lease.ts';
import { getLease } from '../lookup.ts';
import { type LeaseSpec, registerLease } from '../register.ts';
import type { RevokeSecret } from '../secret-revoker.ts';
import { expireDue } from './expire.ts';

export const SECRET = {
  path: 'database/creds/app',
  mountPath: 'database/',
  mountType: 'database',
  storage: 'shared/logical/database/',
  ttlMs: HOUR_MS,
  maxTtlMs: 0,
  renewable: true,
  internal: {},
};

/** Creates a fixture with an engine whose revocations are recorded, and fail while `broken` is set. */
export function leaseWorld() {
  const world = tokenWorld();
  const revoked: string[] = [];
  const state = { broken: false };
  const deps: TokenDeps & { revokeSecret: RevokeSecret } = {
    ...world.deps,
    revokeSecret: async (lease: SecretLease) => {
      if (state.broken) throw badRequest('the database is away');
      revoked.push(lease.id);
    },
  };
  return {
    ...world,
    deps,
    revoked,
    state,
    register: async (spec: Partial<LeaseSpec> & Pick<LeaseSpec, 'token'>) =>
      world.store.transact((tx) =>
        registerLease(tx, deps, {
          ...SECRET,
          internal: { user: 'v-1' },
          ...spec,
        }),
      ),
    lease: (id: string) => world.store.read((tx) => getLease(tx, deps, id)),
    expireAll: async () => {
      for (let steps = 0; (await expireDue(world.store, deps)) > 0; steps++) {
        assert.ok(steps < 10_000, 'the expiry job does not end');
      }
    },
  };
}
