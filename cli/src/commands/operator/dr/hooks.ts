/** The commands for failover hooks. */

import { HOOK_EVENT_TYPES, HOOK_TIMEOUT_MS_MAX, type HooksStatus, type HooksTest } from '@holdfast/api/hooks';
import { atMostOne, exactly } from '../../../arguments.ts';
import { command, group } from '../../../command.ts';
import { orFail } from '../../../failure.ts';
import { printData, printResult } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { operationTokenFlag, withOperationToken, withTokenHint } from './drill/client.ts';
import { requestDr } from './responses.ts';

export const hooks = group({
  name: 'operator dr hooks',
  synopsis: 'Tests the hooks of a cluster, and shows their deliveries',
  help: `
Usage: {program} operator dr hooks <subcommand> [options] [args]

  A hook is an HTTP call or a program that follows each change of the
  replication role, for example to move clients to a new primary. Hooks are
  set in the server's configuration file.

      $ {program} operator dr hooks test -dr-token="$token"
      $ {program} operator dr hooks status
`,
});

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

export const hooksTest = command({
  name: 'operator dr hooks test',
  synopsis: 'Sends a test event to the hooks',
  help: `
Usage: {program} operator dr hooks test [options] [NAME]

  The active node runs each hook once, or only the named one, with an event
  of the type "test". No role changes. The exit code is 2 if a hook fails.

  On a primary, your token needs the sudo capability:

      $ {program} operator dr hooks test

  Test the DR secondary too, because its hooks run in a failover:

      $ {program} operator dr hooks test -dr-token="$token"
`,
  flags: operationTokenFlag,
  output: ['format'],
  async run(call) {
    const name = atMostOne(call.args, '0-1');
    const client = await withOperationToken(await call.connect(), call);
    const { transport } = client.settings;
    // A retry would run the hooks again.
    const longTimeoutClient = client.with({
      transport: { ...transport, timeoutMs: transport.timeoutMs + HOOK_TIMEOUT_MS_MAX, maxRetries: 0 },
    });
    const tested = await withTokenHint(
      client,
      orFail('Error testing the hooks', requestDr<HooksTest>(longTimeoutClient, 'hooks/test', { name })),
    );
    printResult(call.terminal, tested, resultText(tested));
    return tested.ok ? 0 : 2;
  },
});

function resultText({ results, public_address }: HooksTest): string {
  const rows = results.map(({ hook, ok, ms, error }) => [
    hook,
    `${ms} ms`,
    ok ? 'passed' : `FAILED: ${error}`,
  ]);
  return [
    table([['Hook', 'Time', 'Result'], ...rows]),
    ...results.map(({ hook, output }) => output && `Output of ${hook}:\n${output.replace(/^/gm, '  ')}`),
    public_address?.summary,
  ]
    .filter(Boolean)
    .join('\n\n');
}
