/** The commands for audit devices. */

import { exactly } from '../arguments.ts';
import { sanitizePath, withTrailingSlash } from '../client/address.ts';
import { parseSecret } from '../client/secret.ts';
import { command, group } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { textValues } from '../input/key-values.ts';
import { goValue } from '../output/go-format.ts';
import { printTree } from '../output/print.ts';
import { table } from '../output/table.ts';
import { isMap, mapOf, type Struct, sortedEntries, type TreeMap, textOf } from '../output/tree.ts';

export const audit = group({
  name: 'audit',
  synopsis: 'Interact with audit devices',
  help: `
Usage: {program} audit <subcommand> [options] [args]

  Lists, enables and disables audit devices, which log every request and
  response.

      $ {program} audit list
      $ {program} audit enable file file_path=/var/log/audit.log
`,
});

export const auditList = command({
  name: 'audit list',
  synopsis: 'Lists enabled audit devices',
  help: `
Usage: {program} audit list [options]

  Lists the enabled audit devices.

      $ {program} audit list
      $ {program} audit list -detailed
`,
  flags: { detailed: { kind: 'bool', usage: 'Show options and whether the device is replicated.' } },
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const answer = await orFail('Error listing audits', client.request('GET', 'sys/audit'));
    const devices = sortedEntries(mapOf(parseSecret(answer.body)?.data)).flatMap(([path, device]) =>
      isMap(device) ? [[path, device] as const] : [],
    );
    if (call.terminal.format !== 'table') {
      return printTree(call.terminal, new Map(devices.map(([path, device]) => [path, struct(path, device)])));
    }
    if (devices.length === 0) {
      call.terminal.output('No audit devices are enabled.');
      return 2;
    }
    const { detailed } = call.flags;
    const header = detailed
      ? ['Path', 'Type', 'Description', 'Replication', 'Options']
      : ['Path', 'Type', 'Description'];
    call.terminal.output(table([header, ...devices.map(([path, device]) => row(path, device, detailed))]));
    return 0;
  },
});

function row(path: string, device: TreeMap, detailed: boolean): readonly string[] {
  const simple = [path, textOf(device.get('type')), textOf(device.get('description'))];
  if (!detailed) return simple;
  const options = sortedEntries(mapOf(device.get('options'))).map(
    ([key, value]) => `${key}=${goValue(value)}`,
  );
  return [...simple, device.get('local') === true ? 'local' : 'replicated', options.join(' ')];
}

function struct(path: string, device: TreeMap): Struct {
  return {
    type: textOf(device.get('type')),
    description: textOf(device.get('description')),
    options: device.get('options') ?? null,
    local: device.get('local') ?? false,
    path: textOf(device.get('path')) || path,
  };
}

export const auditEnable = command({
  name: 'audit enable',
  synopsis: 'Enables an audit device',
  help: `
Usage: {program} audit enable [options] TYPE [CONFIG K=V...]

  Enables an audit device. Options are K=V pairs, as in the "write" command.

      $ {program} audit enable file file_path=/var/log/audit.log
`,
  flags: {
    description: { kind: 'string', usage: 'Description of the device.' },
    local: {
      kind: 'bool',
      usage:
        'Mark the device as local: it is replicated to DR secondaries, but not to performance secondaries.',
    },
    path: { kind: 'string', usage: 'Path of the device. The default is its type.' },
  },
  async run(call) {
    const type = (call.args[0] ?? '').trim();
    if (type === '') {
      throw new Failure(
        1,
        "Error enabling audit device: audit type missing. Valid types include 'file', 'socket' and 'syslog'.",
      );
    }
    const path = withTrailingSlash(call.flags.path || type);
    const options = await textValues(call.stdin, call.args.slice(1), 'Failed to parse K=V data');
    const client = await call.connect();
    const body = { type, description: call.flags.description, options, local: call.flags.local };
    await orFail('Error enabling audit device', client.request('PUT', `sys/audit/${path}`, { body }));
    call.terminal.output(`Success! Enabled the ${type} audit device at: ${path}`);
  },
});

export const auditDisable = command({
  name: 'audit disable',
  synopsis: 'Disables an audit device',
  help: `
Usage: {program} audit disable [options] PATH

  Disables an audit device. Existing audit logs are kept. PATH is the path of
  the device, not its type.

      $ {program} audit disable file/
`,
  async run(call) {
    const path = withTrailingSlash(sanitizePath(exactly(1, call.args)));
    const client = await call.connect();
    await orFail('Error disabling audit device', client.request('DELETE', `sys/audit/${path}`));
    call.terminal.output(`Success! Disabled audit device (if it was enabled) at: ${path}`);
  },
});
