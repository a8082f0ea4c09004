/** `operator dr backup configure`: creates or changes a scheduled backup. */
import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { printSecret } from '../../../../output/print.ts';
import { splitArguments } from './client.ts';

export const backupConfigure = command({
  name: 'operator dr backup configure',
  synopsis: 'Creates or changes a scheduled backup',
  help: `
Usage: {program} operator dr backup configure [options] NAME [K=V...]

  Tests the destination, then saves and prints the configuration. The first
  full backup starts immediately. A directory must be shared by all nodes,
  also those of DR secondaries. "backup status" warns if it is not.

      $ {program} operator dr backup configure -to=/var/backups/holdfast nightly
      $ {program} operator dr backup configure nightly retain=30

  For a bucket the command reads AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY,
  AWS_SESSION_TOKEN, AWS_REGION and AWS_ENDPOINT_URL. Without keys the server
  uses its own AWS credentials, such as an IAM role:

      $ {program} operator dr backup configure -to=s3://backups/prod offsite

  The main settings, with their defaults:

      interval=24h             between full backups
      increment_interval=1m    between incremental backups; 0 disables them
      verify_interval=24h      between restore tests; 0 disables them
      retain=7                 full backups to keep, with their incrementals

  "{program} path-help sys/replication/dr/backup/config/NAME" lists all.
`,
  flags: flags({ to: { kind: 'string', usage: 'A directory on the server, or s3://BUCKET/PREFIX.' } }),
  output: ['format'],
  async run(call) {
    const { names, fields } = await splitArguments(call, call.flags.to);
    const path = `sys/replication/dr/backup/config/${exactly(1, names)}`;
    const client = await call.connect();
    if (Object.keys(fields).length > 0) {
      const answer = await orFail('Error configuring the backup', client.write(path, fields));
      for (const warning of answer?.warnings ?? []) call.terminal.warn(warning);
    }
    const settings = await orFail('Error reading the settings', client.read(path));
    if (settings === undefined) throw new Failure(2, 'No backup with this name exists. Create it with -to.');
    return printSecret(call.terminal, settings);
  },
});
