/** Two complete servers with a witness, which each reaches over a network link of its own. */

import type { SettingsChange } from '../replication/dr/witness/settings.ts';
import { MemoryWitness } from '../replication/dr/witness/testing/memory-witness.ts';
import { type Site, Sites } from './sites.ts';

export const TTL_MS = 4000;
export const DELAY_MS = 6000;

export const put = (site: Site) => site.send('update', 'kv/data/x', { data: { v: 1 } });
export const viewOf = (site: Site) => site.vault.core.replication.witness.view();
export const isPrimary = (site: Site) => site.vault.core.replication.drMode() === 'primary';

/** Armed, unless the mode is `off`. */
export async function witnessedPair(change: SettingsChange = {}, sites = new Sites()) {
  const first = new MemoryWitness();
  const witness = { a: first, b: first.client(), c: first.client() };
  sites.witness = (name) => new Map(Object.entries(witness)).get(name);
  const pair = await Sites.pair({}, sites);
  const { a, b, clock } = pair;
  // Readiness does not know this engine, so the pair would not arm.
  await sites.settle(a.send('delete', 'sys/mounts/accounts'));
  const configure = (next: SettingsChange, site = a) =>
    sites.settle(site.vault.core.replication.witness.configure(next));
  const armed = (site = a) => sites.until('armed', () => viewOf(site).armed);
  await configure({ mode: 'on', ttlMs: TTL_MS, delayMs: DELAY_MS, ...change });
  if (change.mode !== 'off') await armed();
  return {
    ...pair,
    witness,
    configure,
    armed,
    pass: (ms: number) => clock.advance(ms),
    write: async (site: Site) => (await sites.settle(put(site))).status,
    cut: () => sites.network.cut(a.address, b.address),
    isolate() {
      witness.a.link = 'silent';
      sites.network.cut(a.address, b.address);
    },
    restart: (site: Site, image?: Site['volume']) => sites.reboot(site, image),
  };
}
