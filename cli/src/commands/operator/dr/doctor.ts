/**
 * `operator dr doctor`: checks a whole deployment, or the connection from a future secondary to its primary. The connection is
 * checked in stages called hops, such as DNS, route and TLS.
 */

import { assessDeployment } from '@holdfast/api/doctor/assess';
import type { Generated } from '@holdfast/api/doctor/files';
import { certificatesPem } from '@holdfast/api/pem';
import { addressOf, type Site, servingSite } from '@holdfast/api/survey/survey';
import type { Client } from '../../../client/client.ts';
import { DR_STATUS, drStatusIn } from '../../../client/dr-status.ts';
import { ApiError } from '../../../client/errors.ts';
import type { Secret } from '../../../client/secret.ts';
import { EMPTY_SECRET } from '../../../client/secret.ts';
import { type BaseCall, command, type ExitCode } from '../../../command.ts';
import { Failure } from '../../../failure.ts';
import { flags } from '../../../flags/flag.ts';
import { keyValues } from '../../../input/key-values.ts';
import { mapOf, parseTree, type Tree, type TreeMap, textOf } from '../../../output/tree.ts';
import { givenDeployment, orRefused, outFlag } from '../deploy/given.ts';
import { examineDeployment, type Options } from './doctor/deployment.ts';
import { deploymentText } from './doctor/print.ts';
import { toPlain } from './responses.ts';
import { printResponse, rowsOf, rowsTable } from './rows.ts';
import { DR_TOKEN_FLAG, drTokenOf, secretOf } from './secret-flag.ts';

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

const DOCTOR = 'sys/replication/dr/doctor';
const FAILURE = 'Error running the doctor';

