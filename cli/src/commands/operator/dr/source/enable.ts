import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { variable } from '../../../../environment.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { confirm, yesFlag } from '../../../../input/confirmation.ts';
import { printWarnings } from '../../../../output/print.ts';
import { awaitSettledWithShares, printOutcome } from './progress.ts';
import { addressesIn, credentialOf, SETTINGS_FLAGS, settingsOf } from './settings.ts';

export const sourceEnable = command({
  name: 'operator dr source enable',
  synopsis: 'Makes this cluster the warm standby of a Vault or OpenBao',
  help: `
Usage: {program} operator dr source enable -source-address=ADDRESS [options]

  Replaces all data, tokens and key shares of this cluster with those of the
  source, and keeps them up to date. This cluster then serves no clients until
  it is promoted. Your token needs the sudo capability. At a terminal it asks
  first.

      $ {program} operator dr source enable \\
          -source-address=https://vault:8200 -source-ca-cert=ca.pem

  The address defaults to VAULT_SOURCE_ADDR. The token for the source comes
  from VAULT_SOURCE_TOKEN, a file or a prompt, and only needs to read
  sys/storage/raft/snapshot.

  The command prompts for the unseal keys of a source with a Shamir seal. They
  can be piped with -yes, one per line, or left to "operator dr source key". It
  then waits for the first conversion. The exit code is 2 if that fails or is
  blocked. Until it has succeeded, this brings the former data back:

      $ {program} write -f sys/replication/dr/secondary/disable
`,
  flags: flags({ ...SETTINGS_FLAGS, ...yesFlag }),
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const { host, flags: given } = call;
    const addresses = addressesIn(
      call.given.has('source-address') ? given['source-address'] : [variable(host.env, 'SOURCE_ADDR') ?? ''],
    );
    if (addresses.length === 0) throw new Failure(1, 'Specify the source server with -source-address.');
    const client = await call.connect();
    const fields = { addresses, exclude: given.exclude, ...settingsOf(call), ...(await credentialOf(call)) };
    await confirm(call, client, {
      effect: `This replaces all data, tokens and key shares of the cluster with those of ${addresses.join(', ')}.`,
    });
    const answer = await orFail(
      'Error enabling the warm standby',
      client.write('sys/replication/dr/source/enable', fields),
    );
    if (answer !== undefined) printWarnings(call.terminal, answer);
    const quiet = client.forPreflight();
    return printOutcome(call, quiet, await awaitSettledWithShares(call, quiet));
  },
});
