/** The API reference, from the declarations that the router, OpenAPI and path help also use. */
import type { Access, Endpoint, Field, NodeState, OperationDeclaration } from '@holdfast/api/endpoint';
import { documentedDefault, pathNames } from '@holdfast/core/model/logical/openapi';
import { type LackingField, lackingFields } from '../coverage/vault-fields.ts';
import type { Page } from '../documents.ts';
import { AREAS, type Area, areaOf } from './areas.ts';
import { type Example, endpointAt, exampleText } from './examples.ts';
import { code, linkTo, page, paragraphs, preformatted, prose, sentences, table } from './markdown.ts';

const METHODS = [
  ['read', 'GET'],
  ['list', 'LIST'],
  ['update', 'POST'],
  ['patch', 'PATCH'],
  ['delete', 'DELETE'],
] as const;

const ACCESS: Readonly<Record<Access, string>> = {
  unauthenticated: 'unauthenticated',
  login: 'unauthenticated',
  token: 'token',
  sudo: 'sudo',
  'dr-operation': 'DR operation token',
};

const STATES: Readonly<Record<NodeState, string>> = {
  uninitialized: 'uninitialized',
  sealed: 'sealed',
  standby: 'standby node',
  active: 'active',
  'dr-secondary': 'DR secondary',
  fenced: 'fenced',
};

const FIXED_MOUNTS: readonly string[] = ['sys', 'token', 'identity', 'cubbyhole'];

/** A shorter table of fields is easier to read twice than to look up. */
const SHARED_FIELDS_MIN = 8;

const CONVENTIONS = `## Examples

An example shows a curl command and the response of a real server. To run one, set these variables in your shell:

| Variable | Value |
|---|---|
| \`VAULT_ADDR\` | The server, such as \`https://vault.example.com:8200\` |
| \`VAULT_CACERT\` | The PEM file of its CA. Omit \`--cacert\` if your system trusts that CA. |
| \`VAULT_TOKEN\` | A token with [access](#access) to the path |
| \`DR_TOKEN\` | For a DR secondary: the on-call token, or a DR operation token |

Other variables, such as \`LEASE_ID\`, stand for a value of your own or from an earlier response. A [hardened listener](../hardening.md) also asks
for a token on the replication status and key ceremonies.

Tokens, keys, IDs, times and counters in the responses are placeholders, and \`…\` marks an omission. For client libraries, see
[Python, Go and Node.js](../sdks.md).

## Requests

Every path begins with \`/v1/\`. Send the token in \`X-Vault-Token\`, and fields as a JSON object, or as query parameters of \`GET\` and
\`LIST\`. \`PUT\` is the same as \`POST\`, and \`GET\` with \`?list=true\` the same as \`LIST\`. \`PATCH\` takes the content type
\`application/merge-patch+json\`. \`X-Vault-Namespace\` selects a namespace, and \`X-Vault-Wrap-TTL\` wraps the response.

In a path, \`{name}\` is one segment and \`{name...}\` may contain slashes.

| Type | Value |
|---|---|
| string, int, bool | A JSON string, integer or boolean. |
| duration | A number of seconds, or a string such as \`"90s"\` or \`"1h30m"\`. |
| list | An array of strings, or one comma-separated string. |
| array | An array of strings. A single string is one item, even with commas. |
| kvpairs | An object with string values, or an array of \`"key=value"\`. |
| map | A JSON object. |
| any | See the description of the field. |

A field marked **Required** must be in a write, under the condition that follows the mark. A field of Vault that Holdfast lacks is marked **unsupported** if setting it fails with 400, and **ignored** if it only causes a warning.

## Responses

Most responses have their result in \`data\`, a new token in \`auth\`, and \`warnings\`. A success without a body is 204. A failure is
\`{"errors": ["…"]}\` with a status of 400 or above; see [error messages](../errors.md).

The descriptions of Holdfast's most used endpoints name their main response fields. Endpoints that Vault also has return Vault's fields, apart from the
[differences](../clients.md#differences-in-behavior). To see a response, add \`-format=json\` to \`holdfast read\` or \`holdfast write\`.

## Access

| Access | The request needs |
|---|---|
| token | A token whose [policies](../policies.md) grant the operation on the path. |
| sudo | The same, and the \`sudo\` capability. |
| DR operation token | A DR operation token, or a batch token whose policies grant the path. |
| unauthenticated | No token, unless the description asks for one. A key ceremony needs one unless \`enable_unauthenticated_access\` in the [configuration](../configuration.md) opens it. |

By default an operation needs an *active* cluster: one that is unsealed, and neither a DR secondary nor fenced. A standby node
forwards what it cannot serve. The column "Node states" lists the states in which other operations are routed. These may still
refuse a request that does not fit the state.`;

