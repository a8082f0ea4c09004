/** Shared steps of the key, restore and DR tests on the sites of a performance replication set. */

import type { SafetySettings } from '../../replication/dr/safety/settings.ts';
import type { Snapshot } from '../../replication/testing/snapshot.ts';
import type { TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { sealsOf } from '../../storage/seal/testing/key-service.ts';
import { performanceStatus, type Regions } from '../regions.ts';
import { restoreOn } from '../restore.ts';
import { type Answer, DR, type Site, type SiteSeal, type Sites } from '../sites.ts';

export const put = (site: Site, name: string, value: string): Promise<Answer> =>
  site.write(`kv/data/${name}`, { data: { value } });

export const get = async (site: Site, name: string): Promise<unknown> =>
  (await site.read(`kv/data/${name}`)).at('data.data.value');

export const statusOf = async (site: Site, field: string): Promise<unknown> =>
  (await performanceStatus(site))(field);

export const autoSeal = (service: TestKeyService, strict = false): SiteSeal => ({
  settings: sealsOf(service.wrapper()),
  strict,
});

/** Makes `primary` a DR primary, and returns its new DR secondary. */
export async function addDrSecondary(
  regions: Regions,
  primary: Site,
  name: string,
  { safety, seal }: { readonly safety?: Partial<SafetySettings>; readonly seal?: SiteSeal } = {},
): Promise<Site> {
  const secondary = await regions.add(name, safety, seal);
  if ((await primary.status('mode')) === 'disabled')
    await regions.settle(primary.write(`${DR}/primary/enable`));
  await regions.enable(primary, secondary);
  return secondary;
}

/** A DR secondary of `primary` that gets no further write. */
export async function cutOffSpare(regions: Regions, primary: Site): Promise<Site> {
  const spare = await addDrSecondary(regions, primary, 'spare');
  await regions.env.clock.advance(2000);
  await regions.part(primary, spare);
  return spare;
}

/** Restarts `site`, and unseals it with `key`. Without one, its auto seal must do that. */
export async function reopen(regions: Regions, site: Site, key?: string): Promise<void> {
  await regions.settle(site.restart());
  if (key !== undefined) await regions.settle(site.write('sys/unseal', { key }));
  await regions.until(`${site.name} serves`, () => site.vault.core.activeSince() !== undefined);
}

/** Rekeys a Shamir seal. The last response has the new key. */
export async function rekey(regions: Regions, site: Site): Promise<Answer> {
  const started = await regions.settle(
    site.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 }),
  );
  const nonce = started.text('nonce');
  const done = await regions.settle(site.write('sys/rekey/update', { key: site.keys.unseal, nonce }));
  site.keys = { ...site.keys, unseal: done.text('keys.0') };
  return done;
}

export function restore(
  regions: Regions,
  site: Site,
  snapshot: Snapshot,
  force = false,
  revivesCredentials = false,
): Promise<unknown> {
  return regions.settle(restoreOn(site, snapshot, { force, revivesCredentials, replacesOriginal: true }));
}

export function untilValue(
  regions: Regions,
  site: Site,
  name: string,
  value: string | undefined,
): Promise<void> {
  return regions.until(`${name} is ${value} on ${site.name}`, async () => {
    const answer = await regions.settle(site.read(`kv/data/${name}`));
    return answer.status < 500 && answer.at('data.data.value') === value;
  });
}

export async function batchToken(site: Site): Promise<string> {
  const made = await site.write('auth/token/create-orphan', { type: 'batch', policies: ['default'] });
  return made.text('auth.client_token');
}

export async function accepts(site: Site, token: string): Promise<boolean> {
  return (await site.send('read', 'auth/token/lookup-self', {}, token)).status === 200;
}

/** Waits until `pending` is all that `site` has yet to replace after a root key rotation. */
export function untilRenewed(sites: Sites, site: Site, ...pending: string[]): Promise<void> {
  return sites.until(
    `${site.name} has renewed all but [${pending}]`,
    async () =>
      (await sites.settle(site.read('sys/key-status'))).text('data.credentials_pending') === String(pending),
  );
}
