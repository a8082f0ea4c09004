/** Writes with PostgreSQL as the storage. The database syncs each commit and shares the core of the load. */
import { needPostgresql } from '../../tools/need.ts';
import { measurement } from '../measurement.ts';
import { atLeast } from '../results/figure.ts';
import { contest } from '../rig/contest.ts';
import { load, writes } from '../rig/load.ts';
import { startDatabase } from '../rig/postgresql.ts';
import { peerOf, Server, type ServerOptions } from '../rig/server.ts';

export const postgresql = measurement({
  about: 'writes stored in PostgreSQL, beside the embedded engine and beside OpenBao on PostgreSQL',
  sizes: { secrets: 10_000, connections: 32, seconds: 3, rounds: 3 },
  prepare(run) {
    needPostgresql();
    peerOf(run);
  },
  async measure(run, { secrets, connections, seconds, rounds }) {
    const inDatabase = async () => ({ postgresql: (await startDatabase(run)).url('?sslmode=disable') });
    const writing = async (options: ServerOptions) => {
      const server = await Server.withSecrets(run, 0, options);
      return () => load(run, server, { calls: writes(secrets), connections, seconds });
    };
    const ours = await writing({ storage: await inDatabase() });
    const embedded = { name: 'embedded', turn: await writing({}) };
    await contest(run, { name: 'KV write, by storage', rounds, ours, other: embedded });
    const peer = peerOf(run);
    if (peer === undefined) return;
    const other = { ...peer, turn: await writing({ peer, storage: await inDatabase() }) };
    await contest(run, { name: 'KV write, by product', rounds, ours, other, target: atLeast(1.5, 'ratio') });
  },
});