/** A field that its handler checks, with an error text of its own, says so in its first sentence. */
const REQUIRED = /^Required(?=[.,]| (?:for|in|unless|with|without) )/;

/** Old or rarely used names, which do not head a section that has another path. */
const LEGACY = /blacklist|whitelist|mount-filter|^root\/rotate|^replication\/(?:primary|secondary)/;

type Rows = readonly (readonly string[])[];

/** Paths that take the same request, under the heading of the first. */
type Section = {
  readonly heading: string;
  readonly first: Endpoint;
  readonly all: readonly Endpoint[];
  readonly rows: Rows;
  readonly examples: readonly Example[];
};

export function apiPages(endpoints: readonly Endpoint[], examples: readonly Example[]): readonly Page[] {
  const byEndpoint = Map.groupBy(examples, ({ path }) => endpointAt(path, endpoints));
  const byArea = Map.groupBy(endpoints, areaOf);
  const lacking = lackingFields(endpoints);
  const contents = [...Map.groupBy(AREAS, ({ kind }) => kind)].flatMap(([kind, areas]) => [
    `## ${kind}`,
    areas.map(({ name, title }) => `- [${title}](api/${name}.md)`).join('\n'),
  ]);
  const introduction = `Every endpoint of the HTTP API, with its methods and request fields. The most used ones have an [example](#examples). A running server describes its own mounts with
[\`path-help\`](cli/general.md#path-help), and as OpenAPI at \`sys/internal/specs/openapi\`. [API coverage](coverage.md) lists the paths of Vault that
are missing.`;
  return [
    page('api', 'API reference', [introduction, ...contents, CONVENTIONS]),
    ...[...byArea].map(([area, own]) => areaPage(area, own, lacking, byEndpoint)),
  ];
}

function areaPage(
  { name, title, mount, backend }: Area,
  endpoints: readonly Endpoint[],
  lacking: readonly LackingField[],
  examples: ReadonlyMap<Endpoint, readonly Example[]>,
): Page {
  const isLegacy = ({ path }: Endpoint) => Number(LEGACY.test(path));
  const sorted = endpoints.toSorted((a, b) => isLegacy(a) - isLegacy(b) || a.path.length - b.path.length);
  const alike = Map.groupBy(sorted, (one) =>
    JSON.stringify([
      one.synopsis,
      one.description,
      one.operations,
      one.inNamespaces,
      requestRows(one, lacking),
    ]),
  );
  const sections = [...alike.values()]
    .flatMap((all) =>
      all.slice(0, 1).map((first) => ({
        heading: mount + first.path,
        first,
        all,
        rows: requestRows(first, lacking),
        examples: all.flatMap((one) => examples.get(one) ?? []),
      })),
    )
    .sort((a, b) => (sortKey(a.first) < sortKey(b.first) ? -1 : 1));
  return page(`api/${name}`, `API: ${title}`, [
    sentences([
      !FIXED_MOUNTS.includes(backend) && `The paths assume a mount at ${code(mount)}.`,
      'The [API reference](../api.md#requests) explains types and access.',
      sections.some((one) => one.examples.length > 0) &&
        'To run the examples, [set their variables](../api.md#examples).',
    ]),
    table(
      ['Path', 'Purpose', 'Example'],
      sections.map((one) => [
        linkTo(one.heading),
        prose(one.first.synopsis),
        one.examples.length > 0 ? 'yes' : '',
      ]),
    ),
    ...sections.map((section, at) => sectionText(mount, section, sections.slice(0, at))),
  ]);
}

