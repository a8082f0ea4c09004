/**
 * Checks a description, the HCL file that describes both sites of a deployment. It refuses one whose deployment would not survive
 * the loss of a site, or would not be hardened.
 */
import { dirname } from 'node:path';
import type { Settings } from '@holdfast/core/backup/settings';
import type { HclItem } from '@holdfast/core/base/hcl/ast';
import { isLoopback } from '../config/address.ts';
import { type Findings, type SourcePosition, sourcePosition } from '../config/findings.ts';
import { type Description, directoryOf, passwordFileOf, publicHost, type Site } from './description.ts';
import { isNamed, itemsOf, nameOf, positionOf } from './hcl-items.ts';
import { HOST, hostOf, isWithin } from './names.ts';

/** A server that the deployment needs. `insecure` says how its connection must change. */
type Dependency = {
  readonly what: string;
  readonly place: SourcePosition;
  readonly host: string;
  readonly insecure: string | false;
};

const USE_HTTPS = 'must use https';
const SEAL_ADDRESSES = ['address', 'endpoint', 'authority_host'];

/**
 * System directories, which must not be used directly: `install.sh` changes the owner and mode of the directories that it is
 * given.
 */
const SYSTEM_DIRECTORY =
  /^\/(?:bin|boot|dev|etc|home|lib|mnt|opt|proc|root|run|sbin|srv|sys|tmp|usr(?:\/local)?(?:\/(?:bin|etc|lib))?|var(?:\/(?:backups|lib|log|tmp))?)?$/;

/** Directories that the unit hides with ProtectHome, PrivateTmp and PrivateDevices. */
const HIDDEN_BY_UNIT = ['/dev', '/home', '/root', '/run/user', '/tmp', '/var/tmp'];

const NOT_IN_CONFIG: readonly (readonly [names: readonly string[], why: string])[] = [
  [['raw_storage_endpoint', 'enable_raw_endpoint'], 'it bypasses the policies of all secrets'],
  [['disable_clustering', 'retry_join_as_non_voter'], 'every node must be a voter'],
  [['initialize'], 'the deployment is initialized over the API'],
  [['seal', 'hsm', 'kms', 'witness'], 'seal and witness are blocks of the description itself'],
  [['storage', 'backend'], 'put the settings of the storage in a "raft" block'],
];

const NOT_IN_LISTENER: typeof NOT_IN_CONFIG = [
  [['tls_disable', 'type'], 'tokens and secrets must travel over TLS'],
  [['telemetry', 'role'], 'metrics have a listener of their own'],
  [['proxy_protocol_behavior'], 'use "load_balancers"'],
  [
    ['chroot_namespace', 'tls_require_and_verify_client_cert'],
    'joins and health checks use this listener too',
  ],
];

/** Runs the checks. `at` returns the position of a top-level setting. */
export function checkSafety(
  description: Description,
  at: (name: string) => SourcePosition,
  findings: Findings,
): void {
  const { sites, loadBalancers } = description;
  const [first, second] = sites;
  const hosts = sites.flatMap((site) => site.hosts);
  const name = publicHost(description);
  // Such a deployment is a test on one machine.
  const isLocal = hosts.every(isLoopback);
  if (first.name === second.name) findings.problem(second.place, `both sites are named "${first.name}"`);
  for (const host of second.hosts.filter((one) => first.hosts.includes(one)))
    findings.problem(second.place, `${host} is in both sites, which would fail together`);
  if (hosts.includes(name))
    findings.problem(
      at('public_addr'),
      `"public_addr" names the node ${name}, so clients could not follow a failover: name the load balancers`,
    );
  for (const site of sites) {
    const otherAddress = (site === first ? second : first).address;
    if (
      !site.kubernetes &&
      site.address !== undefined &&
      [...hosts, name, otherAddress].includes(site.address)
    )
      findings.problem(
        site.place,
        `"address" must lead to the active node of site "${site.name}" and to no other, which ${site.address} does not: name a load balancer of that site alone`,
      );
    const own = [...site.hosts, site.address ?? '', site.listenAddress ?? ''].find(isLoopback);
    if (own !== undefined && !isLocal)
      findings.problem(site.place, `other nodes cannot reach the loopback address ${own}`);
    if (site.kubernetes && passwordFileOf(description))
      findings.problem(
        at('witness'),
        'a pod cannot have a "passfile" with mode 0600: use "sslcert" and "sslkey"',
      );
    checkSite(description, site, findings);
  }
  for (const { what, place, insecure, host: written } of dependenciesOf(description)) {
    const host = HOST.parse(written) ?? written;
    const site = sites.find((one) => one.hosts.includes(host));
    const isOnNode = isLoopback(host) || /^(?:\/|0\.0\.0\.0$|::$)/.test(host);
    const problem = (text: string) => findings.problem(place, `${what} ${text}`);
    if (site !== undefined)
      problem(`is on ${host}, and would be lost with site "${site.name}": put it at a third site`);
    else if (isOnNode && isLocal) continue;
    else if (isOnNode)
      problem('has a local address, which is another server on each node: put it at a third site');
    else if ([name, ...description.tls.extraNames, ...loadBalancers].includes(host))
      problem(`is at ${host}, an address of this deployment, and would be unavailable when it is needed`);
    else if (insecure) problem(insecure);
  }
  checkDirectories(description, at, findings);
  const hidden = HIDDEN_BY_UNIT.find((path) => isWithin(description.directories.plugins ?? '', path));
  if (hidden !== undefined && !isLocal)
    findings.problem(
      at('directories'),
      `the plugin directory must be outside ${hidden}, which the systemd unit hides`,
    );
}