export const drDoctor = command({
  name: 'operator dr doctor',
  synopsis: 'Checks a deployment, or the connection to a primary',
  help: `
Usage: {program} operator dr doctor [options] [ADDRESS] [K=V...]

  Without arguments, it checks every node of every cluster: settings that must
  agree, changes that wait for a reload or a restart, certificates, routes in
  both directions, clocks, the witness, backups, the public name and the
  on-call token. Run it against any node or the load balancer, with the on-call
  token in VAULT_TOKEN or -dr-token:

      $ {program} operator dr doctor

  With -description, it also finds files that were not generated, copied or
  installed after a change of the description.

  With arguments, it checks a cluster before you enable it as a DR secondary.
  Your token needs the sudo capability.

  The server checks the address, DNS, route, TLS, certificate, ALPN, proxies,
  clock, version, auto seals and the witness. It changes nothing, and the
  activation token stays valid.

  It accepts the parameters of sys/replication/dr/secondary/enable:

      $ {program} operator dr doctor token=@activation.txt ca_cert=@ca.pem

  Without a token, give the primary's API address, or only its cluster
  address:

      $ {program} operator dr doctor https://frankfurt:8200 ca_cert=@ca.pem
      $ {program} operator dr doctor primary_cluster_addr=frankfurt:8201

  On a DR secondary, it also checks the connection to the current primary, and
  on a warm standby to its source:

      $ {program} operator dr doctor -dr-token="$token"

  The exit code is 2 if a check fails. With -strict, every finding counts.
`,
  flags: flags({
    'dr-token': DR_TOKEN_FLAG,
    'on-call-token': {
      kind: 'string',
      usage: 'On-call token to check in place of your own. "-" reads it from stdin.',
    },
    nodes: {
      kind: 'string',
      usage:
        'Comma-separated API addresses of nodes that the doctor cannot find or verify by itself. They receive your token.',
    },
    description: {
      kind: 'string',
      nonEmpty: true,
      usage:
        'Description of the deployment, to compare with the generated files and with those of each node.',
    },
    ...outFlag,
    strict: { kind: 'bool', usage: 'Exit with 2 for any failure, warning or unknown result.' },
  }),
  output: ['format'],
  async run(call) {
    const fields = await doctorFields(call);
    const addresses = call.flags.nodes.split(/[\s,]+/).filter(Boolean);
    if (!addresses.every((address) => /^https?:\/\//.test(address) && URL.canParse(address)))
      throw new Failure(1, '-nodes takes URLs such as https://host:8200, separated by commas');
    if (fields.size > 0 && (addresses.length > 0 || call.flags['on-call-token'] !== ''))
      throw new Failure(
        1,
        '-nodes and -on-call-token check a deployment, and cannot be combined with arguments',
      );
    if (fields.size > 0 && call.flags.description !== '')
      throw new Failure(1, '-description checks a deployment, and cannot be combined with arguments');
    const generated = await generatedOf(call.flags.description, call.flags.out);
    const token = await drTokenOf(call);
    const onCallToken = await secretOf(call, call.flags['on-call-token'], 'On-call token');
    const client = (await call.connect()).with(token === '' ? {} : { token });
    const response =
      fields.size > 0
        ? client.write(DOCTOR, fields)
        : diagnoseAll(call, client, { addresses, onCallToken }, generated);
    const explained = response.catch((error: unknown) => explainDenial(client, call.program, error));
    const report = await printResponse(call, FAILURE, explained, wholeText);
    const [verdict, state] = [report.get('verdict'), mapOf(report.get('deployment')).get('state') ?? 'go'];
    if (call.flags.strict) return verdict === 'go' && state === 'go' ? 0 : 2;
    return verdict === 'stop' || state === 'stop' ? 2 : 0;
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

/** Prints the result of a connection check, and returns exit code 2 if it failed. */
export async function printDiagnosis(
  call: BaseCall,
  response: Promise<Secret | undefined>,
): Promise<ExitCode> {
  const report = await printResponse(call, FAILURE, response, reportText);
  return report.get('verdict') === 'stop' ? 2 : 0;
}

/** Reads the files that were generated from the description `file`; undefined without one. Throws Failure 1. */
async function generatedOf(file: string, out: string): Promise<Generated | undefined> {
  if (file === '' && out !== '') throw new Failure(1, '-out needs -description');
  if (file === '') return undefined;
  const { description, folder } = await givenDeployment([file], out);
  const { generatedFiles } = await import('@holdfast/server/deploy/generated-files');
  return orRefused(() => generatedFiles(description, folder, Date.now()));
}

/**
 * Checks both the connection and the deployment. The top-level fields of the result describe the connection.
 * On a primary that has no connection to check, they describe the deployment.
 */
async function diagnoseAll(
  call: BaseCall,
  client: Client,
  options: Options,
  generated: Generated | undefined,
): Promise<Secret | undefined> {
  const connection = await ownConnection(client).catch((error: unknown) => {
    if (error instanceof ApiError && error.body.includes('"code":"no-target"')) return error;
    throw error;
  });
  const survey = await examineDeployment(call, client, options);
  if (survey.role === 'none' && generated !== undefined)
    throw new Failure(2, 'This server is not in a DR pair, so it cannot be compared with the description.');
  const report = assessDeployment(survey, generated);
  const deployment = parseTree(JSON.stringify(report));
  if (!(connection instanceof ApiError))
    return survey.role !== 'none' && connection?.data
      ? { ...connection, data: new Map(connection.data).set('deployment', deployment) }
      : connection;
  if (survey.role !== 'primary') throw withoutPrimary(connection, servingSite(survey.sites));
  const { state, summary } = report;
  const data = {
    verdict: state === 'unknown' ? 'warn' : state,
    summary,
    wrong_hop: null,
    hops: [],
    deployment,
  };
  return { ...EMPTY_SECRET, data: new Map<string, Tree>(Object.entries(data)) };
}

function withoutPrimary({ message }: ApiError, serving: Site | undefined): Failure {
  const primary = serving ? addressOf(serving) : 'PRIMARY_ADDRESS';
  const advice = `This cluster follows no primary. Repeat the command with one of these:
  -address=${primary} checks the deployment from the primary.
  ${primary} ca_cert=@ca.pem checks the connection from this cluster to the primary.`;
  return new Failure(2, `${FAILURE}: ${message.trimEnd()}\n\n${advice}`);
}

/**
 * Checks this cluster's connection to its primary. A secondary does not keep the CA of its primary's API, so the check is
 * repeated with the CA that this command trusts.
 */
async function ownConnection(client: Client): Promise<Secret | undefined> {
  const first = await client.write(DOCTOR, {});
  const lacksCa = rowsOf(first?.data?.get('hops')).some(
    (hop) => hop.get('hop') === 'certificate' && hop.get('state') === 'warn',
  );
  const ca = lacksCa ? certificatesPem(String(client.settings.transport.tls.trust().ca ?? '')) : '';
  if (ca === '') return first;
  const second = await client.write(DOCTOR, { ca_cert: ca }).catch(() => undefined);
  // Replication works without the API, so a failure of this second check must not fail the command.
  return second === undefined || second.data?.get('verdict') === 'stop' ? first : second;
}

function wholeText(report: TreeMap): readonly string[] {
  const deployment = report.get('deployment');
  if (deployment === undefined) return reportText(report);
  // The server's summary says "All checks", and covers only the connection.
  const connection =
    report.get('verdict') === 'go' ? new Map(report).set('summary', 'The connection checks passed.') : report;
  return [
    ...(rowsOf(report.get('hops')).length > 0
      ? ['== Connection', ...reportText(connection), '== Deployment']
      : []),
    ...deploymentText(toPlain(deployment)),
  ];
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
  const links = rowsOf(report.get('links'));
  const otherRemedies = Object.entries({ seal: seals, link: links }).flatMap(([name, rows]) =>
    rows.filter((row) => row.get('state') !== 'go').map((row) => `  ${name}: ${textOf(row.get('remedy'))}`),
  );
  const remedies = ['stop', 'warn']
    .flatMap((state) => hops.filter((hop) => hop.get('state') === state))
    .map((hop) => `  ${textOf(hop.get('port'))} ${textOf(hop.get('hop'))}: ${textOf(hop.get('remedy'))}`);
  return [
    port('api', 'API'),
    port('cluster', 'Cluster port'),
    port('witness', 'Witness'),
    ...(seals.length === 0 ? [] : [`Seals\n${rowsTable(seals, { state: 'State', reason: 'Finding' })}`]),
    ...(links.length === 0
      ? []
      : [`Links\n${rowsTable(links, { peer: 'Peer', state: 'State', reason: 'Finding' })}`]),
    [textOf(report.get('summary')), ...remedies, ...otherRemedies].join('\n'),
  ];
}
