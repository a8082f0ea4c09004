/** `operator raft autopilot state`: how healthy the nodes of a Raft cluster are. */
import { copyText } from '@holdfast/api/raft-state';
import { exactly } from '../../../../arguments.ts';
import { command } from '../../../../command.ts';
import { Failure, orFail } from '../../../../failure.ts';
import { goValue } from '../../../../output/go-format.ts';
import { printTree } from '../../../../output/print.ts';
import {
  isList,
  isMap,
  mapOf,
  numberOf,
  type Struct,
  sortedEntries,
  type Tree,
  type TreeMap,
  textOf,
  textsOf,
} from '../../../../output/tree.ts';
import { drTokenFlag, readWithDrToken } from '../dr-token.ts';

/** The fields of a node: the name in the API, the name in JSON and YAML output, and the title in text. */
const SERVER = [
  ['id', 'ID', ''],
  ['name', 'Name', 'Name'],
  ['address', 'Address', 'Address'],
  ['node_status', 'NodeStatus', 'Node Status'],
  ['last_contact', 'LastContact', 'Last Contact'],
  ['last_term', 'LastTerm', 'Last Term'],
  ['last_index', 'LastIndex', 'Last Index'],
  ['healthy', 'Healthy', 'Healthy'],
  ['stable_since', 'StableSince', ''],
  ['status', 'Status', 'Status'],
  ['version', 'Version', 'Version'],
  ['upgrade_version', 'UpgradeVersion', 'Upgrade Version'],
  ['redundancy_zone', 'RedundancyZone', 'Redundancy Zone'],
  ['node_type', 'NodeType', 'Node Type'],
] as const;

/** The order of Vault's text. */
const LINES = [
  'Name',
  'Address',
  'Status',
  'Node Status',
  'Healthy',
  'Last Contact',
  'Last Term',
  'Last Index',
  'Version',
];
/** Shown when there is something to show. */
const OPTIONAL_LINES = ['Upgrade Version', 'Redundancy Zone', 'Node Type'];

/** The lists of an upgrade, named in the same three ways. */
const VERSION_GROUPS = [
  ['target_version_voters', 'TargetVersionVoters', 'Target Version Voters'],
  ['target_version_non_voters', 'TargetVersionNonVoters', 'Target Version Non-Voters'],
  ['target_version_read_replicas', 'TargetVersionReadReplicas', ''],
  ['other_version_voters', 'OtherVersionVoters', 'Other Version Voters'],
  ['other_version_non_voters', 'OtherVersionNonVoters', 'Other Version Non-Voters'],
  ['other_version_read_replicas', 'OtherVersionReadReplicas', ''],
] as const;
/** Read replicas belong to no zone, and the text leaves them out. */
const VOTER_GROUPS = VERSION_GROUPS.filter(([, , title]) => title !== '');

export const state = command({
  name: 'operator raft autopilot state',
  synopsis: 'Displays the state of the Raft cluster as seen by the autopilot',
  help: `
Usage: {program} operator raft autopilot state [options]

  Shows the health of the Raft nodes and the failure tolerance of the cluster.

      $ {program} operator raft autopilot state
`,
  flags: drTokenFlag,
  output: ['format'],
  async run(call) {
    exactly(0, call.args);
    const asked = readWithDrToken(call, 'sys/storage/raft/autopilot/state');
    const data = (await orFail('Error checking autopilot state', asked))?.data;
    if (data === undefined)
      throw new Failure(2, 'Error checking autopilot state: data from server response is empty');
    const { terminal } = call;
    if (terminal.format !== 'table' && terminal.format !== 'pretty')
      return printTree(terminal, stateStruct(data));
    terminal.output(stateText(data));
    return 0;
  },
});

/** The struct of Vault's Go client, whose fields json and yaml show. */
function stateStruct(data: TreeMap): Struct {
  const servers = sortedEntries(mapOf(data.get('servers'))).map(([id, server]): [string, Tree] => [
    id,
    Object.fromEntries([
      ...SERVER.map(([name, field]) => [field, fieldOf(server, name)]),
      ...ownFields(server).map(([title, text]) => [title.replace(' ', ''), text]),
    ]),
  ]);
  const upgrade = data.get('upgrade_info');
  return {
    Healthy: data.get('healthy') ?? false,
    FailureTolerance: data.get('failure_tolerance') ?? 0,
    Servers: new Map(servers),
    Leader: data.get('leader') ?? '',
    Voters: data.get('voters') ?? null,
    NonVoters: data.get('non_voters') ?? null,
    RedundancyZones: zoneStructs(data, (zone) => ({
      Servers: zone.get('servers') ?? null,
      Voters: zone.get('voters') ?? null,
      FailureTolerance: zone.get('failure_tolerance') ?? 0,
    })),
    Upgrade: isMap(upgrade) ? upgradeStruct(upgrade) : null,
    OptimisticFailureTolerance: data.get('optimistic_failure_tolerance') ?? 0,
  };
}

