/**
 * Reads a description, the HCL file that describes both sites of a deployment. Unlike in a server's configuration, an unknown,
 * repeated or ineffective setting is a mistake.
 */

import { dirname, resolve } from 'node:path';
import type { HclItem } from '@holdfast/core/base/hcl/ast';
import { API_PORT, CLUSTER_PORT } from '../config/address.ts';
import { BlockReader } from '../config/block-reader.ts';
import { Findings, type SourcePosition, sourcePosition } from '../config/findings.ts';
import { readTree } from '../config/load.ts';
import { readSeals } from '../config/seal-stanza.ts';
import { readWitness } from '../config/witness-stanza.ts';
import { readBackup } from './backup-block.ts';
import type { Description, Site } from './description.ts';
import { block, isNamed, nameOf, objectOf } from './hcl-items.ts';
import { credentialNotes, refuseInlineSecrets } from './inline-secrets.ts';
import * as names from './names.ts';
import { checkSafety } from './safety.ts';

/** Settings that the top level can give for both sites, and that a site can set for itself. */
type Shared = Pick<Site, 'ports' | 'listenAddress' | 'seals' | 'config' | 'files'>;

const DAY_MS = 86_400_000;
const METRICS_PORT = 8210;
const PORT_MAX = 65_535;
const KEY_SHARES_MAX = 255;
const VOTER_COUNTS = [3, 5, 7];
const START = { line: 1, column: 1 };

const SHARED_DEFAULTS: Shared = {
  ports: { api: API_PORT, cluster: CLUSTER_PORT, metrics: METRICS_PORT },
  listenAddress: undefined,
  seals: [],
  config: [],
  files: [],
};

class StrictFindings extends Findings {
  override warning(place: SourcePosition, message: string): void {
    this.problem(
      place,
      message.replace(': this value is used', '').replace(' is read as ', ' must be written '),
    );
  }
}

/** Reads and validates a description. Throws ConfigError with every mistake and its position. */
export function readDescription(file: string): Description {
  const findings = new StrictFindings();
  const root = readTree(file, findings);
  // Check this first and stop on failure, because other messages quote values.
  refuseInlineSecrets(file, root?.items ?? [], findings);
  findings.stopOnProblems();
  const read = root && readTop(new BlockReader(file, root, '', findings));
  findings.stopOnProblems();
  if (read === undefined) throw new Error('a description without findings is incomplete');
  const description = { ...read, notes: credentialNotes(file, root?.items ?? []) };
  const at = (name: string) =>
    sourcePosition(file, root?.items.find((item) => isNamed(item, name))?.keys[0]?.position ?? START);
  checkSafety(description, at, findings);
  findings.stopOnProblems();
  return description;
}

