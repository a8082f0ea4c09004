/** `operator rotate-root`: a new root key, under the same key shares. */

import { exactly } from '../../arguments.ts';
import { parseSecret } from '../../client/secret.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { printTree, printWarnings } from '../../output/print.ts';
import { keyStatusText, readKeyStatus } from './key-status.ts';

export const rotateRoot = command({
  name: 'operator rotate-root',
  synopsis: 'Rotates the root key',
  help: `
Usage: {program} operator rotate-root [options]

  Replaces the root key and the encryption key, so that the former ones decrypt
  nothing that is written from now on. Standby nodes and secondaries follow
  without downtime. The unseal or recovery keys stay valid: if those have
  leaked, run "{program} operator rekey" first.

      $ {program} operator rotate-root

  After a leak, also reject the batch tokens that the former keys can forge:

      $ {program} operator rotate-root -revoke-batch-tokens
`,
  flags: flags({
    'revoke-batch-tokens': {
      kind: 'bool',
      usage:
        'Reject all earlier batch tokens, including those kept for DR operations, and OIDC access tokens.',
    },
  }),
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const { terminal } = call;
    const client = await call.connect();
    const options = call.flags['revoke-batch-tokens'] ? { body: { revoke_batch_tokens: true } } : {};
    const answer = await orFail(
      'Error rotating the root key',
      client.request('POST', 'sys/rotate/root', options),
    );
    const secret = parseSecret(answer.body);
    if (secret !== undefined) printWarnings(terminal, secret);
    // The token may lack that path, or be one of the revoked batch tokens.
    const status = await readKeyStatus(client).catch(() => undefined);
    if (status === undefined)
      terminal.warn('The root key was rotated, but the key status could not be read.');
    if (terminal.format !== 'table') return printTree(terminal, status ?? {});
    terminal.output(`Success! Rotated the root key${status ? `\n\n${keyStatusText(status)}` : ''}`);
    return 0;
  },
});
