/** Tokens and leases for unit tests. */
import assert from 'node:assert/strict';
import { badRequest } from '../../../base/refusal.ts';
import type { TokenDeps } from '../../tokens/deps.ts';
import { HOUR_MS, tokenWorld } from '../../tokens/testing/world.ts';
import type { TokenEntry } from '../../tokens/token.ts';
import type { SecretLease } from '../lease.ts';
import { getLease } from '../lookup.ts';
import { type LeaseSpec, registerLease } from '../register.ts';
import { type RenewedLease, renewLease, renewToken } from '../renew.ts';
import { revokePrefix } from '../revoke-prefix.ts';
import type { RevokeSecret } from '../secret-revoker.ts';
import { expireDue } from './expire.ts';

export const LIMITS = { defaultTtlMs: HOUR_MS, maxTtlMs: 10 * HOUR_MS };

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
    /** By default the secret has a token of its own, which lives for 100 hours. */
    async register(spec: Partial<LeaseSpec> = {}) {
      const token = spec.token ?? (await world.create({ ttlMs: 100 * HOUR_MS })).entry;
      return world.store.transact((tx) =>
        registerLease(tx, deps, { ...SECRET, internal: { user: 'v-1' }, ...spec, token }),
      );
    },
    renew: (id: string, incrementMs: number, applied?: RenewedLease) =>
      world.store.transact((tx) => renewLease(tx, deps, id, { incrementMs, limits: LIMITS }, applied)),
    renewToken: (entry: TokenEntry, incrementMs = 0) =>
      world.store.transact((tx) => renewToken(tx, deps, entry, { incrementMs, limits: LIMITS })),
    revokePrefix: (prefix: string, leasesMax: number, force = false) =>
      world.store.transact((tx) => revokePrefix(tx, deps, prefix, { force, leasesMax })),
    lease: (id: string) => world.store.read((tx) => getLease(tx, deps, id)),
    expireAll: async () => {
      for (let steps = 0; (await expireDue(world.store, deps)) > 0; steps++) {
        assert.ok(steps < 10_000, 'the expiry job does not end');
      }
    },
  };
}
