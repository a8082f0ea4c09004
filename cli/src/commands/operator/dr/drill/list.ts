/** `operator dr drill list`: lists the drills of this cluster, or shows the record of one. */

import type { SignedDrill } from '@holdfast/api/drill';
import { atMostOne } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { printTree } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { requestDrData } from '../long-work.ts';
import { drillStatus, operationTokenFlag, withOperationToken, withTokenHint } from './client.ts';
import { recordText } from './print.ts';

export const drillList = command({
  name: 'operator dr drill list',
  synopsis: 'Lists the drills of this cluster, or shows the record of one',
  help: `
Usage: {program} operator dr drill list [options] [ID]

  Lists the drills of this cluster, or shows the record of one. The list ends
  with the public key that verifies the records.

      $ {program} operator dr drill list -dr-token="$token"
      $ {program} operator dr drill list -dr-token="$token" \\
          -format=json 20260301T031208000Z
`,
  flags: operationTokenFlag,
  output: ['format'],
  async run(call) {
    const id = atMostOne(call.args, '0-1');
    const client = await withOperationToken(await call.connect(), call);
    const { terminal } = call;
    if (id !== '') {
      const signed = await withTokenHint(
        client,
        requestDrData<SignedDrill>(client, 'Error reading the record', `drill/record/${id}`),
      );
      if (terminal.format !== 'table') return printTree(terminal, signed);
      terminal.output(recordText(signed.record));
      return 0;
    }
    const status = await drillStatus(client);
    if (terminal.format !== 'table') return printTree(terminal, status);
    const rows = status.drills.map((each) => [
      each.id,
      each.finished,
      each.time_to_serve_ms === 0 ? '' : `${each.time_to_serve_ms} ms`,
      each.passed ? 'passed' : `FAILED: ${each.error}`,
    ]);
    if (status.running !== null) rows.unshift([status.running.id, '', '', `running: ${status.running.step}`]);
    terminal.output(
      rows.length === 0
        ? 'No drills have been run on this cluster.'
        : table([['Drill', 'Finished', 'Time to serve', 'Result'], ...rows]),
    );
    terminal.output(`\nPublic key: ${status.public_key}`);
    return 0;
  },
});
