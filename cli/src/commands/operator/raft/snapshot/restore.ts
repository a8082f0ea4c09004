/** `operator raft snapshot restore FILE`: brings a server back to the state in a snapshot. */
import { createReadStream } from 'node:fs';
import type { Client } from '../../../../client/client.ts';
import { command } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { fileCause } from '../../../../input/file-cause.ts';
import { autoSealAdvice } from '../../restored-seal.ts';
import { oneFile, progressOf } from './one-file.ts';
import { sourceFile } from './source-file.ts';

export const snapshotRestore = command({
  name: 'operator raft snapshot restore',
  synopsis: 'Installs the provided snapshot, returning the server to the state defined in it',
  help: `
Usage: {program} operator raft snapshot restore [options] <snapshot_file>

  Restores a server from a snapshot. The server verifies the whole file before
  it replaces any data. Writes after the snapshot are kept as stranded writes
  ("{program} operator dr stranded").

      $ {program} operator raft snapshot restore backup.snap

  Restoring to a point before a rekey requires -force. The server stays
  unsealed, but the OLD unseal keys become valid again and the current ones
  stop working. First make sure that the key holders still have the old keys.

  A snapshot of another cluster also requires -force. The server is then
  sealed; unseal it with the keys of the snapshot:

      $ {program} operator raft snapshot restore -force backup.snap

  A server with an auto seal unseals itself if it has the key service of the
  snapshot. Otherwise submit the snapshot's recovery keys with
  "{program} operator unseal -recover".
`,
  flags: flags({
    force: {
      kind: 'bool',
      usage: 'Allow a snapshot whose unseal keys differ from those of the server.',
    },
  }),
  output: ['format'],
  async run(call) {
    const named = oneFile(call.args, 'Snapshot file name is required');
    await using source = await sourceFile(named).catch((error: unknown) => {
      throw new Failure(2, `Error opening snapshot file: open ${named}: ${fileCause(error)}`);
    });
    const { path, size } = source;
    const client = await call.connect();
    const done = client.settings.generate === undefined ? await doneText(client, path, call.flags.force) : '';
    const progress = progressOf(call.host, 'Restoring', size);
    const open = () => createReadStream(path).on('data', (bytes) => progress.add(bytes.length));
    const to = `sys/storage/raft/snapshot${call.flags.force ? '-force' : ''}`;
    try {
      const response = await orFail(
        'Error installing the snapshot',
        client.transfer('POST', to, { length: size, open }),
      );
      response.resume();
    } finally {
      progress.end();
    }
    if (call.terminal.format !== 'table') return 0;
    const advice = call.flags.force ? await autoSealAdvice(client, call.program) : undefined;
    call.terminal.output(advice === undefined ? done : `Success! Restored the snapshot. ${advice}`);
    return 0;
  },
});

/** What to say when it is done. Where the server stands is asked before: afterwards nobody knows. */
async function doneText(client: Client, path: string, force: boolean): Promise<string> {
  if (force) {
    return 'Success! Restored the snapshot. Only the unseal keys of the snapshot are valid now; if the server is sealed, unseal it with them. A DR secondary uses the previous keys until it has caught up.';
  }
  const done = 'Success! Restored the snapshot.';
  const { readSnapshotMeta } = await import('@holdfast/server/snapshot/inspect');
  const meta = await readSnapshotMeta(createReadStream(path));
  const health = await client.json('GET', 'sys/health').catch(() => undefined);
  const now = health?.get('last_wal');
  if (meta === undefined || typeof now !== 'number' || now <= meta.Index) return done;
  return `${done} The WAL index went from ${now} to ${meta.Index}; later writes that were still in the WAL are kept as stranded writes.`;
}
