/** Reads of more secrets than either server caches, beside OpenBao with the same secrets. */
import { measurement } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { contest, WARM_REQUESTS } from '../rig/contest.ts';
import { dataSet, serverWithSet } from '../rig/data-set.ts';
import { load, reads } from '../rig/load.ts';
import { peerSet, peerWithSet } from '../rig/peer-set.ts';
import { peerOf, type Server } from '../rig/server.ts';

/** OpenBao caches 131,072 entries by default, and a secret is two. So many reads fill that cache. */
const CACHE_FILLING_READS = 80_000;

export const randomReads = measurement({
  about: 'CPU of a warm random read in a large data set, beside OpenBao with the same data',
  sizes: { secrets: 200_000, connections: 32, seconds: 3, rounds: 6 },
  async prepare(run, { secrets }) {
    await dataSet(run, secrets);
    const peer = peerOf(run);
    if (peer !== undefined) await peerSet(run, peer, secrets);
  },
  async measure(run, { secrets, connections, seconds, rounds }) {
    const peer = peerOf(run);
    const ours = await serverWithSet(run, 'server', secrets);
    await ours.open();
    const theirs = peer && { name: peer.name, server: await peerWithSet(run, peer, secrets) };
    for (const server of [ours, theirs?.server]) await server?.audit();
    // Each turn draws its secrets anew.
    const on = (server: Server) => () => load(run, server, { calls: reads(secrets), connections, seconds });
    await contest(run, {
      name: 'random KV read',
      rounds,
      ours: on(ours),
      other: theirs && { name: theirs.name, turn: on(theirs.server) },
      warmRequests: Math.max(WARM_REQUESTS, Math.min(secrets, CACHE_FILLING_READS)),
      cpuTarget: peer?.name.startsWith('OpenBao') ? atMost(0.65, 'ratio') : undefined,
    });
  },
});
