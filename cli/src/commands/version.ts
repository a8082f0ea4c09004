/** The commands that show versions. */

import { listKeys } from '../client/secret.ts';
import { command } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { goValue } from '../output/go-format.ts';
import { printSecret } from '../output/print.ts';
import { table } from '../output/table.ts';
import { mapOf } from '../output/tree.ts';
import { versionText } from '../release.ts';

export const version = command({
  name: 'version',
  synopsis: 'Prints the version of this program',
  help: `
Usage: {program} version

  Prints the version of this CLI. For the version of the server, use
  "{program} status".

      $ {program} version
`,
  hidden: true,
  passthrough: true,
  async run(call) {
    call.terminal.output(versionText(call.host.env, call.program));
  },
});

export const versionHistory = command({
  name: 'version-history',
  synopsis: 'Prints the version history of the target server',
  help: `
Usage: {program} version-history [options]

  Lists the server versions that have run on this cluster's data, with their
  installation times.

      $ {program} version-history
`,
  output: ['format'],
  async run(call) {
    const client = await call.connect();
    const secret = await orFail('Error reading version history', client.list('sys/version-history'));
    const keys = listKeys(secret);
    if (secret === undefined || keys === undefined)
      throw new Failure(2, 'Invalid response returned from Vault');
    if (call.terminal.format !== 'table') return printSecret(call.terminal, secret);
    const info = mapOf(secret.data?.get('key_info'));
    const rows = keys.map((key) => {
      const one = mapOf(info.get(key));
      return [key, goValue(one.get('timestamp_installed')), goValue(one.get('build_date'))];
    });
    call.terminal.output(table([['Version', 'Installation Time', 'Build Date'], ...rows]));
    return 0;
  },
});
