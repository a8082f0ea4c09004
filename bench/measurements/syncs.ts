/** Syncs of the disk for each acknowledged write. strace stops the server at these calls alone, so groups form as usual. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needPrograms } from '../../tools/need.ts';
import { measurement } from '../measurement.ts';
import { load, writes } from '../rig/load.ts';
import { type Peer, peerOf, Server } from '../rig/server.ts';
import { alternate } from '../rig/turns.ts';

export const syncs = measurement({
  about: 'calls of fsync and fdatasync for each write, beside OpenBao',
  sizes: { secrets: 500, connections: 32, seconds: 1, rounds: 1 },
  prepare(run) {
    needPrograms('strace');
    peerOf(run);
  },
  async measure(run, { secrets, connections, seconds, rounds }) {
    const traced = async (peer?: Peer) => {
      const file = join(run.scratch, peer === undefined ? 'our-syncs' : 'their-syncs');
      const prefix = [
        'strace',
        '-Df',
        '--seccomp-bpf',
        '--trace=fsync,fdatasync',
        '--signal=none',
        '-o',
        file,
      ];
      const server = await Server.withSecrets(run, secrets, { prefix, ...(peer && { peer }) });
      const counted = (): number => readFileSync(file, 'latin1').match(/sync\(/g)?.length ?? 0;
      return async (atOnce: number) => {
        const before = counted();
        const { count } = await load(run, server, { calls: writes(secrets), connections: atOnce, seconds });
        return { syncs: (counted() - before) / count };
      };
    };
    const peer = peerOf(run);
    const ours = await traced();
    const theirs = peer && (await traced(peer));
    for (const atOnce of new Set([1, connections])) {
      const other = peer && theirs && { name: peer.name, turn: () => theirs(atOnce) };
      const tell = await alternate(run, rounds, () => ours(atOnce), other);
      tell('syncs', `for a write, ${atOnce} at once`, 'syncs');
    }
  },
});
