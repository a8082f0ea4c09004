/** Sites that each have a seal of their own, and a key service that a test can break. */
import assert from 'node:assert/strict';
import type { Check } from '@holdfast/api/failover';
import type { Json } from '../model/logical/request.ts';
import { sealsOf, TestKeyService } from '../storage/seal/testing/key-service.ts';
import { DR, type Site, type SiteSeal, Sites } from './sites.ts';

export type SealKind = 'shamir' | 'auto' | 'strict';

/** `service` is not configured on a site with a Shamir seal. */
export type SealedSite = Site & { readonly service: TestKeyService; readonly seal: SiteSeal };

export class SealedSites extends Sites {
  /** A primary with `kv/app`, and its secondary. Their key services differ in type and key. */
  static async mixedPair(ofPrimary: SealKind, ofSecondary: SealKind) {
    const sites = new SealedSites();
    const a = await sites.primary('a', ofPrimary);
    const b = await sites.site('b', ofSecondary, new TestKeyService(sites.env, 'awskms'));
    await sites.enable(a, b);
    return { sites, a, b };
  }

  async site(name: string, kind: SealKind, service = new TestKeyService(this.env)): Promise<SealedSite> {
    const settings = kind === 'shamir' ? sealsOf() : sealsOf(service.wrapper());
    const seal = { settings, strict: kind === 'strict' };
    return Object.assign(await this.add(name, {}, seal), { service, seal });
  }

  async primary(name: string, kind: SealKind): Promise<SealedSite> {
    const site = await this.site(name, kind);
    await site.write('sys/mounts/kv', { type: 'kv' });
    await site.write('kv/app', { value: 'kept' });
    await site.write(`${DR}/primary/enable`);
    return site;
  }

  /** Restarts `site`. It must open by its own seal: an auto seal without keys, a Shamir seal with `site.keys`. */
  async reopen(site: SealedSite): Promise<void> {
    await this.settle(site.restart());
    if (site.seal.settings.wrappers.length === 0) await this.unseal(site);
    await this.untilServing(site);
  }

  async unseal(site: Site, options: Json = {}): Promise<void> {
    const answer = await this.settle(site.write('sys/unseal', { key: site.keys.unseal, ...options }));
    assert.equal(answer.at('sealed'), false);
  }

  untilServing(site: Site): Promise<unknown> {
    return this.until(`${site.name} serves`, () => site.vault.core.activeSince() !== undefined);
  }

  /** Migrates `site` from its key service to a Shamir seal. */
  async migrateToShamir(site: SealedSite): Promise<void> {
    site.seal.settings = sealsOf(site.service.wrapper({ disabled: true }));
    await this.settle(site.restart());
    await this.unseal(site, { migrate: true });
    site.seal.settings = sealsOf();
    await this.reopen(site);
  }

  async checks(site: Site, name: Check['name']): Promise<readonly Check[]> {
    const { checks } = await this.settle(site.vault.core.replication.readiness());
    return checks.filter((check) => check.name === name);
  }
}
