import type { SourceDetails } from '@holdfast/api/warm-standby';
import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { printData } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { operationTokenFlag, withOperationToken, withTokenHint } from '../drill/client.ts';
import { requestDrData } from '../long-work.ts';
import { optionalRow } from '../rows.ts';
import { findingParagraphs, sourceRows, stateText } from './print.ts';

export const sourceStatus = command({
  name: 'operator dr source status',
  synopsis: 'Shows the settings of this warm standby, and what is not converted',
  help: `
Usage: {program} operator dr source status [options]

  Shows the settings and the exclusions, what differs from the source, and the
  paths that stop the conversion. It requires a DR operation token; before the
  first conversion, your own token. "operator dr status" needs none.

      $ {program} operator dr source status -dr-token=- < token.txt
`,
  flags: operationTokenFlag,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await withOperationToken(await call.connect(), call);
    const details = await withTokenHint(
      client,
      requestDrData<SourceDetails>(client, 'Error reading the settings', 'source'),
    );
    if (call.terminal.format !== 'table') return printData(call.terminal, details);
    const settings = table([
      ['Key', 'Value'],
      ...sourceRows(details.status),
      ['Credential', details.auth],
      ...optionalRow('TLS Server Name', details.tls_server_name || null),
    ]);
    call.terminal.output([settings, ...findingParagraphs(details), stateText(details.status)].join('\n\n'));
    return 0;
  },
});
