import type { LostRekey } from '@holdfast/api/lost-rekey';
import { atMostOne } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { type BaseCall, command } from '../../../command.ts';
import { Failure, orFail } from '../../../failure.ts';
import { printResult } from '../../../output/print.ts';
import { requestDr } from './responses.ts';
import { secretOf } from './secret-flag.ts';

export const drLostRekey = command({
  name: 'operator dr lost-rekey',
  synopsis: 'Resolves a rekey that was lost in a failover',
  help: `
Usage: {program} operator dr lost-rekey [options] [KEY]

  A cluster stops rejoining if it has a rekey that the new primary lacks. Run
  this on that cluster, then repeat the interrupted command. Without options
  it shows the rekey, and exits with 2 while the conflict is unresolved.

  Keep the new shares. Your token needs the sudo capability on the new primary:

      $ {program} operator dr lost-rekey -carry-over

  Or keep the shares of the new primary. The command prompts for a quorum of
  them. Each holder can also submit one share as KEY, or with "-" from stdin:

      $ {program} operator dr lost-rekey -confirm
`,
  flags: {
    'carry-over': { kind: 'bool', usage: "Apply this cluster's rekey to the new primary." },
    confirm: { kind: 'bool', usage: "Discard the rekey. Requires a quorum of the new primary's key shares." },
    'primary-token': {
      kind: 'string',
      usage:
        'With -carry-over: token of the new primary; "-" reads a line from stdin. The default is your token.',
    },
  },
  output: ['format'],
  async run(call) {
    const { confirm, 'carry-over': carries, 'primary-token': given } = call.flags;
    const key = atMostOne(call.args, '0-1');
    if (confirm && carries) throw new Failure(1, 'Choose either -carry-over or -confirm.');
    if (key !== '' && !confirm) throw new Failure(1, 'A key share can only be given with -confirm.');
    const client = await call.connect();
    let state = await orFail(
      'Error reading the lost rekey',
      requestDr<LostRekey>(client.forPreflight(), 'lost-rekey'),
    );
    if (carries) {
      const token = (await secretOf(call, given, 'Token of the primary')) || client.settings.token;
      const carrying = requestDr<LostRekey>(client, 'lost-rekey/carry-over', { primary_token: token });
      state = await orFail('Error carrying the rekey over', carrying);
    } else if (confirm) {
      state = await confirmShares(call, client, state, key);
    }
    const isConfirming = confirm && state.state === 'open';
    const text = isConfirming ? `${progressOf(state)}. More holders must confirm.` : state.summary;
    printResult(call.terminal, state, text);
    return state.state === 'open' && !confirm ? 2 : 0;
  },
});

function progressOf({ progress, required, primary }: LostRekey): string {
  return `${progress} of ${required} key shares of ${primary} given`;
}

async function confirmShares(
  call: BaseCall,
  client: Client,
  before: LostRekey,
  key: string,
): Promise<LostRekey> {
  if (before.state === 'confirmed') return before;
  if (before.state !== 'open') throw new Failure(2, before.summary);
  for (let state = before; ; call.terminal.warn(`${progressOf(state)}.`)) {
    const share = await secretOf(call, key || '-', `Key share of ${state.primary}`);
    state = await orFail(
      'Error confirming',
      requestDr<LostRekey>(client, 'lost-rekey/confirm', { key: share }),
    );
    if (key !== '' || state.state !== 'open') return state;
  }
}
