/** Refreshes CRLs that came from a URL when they are out of date. The old CRL stays in force until then. */

import type { Slot } from '../../../base/memory.ts';
import { redactedUrl } from '../../../base/outside.ts';
import { Fault } from '../../../base/refusal.ts';
import type { BackendJob } from '../../../model/logical/backend.ts';
import type { JobContext } from '../../../model/logical/instance.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { reasonOf } from '../jose/fetch.ts';
import { fetchedList, getOrigin, LISTS, putList, type Write } from './lists.ts';

type Outdated = { readonly name: string; readonly url: string };

/** The names of the lists that are being fetched. */
const FETCHING: Slot<Set<string>> = { create: () => new Set() };

/** Each list is fetched in a task of its own: a server that does not respond delays only its own list. */
export const crlRefreshJob: BackendJob = {
  name: 'CRL refresh',
  // As in Vault.
  intervalMs: 60_000,
  async step({ instance, env, spawn, spawnCapacity }) {
    const outdated = await instance.store.read(async (tx) =>
      outdatedLists(await instance.view(tx), env.clock.now()),
    );
    for (const list of outdated) {
      const fetching = instance.memory(FETCHING);
      if (fetching.has(list.name) || spawnCapacity() === 0) continue;
      fetching.add(list.name);
      spawn((job) => fetchNewer(job, list).finally(() => fetching.delete(list.name)));
    }
  },
};

async function outdatedLists(view: ReadTx, now: number): Promise<readonly Outdated[]> {
  const found: Outdated[] = [];
  for (const name of await view.list(LISTS)) {
    const { url, nextUpdate = 0 } = (await getOrigin(view, name)) ?? {};
    if (url !== undefined && nextUpdate <= now) found.push({ name, url });
  }
  return found;
}

async function fetchNewer(job: JobContext, { name, url }: Outdated): Promise<void> {
  const { instance, env } = job;
  try {
    const list = await fetchedList(job, url);
    const write: Write = (work) => instance.store.transact(async (tx) => work(await instance.view(tx)));
    // It may have been changed or deleted meanwhile.
    const now = await instance.store.read(async (tx) => getOrigin(await instance.view(tx), name));
    if (now?.url !== url) return;
    // A cache or a restored server may publish an earlier list, which lacks the latest revocations.
    if ((list.nextUpdate ?? Number.POSITIVE_INFINITY) < (now.nextUpdate ?? 0)) {
      throw new Fault(`${redactedUrl(url)} has an older CRL than the stored one`);
    }
    await putList(write, name, list, url);
  } catch (failure) {
    const reason = reasonOf(failure);
    if (reason === undefined) throw failure;
    env.log.named('auth.cert').write('warn', 'a revocation list is out of date', { name, reason });
  }
}
