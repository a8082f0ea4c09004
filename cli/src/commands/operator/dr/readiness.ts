/** `operator dr readiness`: whether this cluster can take over, with the result of each check. */
import type { Readiness } from '@holdfast/api/failover';
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { printData } from '../../../output/print.ts';
import { orFailWithServingCluster } from './known-clusters.ts';
import { checksText, requestDr } from './responses.ts';

export const drReadiness = command({
  name: 'operator dr readiness',
  synopsis: 'Shows the failover readiness of this cluster',
  help: `
Usage: {program} operator dr readiness [options]

  Shows whether this cluster is ready for a failover. "Complete until" is its
  recovery point (RPO): a failover may lose the writes after that time. Each
  readiness check reports "go" (pass), "warn" or "stop" (fail), with a reason
  and a remedy. The "equality" check compares the Merkle roots of primary and
  secondary. Only a hardened listener requires a token. The exit code is 2 if
  a check fails.

      $ {program} operator dr readiness
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const readiness = await orFailWithServingCluster(
      call,
      client,
      'Error reading the readiness',
      // Every stored on-call policy grants this name of the path.
      requestDr<Readiness>(client, 'verdict'),
    );
    if (call.terminal.format === 'table')
      call.terminal.output(`${readiness.summary}\n\n${checksText(readiness.checks)}`);
    else printData(call.terminal, readiness);
    return readiness.state === 'stop' ? 2 : 0;
  },
});
