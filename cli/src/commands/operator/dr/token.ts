/** `operator dr token`: generates a DR operation token from a quorum of key shares, in one command. */
import { exactly } from '../../../arguments.ts';
import { command } from '../../../command.ts';
import { printResult } from '../../../output/print.ts';
import { generateOperationToken } from './generate-token.ts';

export const drToken = command({
  name: 'operator dr token',
  synopsis: 'Generates a DR operation token from key shares',
  help: `
Usage: {program} operator dr token [options]

  Prompts for a quorum of key shares and prints a DR operation token. Shares
  can also be piped, one per line. The token authorizes operations on a DR
  secondary or a fenced primary, where logins are not possible:

      $ token=$({program} operator dr token)
      $ {program} write sys/replication/dr/primary/demote \\
          dr_operation_token="$token"
      $ {program} operator dr stranded -dr-token="$token"

  It is valid until another one is generated, this cluster is promoted, or it
  is deleted:

      $ {program} write sys/replication/dr/secondary/operation-token/delete \\
          dr_operation_token="$token"

  If the key holders are on different machines, use "operator generate-root
  -dr-token".
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const token = await generateOperationToken(call, await call.connect());
    return printResult(call.terminal, new Map([['token', token]]), token);
  },
});
