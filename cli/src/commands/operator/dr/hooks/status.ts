/** `operator dr hooks status`: the hooks, their deliveries, and where the public address leads. */
import { HOOK_EVENT_TYPES, type HooksStatus } from '@holdfast/api/hooks';
import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { orFail } from '../../../../failure.ts';
import { printData } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { requestDr } from '../responses.ts';

export const hooksStatus = command({
  name: 'operator dr hooks status',
  synopsis: 'Shows the hooks and their deliveries',
  help: `
Usage: {program} operator dr hooks status [options]

  Shows the hooks of the active node, their deliveries (newest first), and
  whether "public_addr" reaches the primary now. Only a hardened listener
  requires a token.

      $ {program} operator dr hooks status
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const status = await orFail(
      'Error reading the hooks',
      requestDr<HooksStatus>(await call.connect(), 'hooks'),
    );
    if (call.terminal.format !== 'table') return printData(call.terminal, status);
    const hooks = status.hooks.map(({ name, type, events }) => [
      name,
      type,
      events.length === HOOK_EVENT_TYPES.length ? 'all' : events.join(', '),
    ]);
    const deliveries = status.deliveries.map(({ event, epoch, hook, state, attempts, last_attempt, error }) =>
      [event, epoch, hook, state, attempts, last_attempt ?? '', error ?? ''].map(String),
    );
    const parts = [
      hooks.length === 0 ? 'No hooks are configured.' : table([['Hook', 'Type', 'Events'], ...hooks]),
      deliveries.length > 0 &&
        table([['Event', 'Epoch', 'Hook', 'State', 'Attempts', 'Last attempt', 'Error'], ...deliveries]),
      status.public_address?.summary,
    ];
    call.terminal.output(parts.filter(Boolean).join('\n\n'));
    return 0;
  },
});
