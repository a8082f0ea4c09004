/** `token capabilities [TOKEN] PATH`: what a token may do at a path. */
import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import type { Secret } from '../../client/secret.ts';
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { printTree } from '../../output/print.ts';
import { textOf, textsOf } from '../../output/tree.ts';

export const tokenCapabilities = command({
  name: 'token capabilities',
  synopsis: 'Print capabilities of a token on a path',
  help: `
Usage: {program} token capabilities [options] [TOKEN | ACCESSOR] PATH

  Shows the capabilities of a token on a path. With only PATH, your current
  token is used.

      $ {program} token capabilities cubbyhole/foo
      $ {program} token capabilities hvs.CAES... cubbyhole/foo
`,
  flags: flags({ accessor: { kind: 'bool', usage: 'The first argument is an accessor.' } }),
  output: ['format'],
  async run(call) {
    const { accessor } = call.flags;
    const count = call.args.length;
    const expected = accessor ? '2' : '1-2';
    if (count < (accessor ? 2 : 1))
      throw new Failure(1, `Not enough arguments (expected ${expected}, got ${count})`);
    if (count > 2) throw new Failure(1, `Too many arguments (expected ${expected}, got ${count})`);
    const path = call.args.at(-1) ?? '';
    const who = count === 2 ? (call.args[0] ?? '') : '';
    const client = await call.connect();
    const token = who === '' ? client.settings.token : who;
    const self = !accessor && token === client.settings.token;
    const asked = accessor
      ? client.write('sys/capabilities-accessor', { accessor: who, path }, 'POST')
      : self
        ? ownCapabilities(client, path)
        : client.write('sys/capabilities', { path, token }, 'POST');
    const secret = await orFail('Error listing capabilities', asked);
    const capabilities = textsOf(secret?.data?.get(path) ?? secret?.data?.get('capabilities'));
    if (capabilities.length === 0) throw new Failure(1, 'No capabilities found');
    if (call.terminal.format !== 'table') return printTree(call.terminal, capabilities);
    call.terminal.output([...capabilities].sort().join(', '));
    return 0;
  },
});

/**
 * Reads the caller's own capabilities. The default policy grants nothing in a descendant namespace, so a token of an ancestor
 * repeats the request in its own namespace.
 */
async function ownCapabilities(client: Client, path: string): Promise<Secret | undefined> {
  const body = { path, token: client.settings.token };
  try {
    return await client.write('sys/capabilities-self', body, 'POST');
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403 || client.namespace === '') throw error;
    const own = await client
      .forPreflight()
      .read('auth/token/lookup-self')
      .catch(() => undefined);
    const home = textOf(own?.data?.get('namespace_path')).slice(
      textOf(own?.data?.get('chroot_namespace')).length,
    );
    if (own === undefined || home === client.namespace || !client.namespace.startsWith(home)) throw error;
    const namespace = client.namespace.slice(home.length);
    return client.inNamespace(home).write('sys/capabilities-self', { ...body, namespace }, 'POST');
  }
}