function readTop(top: BlockReader): Omit<Description, 'notes'> | undefined {
  const { file, findings } = top;
  const start = sourcePosition(file, START);
  requireSetting(top, start, 'public_addr', 'the URL at which clients reach the load balancers');
  requireSetting(
    top,
    start,
    'load_balancers',
    'the IP addresses from which the load balancers connect, or []',
  );
  const publicAddr = readName(top, 'public_addr', names.ORIGIN);
  const shared = readShared(top, SHARED_DEFAULTS);
  const [first, second, third] = top.blocks('site', 1).map(({ labels: [label = ''], body, place }) => {
    const name = names.checked('the name of a site', { value: label, place }, names.LABEL, findings) ?? '';
    return readSite(new BlockReader(file, body, ` in site "${name}"`, findings), name, place, shared);
  });
  if (second === undefined || third !== undefined)
    findings.problem(
      (third ?? first)?.place ?? start,
      'exactly two "site" blocks are required: the primary and its DR secondary',
    );
  const backupBlock = top.block('backup');
  if (backupBlock === undefined)
    findings.problem(start, 'a "backup" block is required: replication does not protect against deletions');
  const backup = backupBlock && readBackup(backupBlock, top.blocks('backup', 0)[0]?.place ?? start);
  const witness = readWitness(top);
  const [stanza] = witness ? stanzas(top, 'witness') : [];
  const directories = inBlock(top, 'directories', (reader) => ({
    config: readName(reader, 'config', names.HOST_PATH) ?? '/etc/holdfast',
    data: readName(reader, 'data', names.HOST_PATH) ?? '/var/lib/holdfast',
    log: readName(reader, 'log', names.PATH) ?? '/var/log/holdfast',
    plugins: readName(reader, 'plugins', names.PATH),
  }));
  const rest = {
    loadBalancers: readNames(top, 'load_balancers', names.PROXY_RANGE, 0) ?? [],
    witness: witness && stanza && { ...witness, stanza },
    auditFiles: readNames(top, 'audit_files', names.AUDIT_PATH, 1) ?? [
      `${directories.log}/audit.log`,
      'stdout',
    ],
    alertmanagers: readNames(top, 'alertmanagers', names.ALERTMANAGER, 0) ?? [],
    ...readShares(top),
    administrators: readNames(top, 'administrators', names.USER, 1) ?? ['admin'],
    tls: inBlock(top, 'tls', readTls),
  };
  const primary = top.string('primary');
  top.finish('refuse');
  if (!publicAddr || !first || !second || !backup) return undefined;
  if (primary && primary.value !== first.name && primary.value !== second.name)
    findings.problem(
      primary.place,
      `"primary" must be "${first.name}" or "${second.name}", not "${primary.value}"`,
    );
  return {
    file,
    publicAddr,
    sites: primary?.value === second.name ? [second, first] : [first, second],
    backup,
    directories,
    ...rest,
  };
}

function readSite(reader: BlockReader, name: string, place: SourcePosition, inherited: Shared): Site {
  const shared = readShared(reader, inherited);
  const pods = reader.block('kubernetes');
  const listed = reader.list('hosts');
  const address = readName(reader, 'address', names.HOST);
  const nodes = pods
    ? readKubernetes(pods, place)
    : {
        hosts: (listed && readNames(reader, 'hosts', names.HOST, 0)) ?? [],
        address,
        voters: listed?.value.length ?? 0,
        kubernetes: undefined,
      };
  const problem = (text: string, at = place) => reader.findings.problem(at, `site "${name}" ${text}`);
  if ((pods === undefined) === (listed === undefined))
    problem('needs either "hosts" or a "kubernetes" block');
  else if (!VOTER_COUNTS.includes(nodes.voters)) {
    const why = 'fewer survive no failure, and an even number survives no more failures than one node less';
    problem(`needs 3, 5 or 7 nodes, not ${nodes.voters}: ${why}`, listed?.place);
  }
  if (pods && address !== undefined) problem('takes its "address" from the "kubernetes" block');
  if (shared.seals.length === 0) problem('needs a "seal" block; seal "shamir" {} means unsealing by hand');
  if (new Set(Object.values(shared.ports)).size < 3) problem('needs three different ports');
  if (pods && (shared.ports.api !== API_PORT || shared.ports.cluster !== CLUSTER_PORT))
    problem(`needs the ports ${API_PORT} and ${CLUSTER_PORT}, which the Helm chart uses`);
  reader.finish('refuse');
  const sealType = shared.seals.find(({ disabled }) => !disabled)?.type ?? 'shamir';
  return { name, place, ...nodes, ...shared, sealType };
}

function readKubernetes(
  reader: BlockReader,
  place: SourcePosition,
): Pick<Site, 'hosts' | 'address' | 'voters' | 'kubernetes'> {
  requireSetting(reader, place, 'address', 'the DNS name of the service of this site');
  requireSetting(reader, place, 'image', names.IMAGE.wanted);
  const address = readName(reader, 'address', names.HOST) ?? '';
  const nodes = {
    hosts: [address],
    address,
    voters: reader.int('replicas', 0)?.value ?? 3,
    kubernetes: {
      image: readName(reader, 'image', names.IMAGE) ?? '',
      namespace: readName(reader, 'namespace', names.LABEL) ?? 'vault',
    },
  };
  reader.finish('refuse');
  return nodes;
}

