/** `lease renew ID`: extends a lease. */
import { command } from '../../command.ts';
import { orFail } from '../../failure.ts';
import { flags } from '../../flags/flag.ts';
import { printSecret } from '../../output/print.ts';
import { wholeSeconds } from '../token/renew.ts';
import { leaseId } from './lookup.ts';

export const leaseRenew = command({
  name: 'lease renew',
  synopsis: 'Renews the lease of a secret',
  help: `
Usage: {program} lease renew [options] ID

  Extends the lease of a secret. Fails if the lease is not renewable, is
  revoked or has reached its maximum TTL.

      $ {program} lease renew database/creds/readonly/2f6a614c...
`,
  flags: flags({
    increment: {
      kind: 'duration',
      usage: 'Requested extension, in seconds or such as "5m". The server may grant less.',
    },
  }),
  output: ['format'],
  async run(call) {
    const id = leaseId(call.args, '1-2');
    const client = await call.connect();
    const increment = wholeSeconds(call.flags.increment);
    const renewed = client.write('sys/leases/renew', { increment, lease_id: id });
    return printSecret(call.terminal, await orFail(`Error renewing ${id}`, renewed));
  },
});
