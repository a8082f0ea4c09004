/** Sites of one performance replication set. */

import { createRootToken } from '../model/tokens/create.ts';
import { tokenDeps } from '../requests/kernel/core.ts';
import { PERFORMANCE, type Site, Sites } from './sites.ts';
import { LAYOUTS, type Layout } from './stores.ts';

export class Regions extends Sites {
  /** A performance primary `a` with `kv/` (version 2), and its secondary `b`. `prepare` runs on `a` before `b` joins. */
  static async joined(prepare?: (primary: Site) => Promise<unknown>, layouts: readonly Layout[] = LAYOUTS) {
    const regions = new Regions();
    regions.layouts = layouts;
    const a = await regions.add('a');
    const b = await regions.add('b');
    await a.write('sys/mounts/kv', { type: 'kv-v2' });
    await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
    await prepare?.(a);
    await regions.join(a, b);
    return { regions, a, b, clock: regions.env.clock };
  }

  /** Enables `secondary`, and gives it a root token of its own. */
  async join(primary: Site, secondary: Site): Promise<void> {
    const token = await this.activationToken(primary, secondary.name);
    await this.settle(secondary.write(`${PERFORMANCE}/secondary/enable`, { token }));
    await this.inStep(primary, secondary);
    const { core } = secondary.vault;
    const root = await core.store.transact((tx) => createRootToken(tx, tokenDeps(core)));
    secondary.keys = { unseal: primary.keys.unseal, root };
  }

  /** Returns a new performance secondary of `primary`. */
  async addRegion(primary: Site, name: string): Promise<Site> {
    const secondary = await this.add(name);
    await this.join(primary, secondary);
    return secondary;
  }

  /** Cuts the link of a performance secondary, once it has every shared write. */
  async separate(primary: Site, secondary: Site): Promise<void> {
    await this.inStep(primary, secondary);
    this.network.cut(primary.address, secondary.address);
  }

  /** Heals that link, and waits until the secondary is in step. */
  reunite(primary: Site, secondary: Site): Promise<void> {
    this.network.heal(primary.address, secondary.address);
    return this.inStep(primary, secondary);
  }

  /** Points `secondary` at `primary` with a new activation token. */
  async follow(primary: Site, secondary: Site, id = secondary.name): Promise<void> {
    const token = await this.activationToken(primary, id);
    await this.settle(secondary.write(`${PERFORMANCE}/secondary/update-primary`, { token }));
    await this.inStep(primary, secondary);
  }

  async activationToken(primary: Site, id: string): Promise<string> {
    return (await primary.write(`${PERFORMANCE}/primary/secondary-token`, { id })).text('wrap_info.token');
  }

  /** Waits until the secondary has every shared write, and the Merkle roots have matched. */
  inStep(primary: Site, secondary: Site): Promise<void> {
    return this.until(`${secondary.name} is in step with ${primary.name}`, async () => {
      const [from, to] = [await performanceStatus(primary), await performanceStatus(secondary)];
      return to('state') === 'stream-wals' && to('last_remote_wal') === from('last_performance_wal');
    });
  }
}

/** The fields of the status, by dotted path. */
export async function performanceStatus(site: Site): Promise<(path: string) => unknown> {
  const answer = await site.read(`${PERFORMANCE}/status`);
  return (path) => answer.at(`data.${path}`);
}
