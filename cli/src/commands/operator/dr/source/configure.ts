import type { SourceDetails } from '@holdfast/api/warm-standby';
import { exactly } from '../../../../arguments.ts';
import type { Client } from '../../../../client/client.ts';
import { type Call, command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { operationTokenFlag, withOperationToken, withTokenHint } from '../drill/client.ts';
import { requestDrData } from '../long-work.ts';
import { awaitSettled, printOutcome } from './progress.ts';
import { addressesIn, credentialOf, SETTINGS_FLAGS, settingsOf } from './settings.ts';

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
