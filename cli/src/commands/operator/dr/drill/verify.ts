/** `operator dr drill verify`: checks the signature of a drill record or another report. */

import { signedText } from '@holdfast/api/drill';
import type { SignedReport } from '@holdfast/api/report';
import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { flags } from '../../../../flags/flag.ts';
import { printTree } from '../../../../output/print.ts';
import { drillStatus, operationTokenFlag, withOperationToken } from './client.ts';
import { readJsonFile } from './json-file.ts';
import { recordText } from './print.ts';

export const drillVerify = command({
  name: 'operator dr drill verify',
  synopsis: 'Checks the signature of a drill record or another report',
  help: `
Usage: {program} operator dr drill verify [options] FILE

  Checks the signature of a drill record, or of a report that was saved with
  "{program} operator dr report -format=json". It runs no drill and no restore
  test.

  Fetches the public key from a cluster of the replication set. With
  -public-key no server is needed. The exit code is 2 if the signature is
  invalid.

      $ {program} operator dr drill verify drill.json
      $ {program} operator dr drill verify -public-key=MCowBQYD... drill.json
`,
  flags: flags({
    ...operationTokenFlag,
    'public-key': { kind: 'string', nonEmpty: true, usage: 'The key that "operator dr drill list" shows.' },
  }),
  output: ['format'],
  async run(call) {
    const path = exactly(1, call.args);
    const document = await readJsonFile(call.host, path, JSON.parse);
    const { record, signature }: Partial<SignedReport> = document?.data ?? document ?? {};
    if (!record || typeof signature !== 'string')
      throw new Failure(1, `${path} is not a drill record or a signed report`);
    // The key in the file proves nothing: a forger would put in their own.
    const key =
      call.flags['public-key'] ||
      (await drillStatus(await withOperationToken(await call.connect(), call))).public_key;
    const valid = await isSigned(key, signedText(record), signature);
    if (call.terminal.format !== 'table') printTree(call.terminal, { valid, ...(valid && { record }) });
    else if (valid)
      call.terminal.output(
        `The signature is valid.\n\n${'command' in record ? record.text : recordText(record)}`,
      );
    if (!valid)
      throw new Failure(
        2,
        'The signature is NOT valid: the record was modified, or signed with another key.',
      );
    return 0;
  },
});

async function isSigned(publicKey: string, text: string, signature: string): Promise<boolean> {
  const { verify } = await import('node:crypto');
  const key = Buffer.from(publicKey.replace(/-----[A-Z ]+-----/g, ''), 'base64');
  try {
    return verify(
      null,
      Buffer.from(text),
      { key, format: 'der', type: 'spki' },
      Buffer.from(signature, 'base64'),
    );
  } catch {
    throw new Failure(1, '-public-key is not a public key in base64 or PEM');
  }
}
