/** The commands that show and rotate the encryption key and the root key. */

import { exactly } from '../../arguments.ts';
import type { Client } from '../../client/client.ts';
import { parseSecret } from '../../client/secret.ts';
import { command } from '../../command.ts';
import { Failure, orFail } from '../../failure.ts';
import { goRfc3339, goValue } from '../../output/go-format.ts';
import { printResult, printWarnings } from '../../output/print.ts';
import { columns } from '../../output/table.ts';
import { type Struct, textOf, textsOf } from '../../output/tree.ts';

export const keyStatus = command({
  name: 'operator key-status',
  synopsis: 'Provides information about the active encryption key',
  help: `
Usage: {program} operator key-status [options]

  Shows the term, install time and encryption count of the active encryption
  key, and the last rotation of the root key.

      $ {program} operator key-status
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const status = await readKeyStatus(await call.connect());
    return printResult(call.terminal, status, keyStatusText(status));
  },
});

/** Reads sys/key-status. Throws Failure 2. */
async function readKeyStatus(client: Client): Promise<Struct> {
  const answer = await orFail('Error reading key status', client.request('GET', 'sys/key-status'));
  const data = parseSecret(answer.body)?.data;
  if (data === undefined)
    throw new Failure(2, 'Error reading key status: data from server response is empty');
  return {
    term: data.get('term') ?? 0,
    install_time: goRfc3339(textOf(data.get('install_time'))),
    encryptions: data.get('encryptions') ?? 0,
    ...(data.has('root_key_rotation_time') && {
      root_key_id: textOf(data.get('root_key_id')),
      root_key_generation: data.get('root_key_generation') ?? 0,
      root_key_rotation_time: goRfc3339(textOf(data.get('root_key_rotation_time'))),
      credentials_pending: textsOf(data.get('credentials_pending')),
    }),
  };
}

function keyStatusText(status: Struct): string {
  return columns([
    ['Key Term', goValue(status['term'])],
    ['Install Time', rfc822(textOf(status['install_time']))],
    ['Encryption Count', goValue(status['encryptions'])],
    ...rootKeyRows(status),
  ]);
}

/** The rows about the root key. There are none before its first rotation, so that the output matches Vault's. */
function rootKeyRows(status: Struct): readonly (readonly [string, string])[] {
  if (status['root_key_id'] === undefined) return [];
  return [
    ['Root Key ID', goValue(status['root_key_id'])],
    ['Root Key Generation', goValue(status['root_key_generation'])],
    ['Root Key Rotated', rfc822(textOf(status['root_key_rotation_time']))],
    ['Credentials Pending', textsOf(status['credentials_pending']).join(', ') || 'none'],
  ];
}

/** Go's RFC822: `18 Jun 18 15:58 UTC`. */
function rfc822(time: string): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return time;
  const [, day, month, year, clock] =
    /^\w+, (\d\d) (\w+) \d\d(\d\d) (\d\d:\d\d)/.exec(date.toUTCString()) ?? [];
  return `${day} ${month} ${year} ${clock} UTC`;
}

export const rotate = command({
  name: 'operator rotate',
  synopsis: 'Rotates the underlying encryption key',
  help: `
Usage: {program} operator rotate [options]

  Generates a new encryption key for all future writes. Older keys are kept to
  decrypt existing data. Rotation causes no downtime and does not change the
  unseal keys.

      $ {program} operator rotate
`,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const client = await call.connect();
    const answer = await orFail('Error rotating key', client.request('POST', 'sys/rotate'));
    const secret = parseSecret(answer.body);
    if (secret !== undefined) printWarnings(call.terminal, secret);
    const status = await readKeyStatus(client);
    return printResult(call.terminal, status, `Success! Rotated key\n\n${keyStatusText(status)}`);
  },
});

export const rotateRoot = command({
  name: 'operator rotate-root',
  synopsis: 'Rotates the root key',
  help: `
Usage: {program} operator rotate-root [options]

  Replaces the root key and the encryption key, so that the former ones decrypt
  nothing that is written from now on. Standby nodes and secondaries follow
  without downtime. The unseal or recovery keys stay valid: if those have
  leaked, run "{program} operator rekey" first.

      $ {program} operator rotate-root

  After a leak, also reject the batch tokens that the former keys can forge:

      $ {program} operator rotate-root -revoke-batch-tokens
`,
  flags: {
    'revoke-batch-tokens': {
      kind: 'bool',
      usage:
        'Reject all earlier batch tokens, including those kept for DR operations, and OIDC access tokens.',
    },
  },
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const { terminal } = call;
    const client = await call.connect();
    const options = call.flags['revoke-batch-tokens'] ? { body: { revoke_batch_tokens: true } } : {};
    const answer = await orFail(
      'Error rotating the root key',
      client.request('POST', 'sys/rotate/root', options),
    );
    const secret = parseSecret(answer.body);
    if (secret !== undefined) printWarnings(terminal, secret);
    // The token may lack that path, or be one of the revoked batch tokens.
    const status = await readKeyStatus(client).catch(() => undefined);
    if (status === undefined)
      terminal.warn('The root key was rotated, but the key status could not be read.');
    const text = `Success! Rotated the root key${status ? `\n\n${keyStatusText(status)}` : ''}`;
    return printResult(terminal, status ?? {}, text);
  },
});
