/** `operator dr stranded export`: the writes of a stranded set, a line of JSON each. */
import { atMostOne } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { compactJson } from '../../../../output/json.ts';
import { isList, numberOf } from '../../../../output/tree.ts';
import { DR_TOKEN_FLAG } from '../secret-flag.ts';
import { strandedClient } from './client.ts';

const PAGE = '500';

export const drStrandedExport = command({
  name: 'operator dr stranded export',
  synopsis: 'Exports stranded writes',
  help: `
Usage: {program} operator dr stranded export [options] [ID]

  Prints every write of a stranded set as one line of JSON, including the
  values of KV secrets. "operator dr put-back -all" puts them back.

      $ umask 077
      $ {program} operator dr stranded export -id=122-9d10 > lost.jsonl

  The output contains secrets. A primary requires the sudo capability. A DR
  secondary requires -dr-token with a token from "operator dr token".
`,
  flags: {
    'dr-token': DR_TOKEN_FLAG,
    id: { kind: 'string', usage: 'ID of the stranded set, as listed by "operator dr stranded".' },
  },
  async run(call) {
    const argument = atMostOne(call.args, '0-1');
    if (argument !== '' && call.flags.id !== '')
      throw new Failure(1, 'The ID was given twice: as an argument and with -id');
    const id = argument === '' ? call.flags.id : argument;
    if (id === '') throw new Failure(1, 'Missing ID of the stranded set: specify it via the -id flag');
    const { client, base, withTokenHint: explained } = await strandedClient(call);
    for (let from = '0'; from !== '';) {
      const page = client.read(`${base}/${id}/records`, { from, limit: PAGE });
      const secret = await orFail('Error exporting the stranded set', explained(page));
      if (secret === undefined) throw new Failure(2, `No stranded set: ${id}`);
      const records = secret.data?.get('records');
      if (isList(records)) for (const record of records) call.terminal.raw(`${compactJson(record)}\n`);
      const next = secret.data?.get('next_index');
      from = next === null || next === undefined ? '' : String(numberOf(next));
    }
  },
});
