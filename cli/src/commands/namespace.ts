/** The commands for namespaces. */

import { atMostOne, exactly } from '../arguments.ts';
import { sanitizePath } from '../client/address.ts';
import { ApiError } from '../client/errors.ts';
import { listKeys, parseSecret, type Secret } from '../client/secret.ts';
import { type BaseCall, command, type ExitCode, group } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { flags } from '../flags/flag.ts';
import { confirmUnlessVault, yesFlag } from '../input/confirmation.ts';
import { textValues } from '../input/key-values.ts';
import { printList, printSecret, printSecretOrField, printTree } from '../output/print.ts';
import type { Tree } from '../output/tree.ts';
import { namespaceQuestion } from './replacements.ts';

export const namespace = group({
  name: 'namespace',
  synopsis: 'Interact with namespaces',
  help: `
Usage: {program} namespace <subcommand> [options] [args]

  Manages namespaces, which have their own mounts, policies, tokens and
  identities. Names are relative to -namespace or VAULT_NAMESPACE.

      $ {program} namespace create engineering
      $ {program} namespace create -namespace=engineering payments
      $ {program} namespace list -namespace=engineering
`,
});

const metadataFlag = flags({
  'custom-metadata': {
    kind: 'map',
    usage: 'Custom metadata as key=value, such as the owner; may be given several times.',
  },
});

/** Returns the namespace name, the only argument. Throws Failure 1. */
function childName(args: readonly string[]): string {
  return checked(exactly(1, args));
}

/** The optional argument; '' stands for the current namespace. Throws Failure 1. */
function descendantPath(args: readonly string[]): string {
  const path = atMostOne(args, '0 or 1');
  // An unset shell variable must not lock the parent.
  return args.length === 0 ? '' : checked(path);
}

/** Rejects dot segments, which a URL would resolve to another endpoint. */
function checked(given: string): string {
  const path = sanitizePath(given);
  if (path.split('/').some((name) => ['', '.', '..'].includes(name)))
    throw new Failure(1, `Invalid namespace name: ${JSON.stringify(given)}`);
  return path;
}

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
    return printSecretOrField(call, secret);
  },
});

export const namespaceLookup = command({
  name: 'namespace lookup',
  synopsis: 'Look up an existing namespace',
  help: `
Usage: {program} namespace lookup [options] PATH

  Shows the ID, full path and custom metadata of a child namespace, and
  whether it is locked.

      $ {program} namespace lookup -namespace=engineering payments
`,
  output: ['format'],
  async run(call) {
    const name = childName(call.args);
    const client = await call.connect();
    const secret = await orFail('Error looking up namespace', client.read(`sys/namespaces/${name}`));
    if (secret === undefined) throw new Failure(2, 'Namespace not found');
    return printSecret(call.terminal, secret);
  },
});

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
    'remove-custom-metadata': {
      kind: 'list',
      usage: 'Key to remove from the custom metadata; may be given several times.',
    },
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
    return printSecretOrField(call, secret);
  },
});

export const namespaceDelete = command({
  name: 'namespace delete',
  synopsis: 'Delete an existing namespace',
  help: `
Usage: {program} namespace delete [options] PATH

  Deletes a child namespace with all its data, and revokes its tokens and
  leases. Delete its own children first. At a terminal it asks first.

      $ {program} namespace delete -namespace=engineering payments
`,
  flags: yesFlag,
  async run(call) {
    const name = childName(call.args);
    const client = await call.connect();
    await confirmUnlessVault(call, client, namespaceQuestion(name));
    const answer = await orFail(
      'Error deleting namespace',
      client.request('DELETE', `sys/namespaces/${name}`),
    );
    const secret = parseSecret(answer.body);
    // A response with a body means that the deletion continues in the background. A warning without a body means that the name is
    // unknown.
    if (secret !== undefined) return printSecret(call.terminal, secret);
    if (answer.warnings.length === 0) call.terminal.output(`Success! Namespace deleted at: ${name}/`);
    return 0;
  },
});

export const namespaceList = command({
  name: 'namespace list',
  synopsis: 'List child namespaces',
  help: `
Usage: {program} namespace list [options]

  Lists the children of the current namespace. -detailed adds their IDs,
  custom metadata and locks. The exit code is 2 if there are none.

      $ {program} namespace list -detailed
`,
  output: ['detailed', 'format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const secret = await orFail('Error listing namespaces', client.list('sys/namespaces'));
    return printNamespaces(call, secret);
  },
});

function printNamespaces({ terminal }: BaseCall, secret: Secret | undefined): ExitCode {
  if (secret?.wrapInfo !== undefined) return printSecret(terminal, secret);
  if (secret === undefined || !listKeys(secret)?.length) {
    if (terminal.format === 'table') throw new Failure(2, 'No namespaces found');
    printTree(terminal, {});
    return 2;
  }
  return terminal.detailed && terminal.format !== 'table'
    ? printTree(terminal, secret.data?.get('key_info') ?? {})
    : printList(terminal, secret);
}

export const namespaceScan = command({
  name: 'namespace scan',
  synopsis: 'List namespaces recursively',
  help: `
Usage: {program} namespace scan [options]

  Lists all descendants of the current namespace. The token needs the
  capability "scan" on sys/namespaces. The exit code is 2 if there are none.
`,
  output: ['detailed', 'format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    return printNamespaces(call, await orFail('Error scanning namespaces', client.scan('sys/namespaces')));
  },
});

export const namespaceLock = command({
  name: 'namespace lock',
  synopsis: 'Lock the API of a namespace',
  help: `
Usage: {program} namespace lock [options] [PATH]

  Locks a namespace and its descendants: their requests get status 503. Prints
  the unlock key, which is not shown again. Without PATH it locks the current
  namespace.

      $ {program} namespace lock engineering/payments
`,
  output: ['field', 'format'],
  async run(call) {
    const path = descendantPath(call.args);
    const client = await call.connect();
    const secret = await orFail(
      'Error locking namespace',
      client.write(`sys/namespaces/api-lock/lock/${path}`, null),
    );
    return printSecretOrField(call, secret);
  },
});

export const namespaceUnlock = command({
  name: 'namespace unlock',
  synopsis: 'Unlock the API of a namespace',
  help: `
Usage: {program} namespace unlock [options] [PATH]

  Unlocks a namespace with the key that "namespace lock" printed. A root token
  needs no key. Without PATH it unlocks the current namespace.

      $ {program} namespace unlock -unlock-key=- engineering/payments < key.txt
`,
  flags: {
    'unlock-key': {
      kind: 'string',
      usage: 'The unlock key. "-" reads it from stdin, and "@FILE" from a file.',
    },
  },
  output: ['format'],
  async run(call) {
    const path = descendantPath(call.args);
    const given = call.flags['unlock-key'];
    const body = await textValues(
      call.stdin,
      given === '' ? [] : [`unlock_key=${given}`],
      'Error reading the unlock key',
    );
    const client = await call.connect();
    await orFail('Error unlocking namespace', client.write(`sys/namespaces/api-lock/unlock/${path}`, body));
  },
});
