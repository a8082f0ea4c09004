/** `namespace create PATH`. */
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { printSecret, printSecretField } from '../../output/print.ts';
import { childName, metadataFlag } from './given.ts';

export const namespaceCreate = command({
  name: 'namespace create',
  synopsis: 'Create a new namespace',
  help: `
Usage: {program} namespace create [options] PATH

  Creates a child of the current namespace.

      $ {program} namespace create -custom-metadata=owner=ann engineering

  Create engineering/payments/:

      $ {program} namespace create -namespace=engineering payments
`,
  flags: metadataFlag,
  output: ['field', 'format'],
  async run(call) {
    const name = childName(call.args);
    const metadata = call.flags['custom-metadata'];
    const client = await call.connect();
    // Without the field, a namespace that exists keeps its metadata.
    const created = client.write(
      `sys/namespaces/${name}`,
      metadata.size === 0 ? {} : { custom_metadata: metadata },
    );
    const secret = await orFail('Error creating namespace', created);
    return secret && call.field !== ''
      ? printSecretField(call.terminal, secret, call.field)
      : printSecret(call.terminal, secret);
  },
});
