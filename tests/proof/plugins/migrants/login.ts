import assert from 'node:assert/strict';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import { insist, type Site } from '../../../../tools/cluster/site.ts';
import type { Migrant } from '../migrant.ts';

/** Each later login must get the entity, policies and metadata that Vault gave. `logIn` returns the `auth` of a response. */
export async function migratingLogin(vault: Site, logIn: (site: Site) => Promise<AnyJson>): Promise<Migrant> {
  const first = await logIn(vault);
  assert.deepEqual(first.policies, ['app', 'default']);
  const lookUp = (site: Site, token: string) => site.statusOf('auth/token/lookup-self', token);
  return {
    async use(site) {
      const auth = await logIn(site);
      for (const field of ['entity_id', 'policies', 'metadata', 'lease_duration', 'renewable'])
        assert.deepEqual(auth[field], first[field], field);
      assert.equal(await lookUp(site, auth.client_token), 200);
    },
    async revoke(site) {
      const token = first.client_token;
      if (first.renewable) await insist(site, 'auth/token/renew', { token });
      assert.equal(await lookUp(site, token), 200);
      await insist(site, 'auth/token/revoke', { token });
      assert.equal(await lookUp(site, token), 403);
    },
  };
}
