/** `token create`: creates a token, by default as a child of the caller's. */
import { exactly } from '../../arguments.ts';
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { durationText } from '../../flags/duration.ts';
import { flags } from '../../flags/flag.ts';
import { printSecret, printSecretField } from '../../output/print.ts';
import type { Struct } from '../../output/tree.ts';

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
  flags: flags({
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
  }),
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
    return call.field !== '' && secret !== undefined
      ? printSecretField(call.terminal, secret, call.field)
      : printSecret(call.terminal, secret);
  },
});