/**
 * Warns about regions that are probably a mistake. The description does not say where a site is, but the region of its key
 * suggests it.
 */
export function regionNotes({ sites, witness, backup }: Description): readonly string[] {
  const regions = sites.map(({ seals }) =>
    seals.length === 1 ? seals[0]?.values.get('region')?.value : undefined,
  );
  if (regions[0] !== undefined && regions[0] === regions[1])
    return [
      `Both seals are in the region ${regions[0]}. While it is down, no node of either site can unseal itself.`,
    ];
  const buckets = {
    witness: witness?.value.type === 's3' ? witness.value.bucket : undefined,
    backup: backup.settings,
  };
  return Object.entries(buckets).flatMap(([what, bucket]) => {
    const site =
      bucket?.storage_type === 'aws-s3' &&
      bucket.aws_s3_endpoint === '' &&
      sites[regions.indexOf(bucket.aws_s3_region)];
    return site
      ? `The ${what} is in the region of the seal of ${site.name}. If that site is there too, use a third region.`
      : [];
  });
}

function checkSite(
  { backup, file, auditFiles, directories }: Description,
  site: Site,
  findings: Findings,
): void {
  const refuse = (items: readonly HclItem[], rules: typeof NOT_IN_CONFIG) => {
    for (const item of items) {
      const why = rules.find(([names]) => isNamed(item, ...names))?.[1];
      if (why)
        findings.problem(
          sourcePosition(file, positionOf(item)),
          `"config" cannot set "${nameOf(item)}": ${why}`,
        );
    }
  };
  refuse(site.config, NOT_IN_CONFIG);
  for (const item of site.config.filter((one) => isNamed(one, 'raft', 'listener'))) {
    if (item.keys.length > 1 || item.value.kind !== 'object')
      findings.problem(
        sourcePosition(file, positionOf(item)),
        `"${nameOf(item)}" in "config" must be a block without a label, whose settings are added to the generated one`,
      );
    refuse(itemsOf(item.value), isNamed(item, 'raft') ? NOT_IN_CONFIG : NOT_IN_LISTENER);
  }
  for (const { type, values, place = site.place } of site.seals) {
    if (type === 'transit' && !values.has('address'))
      findings.problem(place, 'seal "transit" needs "address": its default is the node itself');
    const skips = values.get('tls_skip_verify');
    if (skips && !/^(?:0|f|false)$/i.test(skips.value))
      findings.problem(
        skips.place,
        '"tls_skip_verify" would send the root key to an unverified server: set "tls_ca_cert"',
      );
  }
  if (site.kubernetes === undefined) return;
  if (site.sealType === 'shamir')
    findings.problem(site.place, 'a site on Kubernetes needs an auto seal, because pods restart unattended');
  if (backup.settings.storage_type === 'local')
    findings.problem(
      backup.place,
      'pods share no directory, so a site on Kubernetes needs a backup to s3://',
    );
  if (auditFiles.some((path) => path !== 'stdout' && !isWithin(path, directories.log)))
    findings.problem(site.place, `pods can write "audit_files" only below ${directories.log}`);
}

