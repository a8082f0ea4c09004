/** The commands for a warm standby and its source. */

import type { SourceDetails, SourceKeyProgress } from '@holdfast/api/warm-standby';
import { exactly } from '../../../arguments.ts';
import type { Client } from '../../../client/client.ts';
import { type Call, command, group } from '../../../command.ts';
import { variable } from '../../../environment.ts';
import { Failure, orFail } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { confirm, yesFlag } from '../../../input/confirmation.ts';
import { printData, printWarnings } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import { wrap } from '../../../output/wrap.ts';
import { operationTokenFlag, withOperationToken, withTokenHint } from './drill/client.ts';
import { requestDrData } from './long-work.ts';
import { requestDr } from './responses.ts';
import { optionalRow } from './rows.ts';
import { findingParagraphs, sourceRows, stateText } from './source/print.ts';
import { askShare, awaitSettled, awaitSettledWithShares, printOutcome } from './source/progress.ts';
import { addressesIn, credentialOf, SETTINGS_FLAGS, settingsOf } from './source/settings.ts';

export const source = group({
  name: 'operator dr source',
  synopsis: 'Runs this cluster as the warm standby of a Vault or OpenBao',
  help: `
Usage: {program} operator dr source <subcommand> [options]

  A warm standby is a DR secondary that pulls and converts the Raft snapshots
  of a Vault or OpenBao cluster, its source. It cannot fence the source or
  fail back to it.

      $ {program} operator dr source enable -source-address=https://vault:8200
      $ {program} operator dr status

  Take over after the source is lost, or in a planned cut-over:

      $ {program} operator dr failover
      $ {program} operator dr switchover
`,
});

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
  flags: { ...SETTINGS_FLAGS, ...yesFlag },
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

const FLAGS = flags({
  ...SETTINGS_FLAGS,
  ...operationTokenFlag,
  // A variable that is still set from an earlier command must not change a setting.
  'source-ca-cert': { kind: 'string', usage: SETTINGS_FLAGS['source-ca-cert'].usage },
  include: { kind: 'list', usage: 'Exclusion to remove. May be given several times.' },
  'new-token': {
    kind: 'bool',
    usage: 'Replace the credential with VAULT_SOURCE_TOKEN, or prompt for a token.',
  },
});

export const sourceConfigure = command({
  name: 'operator dr source configure',
  synopsis: 'Changes the settings of this warm standby',
  help: `
Usage: {program} operator dr source configure [options]

  Changes the given settings, pulls a snapshot and waits for its conversion.
  It requires a DR operation token; before the first conversion, your own
  token. -exclude adds to the exclusions, and -source-address replaces all
  addresses. New addresses or TLS settings need the credential again.

      $ {program} operator dr source configure -dr-token=- -exclude=nomad/
      $ {program} operator dr source configure -dr-token=- -new-token

  The exit code is 2 if the conversion fails or is blocked.
`,
  flags: FLAGS,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await withOperationToken(await call.connect(), call);
    const quiet = client.forPreflight();
    const needsCredential =
      call.flags['new-token'] || [...call.given].some((name) => name.startsWith('source-'));
    const fields = {
      addresses: call.given.has('source-address') ? addressesIn(call.flags['source-address']) : undefined,
      exclude: await exclusionsOf(call, quiet),
      ...settingsOf(call),
      ...(needsCredential && (await credentialOf(call))),
    };
    const { status } = await withTokenHint(
      client,
      requestDrData<SourceDetails>(client, 'Error changing the settings', 'source', fields),
    );
    call.terminal.warn('The settings are saved.');
    return printOutcome(call, quiet, await awaitSettled(call, quiet, status.snapshot));
  },
});

async function exclusionsOf(
  call: Call<typeof FLAGS>,
  client: Client,
): Promise<readonly string[] | undefined> {
  const { exclude, include } = call.flags;
  if (exclude.length === 0 && include.length === 0) return undefined;
  const before = await withTokenHint(
    client,
    requestDrData<SourceDetails>(client, 'Error reading the settings', 'source'),
  );
  const paths = new Set([...before.exclude, ...exclude]);
  for (const path of new Set(include))
    if (!paths.delete(path))
      throw new Failure(
        1,
        `${path} is not among the exclusions, which "operator dr source status -dr-token=-" lists.`,
      );
  return [...paths];
}

export const sourceKey = command({
  name: 'operator dr source key',
  synopsis: 'Submits one key share of the source',
  help: `
Usage: {program} operator dr source key [options]

  Prompts for one unseal key of the source, or reads it from stdin. A warm
  standby needs a quorum once, and again after each rekey of the source. After
  the last share, the command waits for the conversion. No token is required.

      $ {program} operator dr source key
`,
  flags: { reset: { kind: 'bool', usage: 'Discard the shares submitted so far.' } },
  output: ['format'],
  async run(call) {
    const { terminal } = call;
    const { reset } = call.flags;
    const how = 'Enter the key share at the prompt, or pipe it to stdin.';
    if (call.args.length > 0) throw new Failure(1, `The command takes no arguments. ${how}`);
    const client = await call.connect();
    const quiet = client.forPreflight();
    const status = await awaitSettled(call, quiet);
    if (status.keys_needed === null)
      throw new Failure(2, wrap(`No key share is needed now. ${status.summary}`));
    terminal.warn(wrap(status.summary));
    const key = reset ? undefined : await askShare(call, status);
    if (key === '') throw new Failure(1, how);
    const shares = await orFail(
      'Error submitting the key share',
      requestDr<SourceKeyProgress>(client, 'source/key', { key, reset }),
    );
    if (terminal.format !== 'table') return printData(terminal, shares);
    terminal.output(`Key shares: ${shares.progress} of ${shares.threshold}`);
    return shares.complete ? printOutcome(call, quiet, await awaitSettled(call, quiet)) : 0;
  },
});

export const sourceStatus = command({
  name: 'operator dr source status',
  synopsis: 'Shows the settings of this warm standby, and what is not converted',
  help: `
Usage: {program} operator dr source status [options]

  Shows the settings and the exclusions, what differs from the source, and the
  paths that stop the conversion. It requires a DR operation token; before the
  first conversion, your own token. "operator dr status" needs none.

      $ {program} operator dr source status -dr-token=- < token.txt
`,
  flags: operationTokenFlag,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await withOperationToken(await call.connect(), call);
    const details = await withTokenHint(
      client,
      requestDrData<SourceDetails>(client, 'Error reading the settings', 'source'),
    );
    if (call.terminal.format !== 'table') return printData(call.terminal, details);
    const settings = table([
      ['Key', 'Value'],
      ...sourceRows(details.status),
      ['Credential', details.auth],
      ...optionalRow('TLS Server Name', details.tls_server_name || null),
    ]);
    call.terminal.output([settings, ...findingParagraphs(details), stateText(details.status)].join('\n\n'));
    return 0;
  },
});
