/** `operator raft snapshot unload ID`: deletes the server's copy of a loaded snapshot. */

import { OVERRIDES } from '@holdfast/api/overrides';
import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { LOADED_PATH } from '../../../recover/loaded.ts';

export const snapshotUnload = command({
  name: 'operator raft snapshot unload',
  synopsis: 'Unloads a loaded snapshot',
  help: `
Usage: {program} operator raft snapshot unload [options] SNAPSHOT_ID

  Frees the disk space of a loaded snapshot. Backups and recovered items are
  not affected.

      $ {program} list sys/storage/raft/snapshot-load
      $ {program} operator raft snapshot unload SNAPSHOT_ID
`,
  flags: flags({ force: { kind: 'bool', usage: OVERRIDES.unload } }),
  output: ['format'],
  async run(call) {
    const id = exactly(1, call.args).trim();
    if (!/^[\w-]+$/.test(id)) throw new Failure(1, 'Invalid snapshot ID');
    const client = await call.connect();
    const query = call.flags.force ? { force: 'true' } : {};
    await orFail('Error unloading the snapshot', client.delete(`${LOADED_PATH}/${id}`, query));
    if (call.terminal.format === 'table') call.terminal.output(`Success! Unloaded the snapshot ${id}`);
    return 0;
  },
});