function checkDirectories(
  description: Description,
  at: (name: string) => SourcePosition,
  findings: Findings,
): void {
  const { directories, backup, auditFiles, sites } = description;
  const audited = auditFiles.filter((path) => path !== 'stdout').map(dirname);
  for (const host of sites.flatMap((site) => site.hosts)) {
    const all = [
      ...(['config', 'data'] as const).map((kind) => ({
        kind,
        path: directoryOf(description, kind, host),
        place: at('directories'),
      })),
      { kind: 'log', path: directories.log, place: at('directories') },
      ...audited
        .filter((path) => path !== directories.log)
        .map((path) => ({ kind: 'log', path, place: at('audit_files') })),
      ...(backup.settings.storage_type === 'local'
        ? [{ kind: 'backup', path: backup.settings.path_prefix, place: backup.place }]
        : []),
    ];
    const { plugins } = directories;
    if (plugins !== undefined) {
      const shared = all.find(({ path }) => isWithin(plugins, path) || isWithin(path, plugins));
      if (shared === undefined) all.push({ kind: 'plugin', path: plugins, place: at('directories') });
      else
        findings.problem(
          at('directories'),
          `the plugin directory must not overlap the ${shared.kind} directory, whose files could then be run`,
        );
    }
    for (const { kind, path, place } of all) {
      const outer = all.find(
        (other) => other.kind !== kind && other.kind !== 'log' && isWithin(path, other.path),
      );
      if (SYSTEM_DIRECTORY.test(path))
        findings.problem(
          place,
          `the ${kind} directory ${path} belongs to the system: use a directory below it`,
        );
      else if (outer)
        findings.problem(
          place,
          `the ${kind} directory must be outside the ${outer.kind} directory, with which it would be copied or lost`,
        );
    }
  }
}

function dependenciesOf({ sites, witness, backup }: Description): readonly Dependency[] {
  const keyServices = sites
    .flatMap(({ seals }) =>
      seals.flatMap(({ values }) => SEAL_ADDRESSES.flatMap((name) => values.get(name) ?? [])),
    )
    // Skip Unix sockets, which lead to a local agent and not to the key service itself.
    .filter(({ value }) => !value.startsWith('unix://'))
    .map(({ value, place }) => ({ what: 'the key service', place, ...serverAt(value) }));
  return [
    ...keyServices,
    ...bucketServers(backup.settings).map((server) => ({
      what: 'the backup',
      place: backup.place,
      ...server,
    })),
    ...(witness
      ? witnessServers(witness).map((server) => ({ what: 'the witness', place: witness.place, ...server }))
      : []),
  ];
}

function witnessServers({
  value,
}: NonNullable<Description['witness']>): readonly Pick<Dependency, 'host' | 'insecure'>[] {
  if (value.type === 's3') return bucketServers(value.bucket);
  if (value.type === 'postgresql') {
    const insecure = value.address.tls.mode !== 'verify-full' && 'must use sslmode=verify-full';
    return value.address.hosts.map(({ host, address }) => ({ host: address ?? host, insecure }));
  }
  if (value.members.kind === 'srv')
    return [{ host: '', insecure: 'must list its members in "address", so that they can be checked' }];
  return value.members.addresses.map((member) =>
    member.kind === 'unix'
      ? { host: '/', insecure: false }
      : { host: member.host, insecure: !member.tls && USE_HTTPS },
  );
}

function bucketServers({
  storage_type,
  aws_s3_endpoint,
  aws_s3_disable_tls,
}: Settings): readonly Pick<Dependency, 'host' | 'insecure'>[] {
  return storage_type === 'aws-s3' ? [serverAt(aws_s3_endpoint, aws_s3_disable_tls ? 'http' : 'https')] : [];
}

function serverAt(address: string, scheme = 'https'): Pick<Dependency, 'host' | 'insecure'> {
  const url = address.includes('://') ? address.trim() : `${scheme}://${address.trim()}`;
  return { host: hostOf(url) ?? '', insecure: !/^https:/i.test(url) && USE_HTTPS };
}
