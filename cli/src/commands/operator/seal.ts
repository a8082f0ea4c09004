/** `operator seal`: seals the server, which discards its keys from memory. */
import { exactly } from '../../arguments.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';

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
    return 0;
  },
});
