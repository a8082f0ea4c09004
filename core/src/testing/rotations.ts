/** What the tests of root key rotation do to a site, and ask of it. */
import { type Answer, DR, type Site, type Sites } from './sites.ts';

export const rotate = (sites: Sites, site: Site): Promise<Answer> =>
  sites.settle(site.write('sys/rotate/root'));

/** Its ID. */
export const rootKeyOf = (site: Site): string => site.vault.core.barrier.rootKeyInfo().id;

/** What readiness says of the root key; '' if nothing. */
export async function rootKeyCheck(site: Site, kind = DR): Promise<string> {
  const rows = (await site.read(`${kind}/verdict`)).rows('data.checks', 'subject', 'reason');
  return rows.filter((row) => row.startsWith('sys/rotate/root')).join();
}

/** A secondary that is behind then needs a Merkle sync. */
export async function dropWal(site: Site): Promise<void> {
  const { ledger } = site.vault.core.barrier;
  await site.write('sys/policy/last', { policy: '# The WAL keeps only this write.' });
  await ledger.truncateBefore(ledger.head().index);
}
