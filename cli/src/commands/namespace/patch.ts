/** `namespace patch PATH`: changes single keys of the custom metadata. */
import { ApiError } from '../../client/errors.ts';
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { printSecret, printSecretField } from '../../output/print.ts';
import type { Tree } from '../../output/tree.ts';
import { childName, metadataFlag } from './given.ts';

export const namespacePatch = command({
  name: 'namespace patch',
  synopsis: 'Patch an existing namespace',
  help: `
Usage: {program} namespace patch [options] PATH

  Sets and removes keys of a child namespace's custom metadata, and keeps the
  others.

      $ {program} namespace patch -custom-metadata=owner=bob \\
          -remove-custom-metadata=ticket engineering
`,
  flags: {
    ...metadataFlag,
    ...flags({
      'remove-custom-metadata': {
        kind: 'list',
        usage: 'Key to remove from the custom metadata; may be given several times.',
      },
    }),
  },
  output: ['field', 'format'],
  async run(call) {
    const name = childName(call.args);
    const removed = call.flags['remove-custom-metadata'].map((key): [string, Tree] => [key, null]);
    const metadata = new Map<string, Tree>([...call.flags['custom-metadata'], ...removed]);
    const client = await call.connect();
    const patched = client
      .patch(`sys/namespaces/${name}`, { custom_metadata: metadata })
      .catch((error: unknown) => {
        throw error instanceof ApiError && error.status === 404
          ? new Failure(2, 'Namespace not found')
          : error;
      });
    const secret = await orFail('Error patching namespace', patched);
    return secret && call.field !== ''
      ? printSecretField(call.terminal, secret, call.field)
      : printSecret(call.terminal, secret);
  },
});
