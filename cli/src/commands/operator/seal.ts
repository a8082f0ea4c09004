/** The commands that seal and unseal a server. */

import { atMostOne, exactly } from '../../arguments.ts';
import { command } from '../../command.ts';
import { Failure, hinting, orFail } from '../../failure.ts';
import { askHidden } from '../../input/hidden.ts';
import { printSealStatus, sealStatus } from '../../output/seal-status.ts';
import { wrap } from '../../output/wrap.ts';
import { WHOSE_KEYS } from './dr/token-hint.ts';
import { RECOVERY_KEY, UNSEAL_KEY } from './key-name.ts';

export const seal = command({
  name: 'operator seal',
  synopsis: 'Seals the server',
  help: `
Usage: {program} operator seal [options]

  Seals the server: it discards its keys from memory and serves no requests
  until it is unsealed. Any unseal progress is reset. The active node refuses
  new requests at once, and waits up to 30 s for calls to external systems.

      $ {program} operator seal
`,
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    await orFail('Error sealing', client.request('PUT', 'sys/seal'));
    call.terminal.output('Success! Vault is sealed.');
  },
});

export const unseal = command({
  name: 'operator unseal',
  synopsis: 'Unseals the server',
  help: `
Usage: {program} operator unseal [options] [KEY]

  Submits one key share to a sealed server, which unseals once it has a
  threshold of distinct shares. Without KEY the command prompts for it. Prefer
  the prompt: an argument is saved in the shell history and visible to other
  users of the machine.

      $ {program} operator unseal
      Unseal Key (will be hidden):

  A server with an auto seal unseals itself. It takes recovery keys after
  "{program} operator seal", and for a seal migration:

      $ {program} operator unseal -migrate

  If its key service is lost, a threshold of recovery keys can decrypt the
  data instead, unless they are strict. Repeat this on each node:

      $ {program} operator unseal -recover
`,
  flags: {
    migrate: { kind: 'bool', usage: 'Submit the share for a seal migration.' },
    recover: { kind: 'bool', usage: 'Unseal with recovery keys, because the key service is lost.' },
    reset: { kind: 'bool', usage: 'Discard the shares entered so far.' },
  },
  output: ['format'],
  async run(call) {
    let key = atMostOne(call.args, '1');
    const client = await call.connect();
    if (call.flags.reset) {
      const reset = client.json('PUT', 'sys/unseal', { body: { reset: true } });
      const seal = await orFail('Error resetting unseal process', reset);
      return printSealStatus(call.terminal, await sealStatus(client, seal, call.terminal.format === 'table'));
    }
    if (key === '') {
      if (call.nonInteractive) {
        const text =
          'Refusing to read from stdin with -non-interactive specified; specify unseal key as an argument to this command';
        throw new Failure(1, wrap(text));
      }
      const { recover } = call.flags;
      key = await askHidden(call.host, {
        text: `${(recover ? RECOVERY_KEY : UNSEAL_KEY).title} (will be hidden): `,
        to: 'stdout',
        what: recover ? 'a recovery key' : 'an unseal key',
        instead:
          'You should run the unseal command from a terminal for maximum security. If this is not an option, the unseal key can be provided as the first argument to the unseal command.',
      });
    }
    const body = {
      key,
      reset: false,
      migrate: call.flags.migrate,
      ...(call.flags.recover && { recover: true }),
    };
    const seal = await orFail('Error unsealing', client.json('PUT', 'sys/unseal', { body }))
      .catch(
        hinting(
          /invalid key: .*message authentication failed|failed to verify recovery key/,
          `Is this a DR secondary? ${WHOSE_KEYS}`,
        ),
      )
      .catch(
        hinting(
          /migrate option not provided/,
          `To migrate the seal, submit each key with "${call.program} operator unseal -migrate".`,
        ),
      );
    return printSealStatus(call.terminal, await sealStatus(client, seal, call.terminal.format === 'table'));
  },
});
