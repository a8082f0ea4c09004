/** The commands for tokens. */

import { atMostOne, exactly } from '../arguments.ts';
import type { Client } from '../client/client.ts';
import { ApiError } from '../client/errors.ts';
import type { Secret } from '../client/secret.ts';
import { command, group } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { durationText } from '../flags/duration.ts';
import { printBodyWarnings, printResult, printSecret, printSecretOrField } from '../output/print.ts';
import { type Struct, textOf, textsOf } from '../output/tree.ts';

export const token = group({
  name: 'token',
  synopsis: 'Interact with tokens',
  help: `
Usage: {program} token <subcommand> [options] [args]

  Creates, looks up, renews and revokes tokens.

      $ {program} token create -policy=my-policy -ttl=1h
      $ {program} token lookup
      $ {program} token renew hvs.CAES...
      $ {program} token revoke hvs.CAES...
`,
});

export const tokenCreate = command({
  name: 'token create',
  synopsis: 'Create a new token',
  help: `
Usage: {program} token create [options]

  Creates a token. It is a child of your current token: it is revoked with its
  parent, and without -policy it inherits the parent's policies.

      $ {program} token create -policy=my-policy -ttl=1h

  Create an orphan batch token from a role, to store for disaster recovery:

      $ {program} token create -role=failover-handler -ttl=8h
`,
  flags: {
    'display-name': { kind: 'string', usage: 'Name of the token in audit logs; not a secret.' },
    'entity-alias': {
      kind: 'string',
      usage: 'Entity alias to bind the token to. Only with a -role that allows it.',
    },
    'explicit-max-ttl': {
      kind: 'duration',
      usage: 'Explicit maximum TTL of the token, such as "30s" or "5m".',
    },
    id: {
      kind: 'string',
      usage: 'Custom token value. By default the server generates one. Requires the sudo capability.',
    },
    metadata: {
      kind: 'map',
      usage: 'Metadata as key=value, which appears in audit logs; may be given several times.',
    },
    'no-default-policy': { kind: 'bool', usage: 'Do not attach the "default" policy.' },
    orphan: {
      kind: 'bool',
      usage: 'Create a token without a parent. Requires a root token or the sudo capability.',
    },
    period: {
      kind: 'duration',
      usage:
        'Create a periodic token: each renewal sets this TTL, with no maximum. Requires the sudo capability.',
    },
    policy: { kind: 'list', usage: 'Name of a policy for the token; may be given several times.' },
    renewable: { kind: 'bool', default: true, usage: 'Whether the token can be renewed.' },
    role: {
      kind: 'string',
      usage: 'Token role to create the token with. The role may override the other flags.',
    },
    ttl: {
      kind: 'duration',
      usage: 'Initial TTL of the token, such as "30s" or "5m". Renewals can extend it.',
    },
    type: { kind: 'string', default: 'service', usage: 'Type of token: "service" or "batch".' },
    'use-limit': { kind: 'int', usage: 'Number of times the token can be used; 0 for no limit.' },
  },
  output: ['field', 'format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const { flags: given } = call;
    const body: Struct = {
      id: given.id || undefined,
      policies: given.policy.length > 0 ? given.policy : undefined,
      meta: given.metadata.size > 0 ? given.metadata : undefined,
      ttl: durationText(given.ttl),
      explicit_max_ttl: durationText(given['explicit-max-ttl']),
      period: durationText(given.period),
      no_parent: given.orphan || undefined,
      no_default_policy: given['no-default-policy'] || undefined,
      display_name: given['display-name'],
      num_uses: given['use-limit'],
      renewable: given.type === 'batch' ? false : given.renewable,
      type: given.type,
      entity_alias: given['entity-alias'],
    };
    const path = given.role === '' ? 'auth/token/create' : `auth/token/create/${given.role}`;
    const secret = await orFail('Error creating token', client.write(path, body, 'POST'));
    return printSecretOrField(call, secret);
  },
});

export const tokenLookup = command({
  name: 'token lookup',
  synopsis: 'Display information about a token',
  help: `
Usage: {program} token lookup [options] [TOKEN | ACCESSOR]

  Shows the policies, TTL, parent and metadata of a token. The default is your
  current token.

      $ {program} token lookup
      $ {program} token lookup hvs.CAES...
      $ {program} token lookup -accessor 9793c9b3-e04a-46f3-e7b8-748d7da248da
`,
  flags: {
    accessor: { kind: 'bool', usage: 'The argument is an accessor; the token itself is then not shown.' },
  },
  output: ['field', 'format'],
  async run(call) {
    const { accessor } = call.flags;
    const count = call.args.length;
    if (accessor && count < 1)
      throw new Failure(1, `Not enough arguments with -accessor (expected 1, got ${count})`);
    if (accessor && count > 1)
      throw new Failure(1, `Too many arguments with -accessor (expected 1, got ${count})`);
    const token = atMostOne(call.args, '0-1');
    const client = await call.connect();
    const answered =
      token === ''
        ? client.read('auth/token/lookup-self')
        : accessor
          ? client.write('auth/token/lookup-accessor', { accessor: token }, 'POST')
          : client.write('auth/token/lookup', { token }, 'POST');
    const secret = await orFail('Error looking up token', answered);
    return printSecretOrField(call, secret);
  },
});

