/** `operator dr hooks test`: runs the hooks without a role change. */
import { HOOK_TIMEOUT_MS_MAX, type HooksTest } from '@holdfast/api/hooks';
import { atMostOne } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { orFail } from '../../../../failure.ts';
import { printData } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { operationTokenFlag, withOperationToken, withTokenHint } from '../drill/client.ts';
import { requestDr } from '../responses.ts';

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
    if (call.terminal.format === 'table') call.terminal.output(resultText(tested));
    else printData(call.terminal, tested);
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
