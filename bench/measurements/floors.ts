/** How close the cost of a request is to the lower bounds set by the platform and the disk. */
import { join } from 'node:path';
import { measurement } from '../measurement.ts';
import { contest } from '../rig/contest.ts';
import { bareSyncs } from '../rig/in-process.ts';
import { load, loadListener, reads, writes } from '../rig/load.ts';
import { startProgram } from '../rig/program.ts';
import { Server } from '../rig/server.ts';

const BARE = join(import.meta.dirname, '../rig/bare-https-main.ts');

export const floors = measurement({
  about: 'KV read beside bare HTTPS of Node.js, and a lone durable write beside bare fdatasync',
  sizes: { secrets: 1000, connections: 32, seconds: 2, rounds: 2 },
  async measure(run, { secrets, connections, seconds, rounds }) {
    const bare = await startProgram(run, (address, tls) => [
      process.execPath,
      BARE,
      address,
      tls.certFile,
      tls.keyFile,
    ]);
    const server = await Server.withSecrets(run, secrets);
    const reading = { calls: reads(secrets), connections, seconds };
    await contest(run, {
      name: 'KV read',
      rounds,
      ours: () => load(run, server, reading),
      other: { name: 'bare HTTPS', turn: () => loadListener(run, bare, reading) },
    });
    await contest(run, {
      name: 'durable KV write, one connection',
      rounds,
      ours: () => load(run, server, { calls: writes(secrets), connections: 1, seconds }),
      other: { name: 'bare fdatasync', native: true, turn: () => bareSyncs(run.scratch, seconds) },
    });
  },
});
