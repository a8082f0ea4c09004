/** `lease revoke ID`: revokes a lease, or all leases below a prefix. */
import { exactly } from '../../arguments.ts';
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { confirmUnlessVault, yesFlag } from '../../input/confirmation.ts';
import { printBodyWarnings } from '../../output/print.ts';
import { wrap } from '../../output/wrap.ts';
import { FORCED_REVOCATION } from '../replacements.ts';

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
  flags: flags({
    force: {
      kind: 'bool',
      aliases: ['f'],
      usage:
        'Overrides the errors of the secrets engine, and removes the leases anyway. Requires -prefix. Risk: their credentials stay valid, and are no longer tracked.',
    },
    prefix: { kind: 'bool', usage: 'Treat ID as a prefix and revoke all leases under it.' },
    sync: { kind: 'bool', usage: 'Wait for the revocation. A failed revocation is not retried.' },
    ...yesFlag,
  }),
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
    return 0;
  },
});
