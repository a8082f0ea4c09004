/** The commands for leases. */

import { exactly } from '../arguments.ts';
import { command, group } from '../command.ts';
import { Failure, orFail } from '../failure.ts';
import { confirmUnlessVault, yesFlag } from '../input/confirmation.ts';
import { printBodyWarnings, printSecret } from '../output/print.ts';
import { wrap } from '../output/wrap.ts';
import { FORCED_REVOCATION } from './replacements.ts';
import { wholeSeconds } from './token.ts';

export const lease = group({
  name: 'lease',
  synopsis: 'Interact with leases',
  help: `
Usage: {program} lease <subcommand> [options] [args]

  Looks up, renews and revokes the leases of secrets.

      $ {program} lease renew database/creds/readonly/2f6a614c...
      $ {program} lease revoke database/creds/readonly/2f6a614c...
`,
});

export const leaseLookup = command({
  name: 'lease lookup',
  synopsis: 'Lookup the lease of a secret',
  help: `
Usage: {program} lease lookup ID

  Shows when a lease was issued, when it expires, and whether it is renewable.

      $ {program} lease lookup database/creds/readonly/2f6a614c...
`,
  output: ['format'],
  async run(call) {
    const id = leaseId(call.args, '1');
    const client = await call.connect();
    const found = client.write('sys/leases/lookup', { lease_id: id });
    return printSecret(call.terminal, await orFail(`error looking up lease id ${id}`, found));
  },
});

/** Returns the lease ID, the only argument. `expected` is the argument count as the error message words it. Throws Failure 1. */
function leaseId(args: readonly string[], expected: string): string {
  if (args.length === 0) throw new Failure(1, 'Missing ID!');
  if (args.length > 1) throw new Failure(1, `Too many arguments (expected ${expected}, got ${args.length})`);
  return (args[0] ?? '').trim();
}

export const leaseRenew = command({
  name: 'lease renew',
  synopsis: 'Renews the lease of a secret',
  help: `
Usage: {program} lease renew [options] ID

  Extends the lease of a secret. Fails if the lease is not renewable, is
  revoked or has reached its maximum TTL.

      $ {program} lease renew database/creds/readonly/2f6a614c...
`,
  flags: {
    increment: {
      kind: 'duration',
      usage: 'Requested extension, in seconds or such as "5m". The server may grant less.',
    },
  },
  output: ['format'],
  async run(call) {
    const id = leaseId(call.args, '1-2');
    const client = await call.connect();
    const increment = wholeSeconds(call.flags.increment);
    const renewed = client.write('sys/leases/renew', { increment, lease_id: id });
    return printSecret(call.terminal, await orFail(`Error renewing ${id}`, renewed));
  },
});

export const leaseRevoke = command({
  name: 'lease revoke',
  synopsis: 'Revokes leases and secrets',
  help: `
Usage: {program} lease revoke [options] ID

  Revokes a lease, or all leases under a prefix. The server revokes in the
  background and retries on failure; -sync waits for the result.

      $ {program} lease revoke database/creds/readonly/2f6a614c...
      $ {program} lease revoke -prefix aws/creds/deploy

  Remove leases even if their secrets cannot be revoked:

      $ {program} lease revoke -force -prefix consul/creds
`,
  flags: {
    force: {
      kind: 'bool',
      aliases: ['f'],
      usage:
        'Overrides the errors of the secrets engine, and removes the leases anyway. Requires -prefix. Risk: their credentials stay valid, and are no longer tracked.',
    },
    prefix: { kind: 'bool', usage: 'Treat ID as a prefix and revoke all leases under it.' },
    sync: { kind: 'bool', usage: 'Wait for the revocation. A failed revocation is not retried.' },
    ...yesFlag,
  },
  async run(call) {
    const { force, prefix, sync } = call.flags;
    const id = exactly(1, call.args).trim();
    if (force && !prefix) throw new Failure(1, 'Specifying -force requires also specifying -prefix');
    const client = await call.connect();
    if (force) {
      call.terminal.warn(
        wrap('Warning! Force-removing leases can cause Vault to become out of sync with secret engines!'),
      );
      await confirmUnlessVault(call, client, FORCED_REVOCATION);
    }
    const verb = force ? 'revoke-force' : prefix ? 'revoke-prefix' : 'revoke';
    const failed = force
      ? `Error force revoking leases with prefix ${id}`
      : prefix
        ? `Error revoking leases with prefix ${id}`
        : `Error revoking lease ${id}`;
    const answer = await orFail(
      failed,
      client.request('PUT', `sys/leases/${verb}/${id}`, force ? {} : { body: { sync } }),
    );
    printBodyWarnings(call.terminal, answer);
    call.terminal.output(
      force
        ? `Success! Force revoked any leases with prefix: ${id}`
        : !sync
          ? 'All revocation operations queued successfully!'
          : prefix
            ? `Success! Revoked any leases with prefix: ${id}`
            : `Success! Revoked lease: ${id}`,
    );
  },
});
