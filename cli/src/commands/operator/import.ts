/** `operator import`: copies a running Vault or OpenBao into this server, through the APIs of both. */
import { parseAddress } from '../../client/address.ts';
import type { Client } from '../../client/client.ts';
import { namespacePath } from '../../client/namespace.ts';
import { type Call, command } from '../../command.ts';
import { Failure } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { confirm, yesFlag } from '../../input/confirmation.ts';
import { SOURCE_SERVER_FLAGS, sourceTls, sourceToken } from './source-server.ts';

const importFlags = flags({
  'source-address': { kind: 'string', env: 'SOURCE_ADDR', usage: 'Address of the source server.' },
  ...SOURCE_SERVER_FLAGS,
  'source-namespace': {
    kind: 'string',
    env: 'SOURCE_NAMESPACE',
    usage: 'Namespace of the source server to copy, with its descendants. -namespace names the destination.',
  },
  'source-tls-skip-verify': { kind: 'bool', usage: 'Do not verify the certificate of the source server.' },
  'source-raw': {
    kind: 'bool',
    usage:
      'Also read sys/raw on the source server, which requires raw_storage_endpoint = true there. This imports passwords, secret IDs, deleted versions and all engine keys.',
  },
  'source-rate': {
    kind: 'string',
    usage:
      'Maximum requests per second to the source server, such as 20 or 0.5. Keep it below its rate limit quota.',
  },
  'dry-run': { kind: 'bool', usage: 'Report what would be imported, and change nothing.' },
  overwrite: {
    kind: 'bool',
    usage:
      'Overrides the protection of changes made on this server. Risk: those changes are lost, and imported mounts that the source server no longer has are disabled with their data.',
  },
  exclude: {
    kind: 'list',
    usage:
      'Skip a namespace, a mount or a section, such as auth/ldap/ or team-a/database/; */database/ skips it in every namespace. May be given several times.',
  },
  verbose: { kind: 'bool', usage: 'List every item that is changed or not imported.' },
  ...yesFlag,
});

type ImportCall = Call<typeof importFlags>;

export const operatorImport = command({
  name: 'operator import',
  synopsis: 'Copy a running Vault or OpenBao into this server',
  help: `
Usage: {program} operator import -source-address=ADDRESS [options]

  Copies namespaces, mounts, secrets with their versions, policies, identity,
  auth methods, roles and exportable keys, and reports what cannot be
  imported. Entity IDs and accessors are preserved. The command only reads
  from the source server. It takes the token for that server from
  VAULT_SOURCE_TOKEN, or prompts for it.

  Preview the import:

      $ {program} operator import -source-address=https://old:8200 -dry-run

  Import. Later runs are incremental and include deletions:

      $ {program} operator import -source-address=https://old:8200

  Import one namespace and its descendants into an existing namespace:

      $ {program} operator import -source-address=https://old:8200 \\
          -source-namespace=admin/shop -namespace=shop

  An item is never imported without a restriction that it has on the source
  server. The exit code is 2 if an item failed, was skipped, or was changed on
  both servers. Use -exclude to accept that an item is not imported.
`,
  flags: importFlags,
  output: ['format'],
  async run(call) {
    if (call.args.length > 0)
      throw new Failure(1, 'The command takes no arguments. Specify the source server with -source-address.');
    if (call.flags['source-address'] === '')
      throw new Failure(1, 'Specify the source server with -source-address.');
    const sourceRate = Number(call.flags['source-rate']);
    if (!Number.isFinite(sourceRate) || sourceRate < 0)
      throw new Failure(1, '-source-rate must be a number of requests per second, such as 20 or 0.5.');
    const target = await call.connect();
    if (target.settings.generate !== undefined)
      throw new Failure(1, 'An import sends many requests. Use -dry-run to preview it.');
    if (call.flags.overwrite && !call.flags['dry-run'])
      await confirm(call, target, {
        effect:
          'This replaces items that were changed on this cluster with those of the source, and deletes imported mounts that the source no longer has.',
      });
    const { runImport: moveIn } = await import('./import/run-import.ts');
    return moveIn(call, await sourceOf(call, target), target, {
      isDry: call.flags['dry-run'],
      overwrites: call.flags.overwrite,
      readsRaw: call.flags['source-raw'],
      isVerbose: call.flags.verbose,
      sourceRate,
      excluded: call.flags.exclude,
    });
  },
});

/** Returns the client for the source. It sends no token, header or certificate that is meant for the target. */
async function sourceOf(call: ImportCall, target: Client): Promise<Client> {
  const given = call.flags;
  const tls = sourceTls(call, given['source-tls-skip-verify']);
  return target
    .with({
      address: parseAddress(given['source-address'].trim()),
      transport: { ...target.settings.transport, tls },
      headers: [],
      token: await sourceToken(call),
    })
    .inNamespace(namespacePath(given['source-namespace']));
}