export const tokenRenew = command({
  name: 'token renew',
  synopsis: 'Renew a token lease',
  help: `
Usage: {program} token renew [options] [TOKEN]

  Extends the TTL of a token, by default your current token. Fails if the
  token is not renewable, is revoked or has reached its maximum TTL.

      $ {program} token renew
      $ {program} token renew -increment=30m hvs.CAES...
`,
  flags: {
    accessor: { kind: 'bool', usage: 'The argument is an accessor.' },
    increment: {
      kind: 'duration',
      aliases: ['i'],
      usage: 'Requested extension, such as "30s" or "5m". The server may grant less.',
    },
  },
  output: ['format'],
  async run(call) {
    const token = atMostOne(call.args, '1');
    const client = await call.connect();
    const increment = wholeSeconds(call.flags.increment);
    const renewed =
      token === ''
        ? client.write('auth/token/renew-self', { increment })
        : call.flags.accessor
          ? client.write('auth/token/renew-accessor', { accessor: token, increment }, 'POST')
          : client.write('auth/token/renew', { token, increment });
    return printSecret(call.terminal, await orFail('Error renewing token', renewed));
  },
});

/** Converts an increment to whole seconds, rounding down. */
export function wholeSeconds(milliseconds: number): number {
  return Math.max(0, Math.floor(milliseconds / 1_000));
}

export const tokenRevoke = command({
  name: 'token revoke',
  synopsis: 'Revoke a token and its children',
  help: `
Usage: {program} token revoke [options] [TOKEN | ACCESSOR]

  Revokes a token, all its child tokens, and all their leases.

      $ {program} token revoke hvs.CAES...

  Keep the child tokens as orphans:

      $ {program} token revoke -mode=orphan hvs.CAES...

  Revoke by accessor, or revoke your current token:

      $ {program} token revoke -accessor 9793c9b3-e04a-46f3-e7b8-748d7da248da
      $ {program} token revoke -self
`,
  flags: {
    accessor: { kind: 'bool', usage: 'The argument is an accessor.' },
    mode: {
      kind: 'string',
      usage:
        'What to revoke: by default the token and its children, "orphan" for only the token, "path" for ' +
        'all tokens issued by the auth method at a path.',
    },
    self: { kind: 'bool', usage: 'Revoke your current token.' },
  },
  async run(call) {
    const { accessor, mode, self } = call.flags;
    const count = call.args.length;
    if (mode !== '' && mode !== 'orphan' && mode !== 'path') throw new Failure(1, `Invalid mode: ${mode}`);
    if (self && count > 0) throw new Failure(1, `Too many arguments with -self (expected 0, got ${count})`);
    if (!self && count > 1) throw new Failure(1, `Too many arguments (expected 1 or -self, got ${count})`);
    if (!self && count < 1) throw new Failure(1, `Not enough arguments (expected 1 or -self, got ${count})`);
    if (self && accessor) throw new Failure(1, 'Cannot use -self with -accessor!');
    if (self && mode !== '') throw new Failure(1, 'Cannot use -self with -mode!');
    if (accessor && mode !== '') throw new Failure(1, `Cannot use -accessor with -mode=${mode}!`);
    const token = (call.args[0] ?? '').trim();
    const client = await call.connect();
    const revoked = self
      ? client.request('PUT', 'auth/token/revoke-self')
      : accessor
        ? client.request('POST', 'auth/token/revoke-accessor', { body: { accessor: token } })
        : mode === 'orphan'
          ? client.request('PUT', 'auth/token/revoke-orphan', { body: { token } })
          : mode === 'path'
            ? client.request('PUT', `sys/leases/revoke-prefix/${token}`)
            : client.request('PUT', 'auth/token/revoke', { body: { token } });
    printBodyWarnings(call.terminal, await orFail('Error revoking token', revoked));
    call.terminal.output('Success! Revoked token (if it existed)');
  },
});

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
  flags: { accessor: { kind: 'bool', usage: 'The first argument is an accessor.' } },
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
    return printResult(call.terminal, capabilities, [...capabilities].sort().join(', '));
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