function readShared(reader: BlockReader, inherited: Shared): Shared {
  const { file, findings } = reader;
  const seals = stanzas(reader, 'seal').flatMap((stanza) =>
    readSeals(new BlockReader(file, objectOf([stanza]), '', findings)).map((seal) => ({ ...seal, stanza })),
  );
  const config = reader.blocks('config', 0).flatMap(({ body }) => body.items);
  const files = reader.list('files');
  return {
    ports: inBlock(reader, 'ports', (ports) => {
      const port = (name: keyof Site['ports']) =>
        ports.int(name, 1, PORT_MAX)?.value ?? inherited.ports[name];
      return { api: port('api'), cluster: port('cluster'), metrics: port('metrics') };
    }),
    listenAddress: readName(reader, 'listen_address', names.IP_ADDRESS) ?? inherited.listenAddress,
    seals: seals.length > 0 ? seals : inherited.seals,
    config: [
      ...inherited.config.filter((item) => isNamed(item, 'hook') || !isNamed(item, ...config.map(nameOf))),
      ...config,
    ],
    files: [
      ...inherited.files,
      ...(files?.value.map((path) => ({ value: resolve(dirname(file), path), place: files.place })) ?? []),
    ],
  };
}

function readShares(top: BlockReader): Pick<Description, 'keyShares' | 'keyThreshold'> {
  const keyShares = top.int('key_shares', 1, KEY_SHARES_MAX)?.value ?? 5;
  const majority = Math.floor(keyShares / 2) + 1;
  return {
    keyShares,
    keyThreshold: top.int('key_threshold', Math.min(2, keyShares), keyShares)?.value ?? majority,
  };
}

function readTls(reader: BlockReader): Description['tls'] {
  const ttl = reader.duration('ttl');
  // Apple's systems refuse a server certificate with a longer validity.
  if (ttl !== undefined && (ttl.value < DAY_MS || ttl.value > 824 * DAY_MS))
    reader.findings.problem(ttl.place, '"ttl" in "tls" must be from "1d" to "824d"');
  return {
    ca: reader.choice('ca', ['generated', 'external'])?.value ?? 'generated',
    ttlMs: ttl?.value ?? 365 * DAY_MS,
    extraNames: readNames(reader, 'extra_names', names.HOST, 0) ?? [],
  };
}

function stanzas(reader: BlockReader, name: string): readonly HclItem[] {
  return reader
    .blocks(name, 1)
    .map(({ labels, body, position }) => block([name, ...labels], body.items, position));
}

/** An absent block reads like an empty one. */
function inBlock<T>(parent: BlockReader, name: string, read: (reader: BlockReader) => T): T {
  const reader = parent.block(name) ?? new BlockReader(parent.file, objectOf([]), '', parent.findings);
  const value = read(reader);
  reader.finish('refuse');
  return value;
}

function requireSetting(reader: BlockReader, place: SourcePosition, name: string, meaning: string): void {
  if (reader.plain(name) === undefined) reader.findings.problem(place, `"${name}" is required: ${meaning}`);
}

function readName(reader: BlockReader, name: string, kind: names.NameKind): string | undefined {
  return names.checked(`"${name}"`, reader.string(name), kind, reader.findings);
}

function readNames(
  reader: BlockReader,
  name: string,
  kind: names.NameKind,
  countMin: 0 | 1,
): readonly string[] | undefined {
  const list = reader.list(name);
  if (list === undefined) return undefined;
  const { place } = list;
  const values = list.value.flatMap(
    (value) => names.checked(`each of "${name}"`, { value, place }, kind, reader.findings) ?? [],
  );
  const repeated = values.find((value, at) => values.indexOf(value) < at);
  if (repeated !== undefined) reader.findings.problem(place, `"${name}" lists ${repeated} twice`);
  if (list.value.length < countMin) reader.findings.problem(place, `"${name}" must not be empty`);
  return values;
}
