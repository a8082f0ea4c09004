/** `audit enable TYPE [K=V...]`. */
import { withTrailingSlash } from '../../client/address.ts';
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { textValues } from '../../input/key-values.ts';

export const auditEnable = command({
  name: 'audit enable',
  synopsis: 'Enables an audit device',
  help: `
Usage: {program} audit enable [options] TYPE [CONFIG K=V...]

  Enables an audit device. Options are K=V pairs, as in the "write" command.

      $ {program} audit enable file file_path=/var/log/audit.log
`,
  flags: flags({
    description: { kind: 'string', usage: 'Description of the device.' },
    local: {
      kind: 'bool',
      usage:
        'Mark the device as local: it is replicated to DR secondaries, but not to performance secondaries.',
    },
    path: { kind: 'string', usage: 'Path of the device. The default is its type.' },
  }),
  async run(call) {
    const type = (call.args[0] ?? '').trim();
    if (type === '') {
      throw new Failure(
        1,
        "Error enabling audit device: audit type missing. Valid types include 'file', 'socket' and 'syslog'.",
      );
    }
    const path = withTrailingSlash(call.flags.path || type);
    const stdin = call.nonInteractive ? undefined : call.host.stdin;
    const options = await textValues(stdin, call.args.slice(1), 'Failed to parse K=V data');
    const client = await call.connect();
    const body = { type, description: call.flags.description, options, local: call.flags.local };
    await orFail('Error enabling audit device', client.request('PUT', `sys/audit/${path}`, { body }));
    call.terminal.output(`Success! Enabled the ${type} audit device at: ${path}`);
    return 0;
  },
});
