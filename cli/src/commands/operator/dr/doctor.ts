/** `operator dr doctor`: the way from a would-be secondary to its primary, hop by hop. */

import type { Client } from '../../../client/client.ts';
import { DR_STATUS, drStatusIn } from '../../../client/dr-status.ts';
import { ApiError } from '../../../client/errors.ts';
import type { Secret } from '../../../client/secret.ts';
import { type BaseCall, command, type ExitCode } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { keyValues } from '../../../input/key-values.ts';
import { type TreeMap, textOf } from '../../../output/tree.ts';
import { printAnswer, rowsOf, rowsTable } from './rows.ts';
import { DR_TOKEN_FLAG, drTokenOf } from './secret-flag.ts';

const FIELDS: readonly string[] = [
  'token',
  'primary_api_addr',
  'primary_cluster_addr',
  'ca_cert',
  'ca_file',
  'ca_path',
  'client_cert_pem',
  'client_key_pem',
];

export const drDoctor = command({
  name: 'operator dr doctor',
  synopsis: 'Diagnoses the connection to a primary',
  help: `
Usage: {program} operator dr doctor [options] [ADDRESS] [K=V...]

  Run it against a cluster before you enable it as a DR secondary. Your token
  needs the sudo capability.

  The server checks the address, DNS, route, TLS, certificate, ALPN, proxies,
  clock, version, auto seals and the witness. It changes nothing, and the
  activation token stays valid.

  It accepts the parameters of sys/replication/dr/secondary/enable:

      $ {program} operator dr doctor token=@activation.txt ca_cert=@ca.pem

  Without a token, give the primary's API address, or only its cluster
  address:

      $ {program} operator dr doctor https://frankfurt:8200 ca_cert=@ca.pem
      $ {program} operator dr doctor primary_cluster_addr=frankfurt:8201

  On a DR secondary, it checks the connection to the current primary, and on
  a warm standby to its source:

      $ {program} operator dr doctor -dr-token="$token"

  The exit code is 2 if a check fails.
`,
  flags: flags({
    'dr-token': DR_TOKEN_FLAG,
  }),
  output: ['format'],
  async run(call) {
    const fields = await doctorFields(call);
    const token = await drTokenOf(call);
    const client = (await call.connect()).with(token === '' ? {} : { token });
    return printDiagnosis(
      call,
      client
        .write('sys/replication/dr/doctor', fields)
        .catch((error: unknown) => explainDenial(client, call.program, error)),
    );
  },
});

/** The request's fields, from the arguments. Throws Failure 1. */
export async function doctorFields(call: BaseCall): Promise<TreeMap> {
  const pairs = call.args.map((arg) => (/^[^=]*:/.test(arg) ? `primary_api_addr=${arg}` : arg));
  const fields = await keyValues(call.host.stdin, pairs, 'Failed to parse K=V data');
  if ([...fields.keys()].some((field) => !FIELDS.includes(field)))
    throw new Failure(1, `The doctor accepts only these fields: ${FIELDS.join(', ')}`);
  return fields;
}

export async function printDiagnosis(call: BaseCall, answer: Promise<Secret | undefined>): Promise<ExitCode> {
  const report = await printAnswer(call, 'Error running the doctor', answer, reportText);
  return report.get('verdict') === 'stop' ? 2 : 0;
}

async function explainDenial(client: Client, program: string, error: unknown): Promise<never> {
  const denied = error instanceof ApiError && error.status === 403;
  if (!denied || drStatusIn(await client.read(DR_STATUS)).mode !== 'secondary') throw error;
  throw new Failure(
    2,
    `This server is a DR secondary: pass a valid DR operation token with -dr-token.\nKey holders can generate one with "${program} operator dr token".`,
  );
}

function reportText(report: TreeMap): readonly string[] {
  const hops = rowsOf(report.get('hops')).filter((hop) => hop.get('reason') !== '');
  const port = (name: string, title: string) => {
    const own = hops.filter((hop) => hop.get('port') === name);
    if (own.length === 0) return '';
    const heading = `${title} ${textOf(own[0]?.get('target'))}`.trim();
    return `${heading}\n${rowsTable(own, { hop: 'Hop', state: 'State', reason: 'Finding' })}`;
  };
  const seals = rowsOf(report.get('seals'));
  const sealRemedies = seals
    .filter((seal) => seal.get('state') !== 'go')
    .map((seal) => `  seal: ${textOf(seal.get('remedy'))}`);
  const remedies = ['stop', 'warn']
    .flatMap((state) => hops.filter((hop) => hop.get('state') === state))
    .map((hop) => `  ${textOf(hop.get('port'))} ${textOf(hop.get('hop'))}: ${textOf(hop.get('remedy'))}`);
  return [
    port('api', 'API'),
    port('cluster', 'Cluster port'),
    port('witness', 'Witness'),
    ...(seals.length === 0 ? [] : [`Seals\n${rowsTable(seals, { state: 'State', reason: 'Finding' })}`]),
    [textOf(report.get('summary')), ...remedies, ...sealRemedies].join('\n'),
  ];
}
