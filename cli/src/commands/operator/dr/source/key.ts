import type { SourceKeyProgress } from '@holdfast/api/warm-standby';
import { command } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { printData } from '../../../../output/print.ts';
import { wrap } from '../../../../output/wrap.ts';
import { requestDr } from '../responses.ts';
import { askShare, awaitSettled, printOutcome } from './progress.ts';

export const sourceKey = command({
  name: 'operator dr source key',
  synopsis: 'Submits one key share of the source',
  help: `
Usage: {program} operator dr source key [options]

  Prompts for one unseal key of the source, or reads it from stdin. A warm
  standby needs a quorum once, and again after each rekey of the source. After
  the last share, the command waits for the conversion. No token is required.

      $ {program} operator dr source key
`,
  flags: flags({ reset: { kind: 'bool', usage: 'Discard the shares submitted so far.' } }),
  output: ['format'],
  async run(call) {
    const {
      terminal,
      flags: { reset },
    } = call;
    const how = 'Enter the key share at the prompt, or pipe it to stdin.';
    if (call.args.length > 0) throw new Failure(1, `The command takes no arguments. ${how}`);
    const client = await call.connect();
    const quiet = client.forPreflight();
    const status = await awaitSettled(call, quiet);
    if (status.keys_needed === null)
      throw new Failure(2, wrap(`No key share is needed now. ${status.summary}`));
    terminal.warn(wrap(status.summary));
    const key = reset ? undefined : await askShare(call, status);
    if (key === '') throw new Failure(1, how);
    const shares = await orFail(
      'Error submitting the key share',
      requestDr<SourceKeyProgress>(client, 'source/key', { key, reset }),
    );
    if (terminal.format !== 'table') return printData(terminal, shares);
    terminal.output(`Key shares: ${shares.progress} of ${shares.threshold}`);
    return shares.complete ? printOutcome(call, quiet, await awaitSettled(call, quiet)) : 0;
  },
});
