/** `operator dr backup delete`: deletes a backup schedule. */
import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { orFail } from '../../../../failure.ts';
import { printTree } from '../../../../output/print.ts';

export const backupDelete = command({
  name: 'operator dr backup delete',
  synopsis: 'Deletes a backup schedule',
  help: `
Usage: {program} operator dr backup delete [options] NAME

  Deletes the configuration of a backup. Its files are kept at the
  destination.

      $ {program} operator dr backup delete nightly
`,
  output: ['format'],
  async run(call) {
    const name = exactly(1, call.args);
    const client = await call.connect();
    await orFail('Error deleting the backup', client.delete(`sys/replication/dr/backup/config/${name}`));
    if (call.terminal.format !== 'table') return printTree(call.terminal, { deleted: name });
    call.terminal.output(
      `Success! Deleted the backup schedule (if it existed): ${name}. Its files are kept.`,
    );
    return 0;
  },
});
