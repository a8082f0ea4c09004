/** The commands that list drills and verify their records. */

import { type SignedDrill, signedText } from '@holdfast/api/drill';
import type { SignedReport } from '@holdfast/api/report';
import { atMostOne, exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { Failure } from '../../../../failure.ts';
import { printResult, printTree } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import { requestDrData } from '../long-work.ts';
import { drillStatus, operationTokenFlag, withOperationToken, withTokenHint } from './client.ts';
import { readJsonFile } from './json-file.ts';
import { recordText } from './print.ts';

export const drillList = command({
  name: 'operator dr drill list',
  synopsis: 'Lists the drills of this cluster, or shows the record of one',
  help: `
Usage: {program} operator dr drill list [options] [ID]

  Lists the drills of this cluster, or shows the record of one. The list ends
  with the public key that verifies the records.

      $ {program} operator dr drill list -dr-token="$token"
      $ {program} operator dr drill list -dr-token="$token" \\
          -format=json 20260301T031208000Z
`,
  flags: operationTokenFlag,
  output: ['format'],
  async run(call) {
    const id = atMostOne(call.args, '0-1');
    const client = await withOperationToken(await call.connect(), call);
    const { terminal } = call;
    if (id !== '') {
      const signed = await withTokenHint(
        client,
        requestDrData<SignedDrill>(client, 'Error reading the record', `drill/record/${id}`),
      );
      return printResult(terminal, signed, recordText(signed.record));
    }
    const status = await drillStatus(client);
    if (terminal.format !== 'table') return printTree(terminal, status);
    const rows = status.drills.map((each) => [
      each.id,
      each.finished,
      each.time_to_serve_ms === 0 ? '' : `${each.time_to_serve_ms} ms`,
      each.passed ? 'passed' : `FAILED: ${each.error}`,
    ]);
    if (status.running !== null) rows.unshift([status.running.id, '', '', `running: ${status.running.step}`]);
    terminal.output(
      rows.length === 0
        ? 'No drills have been run on this cluster.'
        : table([['Drill', 'Finished', 'Time to serve', 'Result'], ...rows]),
    );
    terminal.output(`\nPublic key: ${status.public_key}`);
    return 0;
  },
});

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
  flags: {
    ...operationTokenFlag,
    'public-key': { kind: 'string', nonEmpty: true, usage: 'The key that "operator dr drill list" shows.' },
  },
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