function upgradeStruct(upgrade: TreeMap): Struct {
  const lists = (source: TreeMap, groups: typeof VOTER_GROUPS | typeof VERSION_GROUPS): Struct =>
    Object.fromEntries(groups.map(([name, field]) => [field, source.get(name) ?? null]));
  return {
    Status: textOf(upgrade.get('status')),
    TargetVersion: textOf(upgrade.get('target_version')),
    ...lists(upgrade, VERSION_GROUPS),
    RedundancyZones: zoneStructs(upgrade, (zone) => lists(zone, VOTER_GROUPS)),
  };
}

function zoneStructs(source: TreeMap, struct: (zone: TreeMap) => Struct): Tree {
  const zones = sortedEntries(mapOf(source.get('redundancy_zones')));
  return zones.length === 0 ? null : new Map(zones.map(([name, zone]) => [name, struct(mapOf(zone))]));
}

function fieldOf(server: Tree, name: string): Tree {
  return (isMap(server) ? server.get(name) : undefined) ?? '';
}

function stateText(data: TreeMap): string {
  const names = (field: string) => {
    const list = data.get(field);
    return isList(list) ? list.map((name) => `   ${goValue(name)}`) : [];
  };
  const title = (text: string, field: string) => `${`${text}:`.padEnd(33)}${goValue(data.get(field))}`;
  const nonVoters = names('non_voters');
  const servers = sortedEntries(mapOf(data.get('servers')));
  return [
    title('Healthy', 'healthy'),
    title('Failure Tolerance', 'failure_tolerance'),
    title('Leader', 'leader'),
    'Voters:',
    ...names('voters'),
    ...(nonVoters.length > 0 ? ['Non Voters:', ...nonVoters] : []),
    ...(numberOf(data.get('optimistic_failure_tolerance')) > 0
      ? [title('Optimistic Failure Tolerance', 'optimistic_failure_tolerance')]
      : []),
    'Servers:',
    ...servers.flatMap(([id, server]) => [`   ${id}`, ...serverLines(server)]),
    ...zoneLines(data, (zone) => [
      listLine('Servers', zone.get('servers')),
      listLine('Voters', zone.get('voters')),
      `Failure Tolerance: ${numberOf(zone.get('failure_tolerance'))}`,
    ]),
    ...upgradeLines(data.get('upgrade_info')),
    '',
  ].join('\n');
}

function upgradeLines(upgrade: Tree | undefined): readonly string[] {
  if (!isMap(upgrade)) return [];
  const lists = (source: TreeMap) => VOTER_GROUPS.map(([name, , title]) => listLine(title, source.get(name)));
  return section('Upgrade Info:', [
    `Status: ${textOf(upgrade.get('status'))}`,
    `Target Version: ${textOf(upgrade.get('target_version'))}`,
    ...lists(upgrade),
    ...zoneLines(upgrade, lists),
  ]);
}

function zoneLines(source: TreeMap, lines: (zone: TreeMap) => readonly string[]): readonly string[] {
  const zones = sortedEntries(mapOf(source.get('redundancy_zones')));
  if (zones.length === 0) return [];
  return section(
    'Redundancy Zones:',
    zones.flatMap(([name, zone]) => section(name, lines(mapOf(zone)))),
  );
}

function section(heading: string, lines: readonly string[]): readonly string[] {
  return [heading, ...lines.map((line) => `   ${line}`)];
}

function listLine(title: string, list: Tree | undefined): string {
  return `${title}: ${textsOf(list).join(', ')}`;
}

function serverLines(server: Tree): readonly string[] {
  const value = (title: string) => {
    const [name = ''] = SERVER.find(([, , shown]) => shown === title) ?? [];
    return goValue(fieldOf(server, name));
  };
  const optional = OPTIONAL_LINES.filter((title) => value(title) !== '');
  const lines = [...[...LINES, ...optional].map((title) => [title, value(title)]), ...ownFields(server)];
  return lines.map(([title, text]) => `      ${`${title}:`.padEnd(19)}${text}`);
}

/** Returns the fields that only Holdfast reports. A healthy node has a complete store, and prints exactly as with Vault's command. */
function ownFields(server: Tree): readonly (readonly [title: string, text: string])[] {
  if (fieldOf(server, 'healthy') === true) return [];
  const store = mapOf(fieldOf(server, 'store'));
  const copy = mapOf(store.get('copy'));
  const progress = {
    source: textOf(copy.get('source')),
    phase: textOf(copy.get('phase')),
    percent: numberOf(copy.get('percent')),
  };
  const fields = [
    ['Problem', textOf(fieldOf(server, 'problem'))],
    ['Store', textOf(store.get('state'))],
    ['Store Problem', textOf(store.get('problem'))],
    ['Store Copy', copy.size === 0 ? '' : copyText(progress)],
  ] as const;
  return fields.filter(([, text]) => text !== '');
}