/** A path comes first, then its items, then the other paths below it. One that matches anything comes last. */
function sortKey({ path }: Endpoint): string {
  return path.replace(/^\{/, '~').replaceAll('/', ' ').replaceAll('{', '!');
}

function sectionText(
  mount: string,
  { heading, first, all, rows, examples }: Section,
  earlier: readonly Section[],
): string {
  const others = all
    .slice(1)
    .map(({ path }) => code(mount + path))
    .sort();
  const operations = METHODS.flatMap(([name, method]) => {
    const one = first.operations[name];
    return one === undefined ? [] : [[code(method), prose(one.summary), accessText(one), statesText(one)]];
  });
  const twin =
    rows.length < SHARED_FIELDS_MIN ? undefined : earlier.find((other) => other.rows.join() === rows.join());
  const inPath = new Map(
    all.flatMap(({ path, fields }) => Object.entries(fields).filter(([name]) => pathNames(path).has(name))),
  );
  return paragraphs([
    `## ${code(heading)}`,
    descriptionText(first),
    first.backend === 'sys' && !first.inNamespaces ? '*Root namespace only.*' : '',
    others.length === 0 ? '' : `The same methods and fields apply to ${others.join(', ')}.`,
    table(['Method', 'Operation', 'Access', 'Node states'], operations),
    table(
      ['Field', 'Type', 'Default', 'Description'],
      [
        ...[...inPath].map(([name, field]) => fieldRow(name, { ...field, in: 'path' })),
        ...(twin ? [] : rows),
      ],
    ),
    twin === undefined ? '' : `The request has the same fields as ${linkTo(twin.heading)}.`,
    ...examples.map(exampleText),
  ]);
}

/** Indented lines keep their layout. A description that begins like its synopsis restates it. */
function descriptionText({ synopsis, description }: Endpoint): string {
  const isRestated = description.split(' ')[0] === synopsis.split(' ')[0];
  const text = isRestated ? description : `${synopsis} ${description}`;
  const blocks = text.split(/\n\n|(?<=^\S.*)\n(?= )/m);
  return paragraphs(blocks.map((block) => (block.startsWith(' ') ? preformatted(block) : prose(block))));
}

function accessText({ access, sudo, onDrSecondary, onFenced }: OperationDeclaration): string {
  return [
    ACCESS[access],
    sudo && 'a batch token needs sudo',
    onDrSecondary && `on a DR secondary: ${ACCESS[onDrSecondary]}`,
    onFenced && `when fenced: also ${ACCESS[onFenced]}`,
  ]
    .filter(Boolean)
    .join('; ');
}

function statesText({ states = ['active'], onPerformanceSecondary }: OperationDeclaration): string {
  const listed =
    states.length === Object.keys(STATES).length ? 'all' : states.map((state) => STATES[state]).join(', ');
  if (onPerformanceSecondary === 'refuse') return `${listed}; not on a performance secondary`;
  return listed === 'active' ? '' : listed;
}

/** The fields of the body and the query: required ones first, Vault's unsupported ones last. */
function requestRows(endpoint: Endpoint, lacking: readonly LackingField[]): Rows {
  const inPath = pathNames(endpoint.path);
  const rank = (field: Field) =>
    field.required || REQUIRED.test(field.description) ? 0 : field.deprecated ? 2 : 1;
  const fields = Object.entries(endpoint.fields)
    .filter(([name]) => !inPath.has(name))
    .sort(([, a], [, b]) => rank(a) - rank(b));
  const own = new Map(
    lacking.flatMap(({ endpoint: at, name, row }) => (at === endpoint && row ? [[name, row] as const] : [])),
  );
  return [
    ...fields.map(([name, field]) => fieldRow(name, field)),
    ...[...Map.groupBy(own, ([, row]) => row)].map(([{ kind, reason }, named]) => [
      named.map(([name]) => code(name)).join(', '),
      '',
      '',
      `**${kind === 'harmless' ? 'Ignored' : 'Unsupported'}:** ${prose(reason)}.`,
    ]),
  ];
}

function fieldRow(name: string, field: Field): readonly string[] {
  const preset = documentedDefault(field) ?? '';
  const choices = field.choices?.filter((choice) => choice !== '') ?? [];
  return [
    code(name),
    sentences([field.whole ? 'array' : field.type, field.in && `(${field.in})`]),
    preset === '' ? '' : code(preset),
    sentences([
      field.required && field.in !== 'path' && '**Required**.',
      field.deprecated && !/deprecated/i.test(field.description) && '**Deprecated.**',
      prose(field.description).replace(REQUIRED, '**$&**'),
      choices.some((choice) => !field.description.includes(choice)) &&
        `Values: ${choices.map(code).join(', ')}.`,
    ]),
  ];
}
