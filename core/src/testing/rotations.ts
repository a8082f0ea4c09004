/** Shared operations and queries of the root key rotation tests. */
import { type Answer, DR, type Site, type Sites } from './sites.ts';

export const rotate = (sites: Sites, site: Site): Promise<Answer> =>
  sites.settle(site.write('sys/rotate/root'));

/** Returns the ID of the site's root key. */
export const rootKeyOf = (site: Site): string => site.vault.core.barrier.rootKeyInfo().id;

/** Returns the readiness message about the root key, or '' if there is none. */
export async function rootKeyCheck(site: Site, kind = DR): Promise<string> {
  const rows = (await site.read(`${kind}/verdict`)).rows('data.checks', 'subject', 'reason');
  return rows.filter((row) => row.startsWith('sys/rotate/root')).join();
}

/** Drops the retained WAL. A secondary that is behind then needs a Merkle sync. */
export async function dropWal(site: Site): Promise<void> {
  const { ledger } = site.vault.core.barrier;
  await site.write('sys/policy/last', { policy: '# The WAL keeps only this write.' });
  await ledger.truncateBefore(ledger.head().index);
}
