/**
 * The lock file records what earlier runs of `deploy generate` wrote, so that a later run recognizes keys of another deployment,
 * hand edits, and changes that would make the data unreadable. The lock file is public. A checksum would give away a short secret
 * such as a PIN, so the checksums of the files in `secrets/` are in a second lock file there.
 */
import { isObject } from '@holdfast/api/values';
import type { Description, Site } from './description.ts';
import type { Draft } from './draft.ts';
import { isSecret, LAYOUT } from './layout.ts';

export type LockedSite = {
  readonly name: string;
  readonly hosts: readonly string[];
  /** The hosts of earlier descriptions, newest first. A rebuild checks that none still runs. */
  readonly formerHosts?: readonly string[];
  readonly seals: readonly string[];
  /** The ID of the generated seal key, or ''. */
  readonly sealKey: string;
};

export type Lock = {
  /** The fingerprint of the generated CA, or ''. */
  readonly ca: string;
  readonly dataDirectory: string;
  readonly sites: readonly LockedSite[];
  readonly files: Readonly<Record<string, string>>;
};

const VERSION = 1;

/** The paths that a lock file may list. A run deletes listed files that it no longer generates, so no other path is accepted. */
const GENERATED_PATH =
  /^(?:ca\.pem|(?:haproxy|prometheus|policies|helm|requests|nodes|secrets\/nodes)(?:\/[\w:][\w.:-]*){1,2})$/;

/** The settings that select a seal's key, unlike its credentials. */
const KEY_SETTINGS = [
  ...[
    'address',
    'endpoint',
    'namespace',
    'mount_path',
    'key_name',
    'region',
    'kms_key_id',
    'project',
    'key_ring',
    'crypto_key',
  ],
  ...[
    'vault_name',
    'slot',
    'token_label',
    'key_label',
    'key_id',
    'hmac_key_label',
    'hmac_key_id',
    'current_key_id',
    'previous_key_id',
  ],
];

/** Reads the lock file, merged with the checksums in `secrets/`. Undefined if there is none. Throws ConfigError if it is damaged. */
export function readLock(draft: Draft): Lock | undefined {
  const lock = readVersioned(draft, LAYOUT.lock, isLock);
  return (
    lock && {
      ...lock,
      files: { ...lock.files, ...readVersioned(draft, LAYOUT.secretsLock, listsFiles)?.files },
    }
  );
}

/** Formats the two lock files: the one in `secrets/`, and the public one. */
export function lockFiles({ files, ...facts }: Lock): readonly (readonly [path: string, text: string])[] {
  const text = (head: object, secret: boolean) => {
    const listed = Object.entries(files).filter(([path]) => isSecret(path) === secret);
    return `${JSON.stringify({ version: VERSION, ...head, files: Object.fromEntries(listed.sort()) }, null, 2)}\n`;
  };
  return [
    [LAYOUT.secretsLock, text({}, true)],
    [LAYOUT.lock, text(facts, false)],
  ];
}

/** Describes each seal of a site by its type and the settings that select its key, so that a later run detects a change. */
export function sealNames({ seals }: Site): readonly string[] {
  return seals
    .map(({ type, disabled, values }) => {
      const key = KEY_SETTINGS.filter((name) => values.has(name)).map(
        (name) => `${name}=${values.get(name)?.value}`,
      );
      return [type, ...key, ...(disabled ? ['(disabled)'] : [])].join(' ');
    })
    .sort();
}

/** Refuses the changes after which running nodes could not open their data, and notes those that need a further step. */
export function checkChanges(
  { sites, directories }: Description,
  lock: Lock,
  changesSeal: boolean,
  { findings, notes }: Draft,
): void {
  for (const [at, site] of sites.entries()) {
    const before = lock.sites[at];
    if (before?.name !== site.name) {
      const names = lock.sites.map(({ name }) => `"${name}"`).join(' and ');
      findings.problem(
        site.place,
        `the sites of this deployment are ${names}, in this order, also after a failover; primary = "${lock.sites[0]?.name}" gives that order. To replace a site, keep its name and change its hosts`,
      );
      continue;
    }
    const [was, is] = [before.seals, sealNames(site)].map((names) => names.join(', '));
    if (was !== is && !changesSeal)
      findings.problem(
        site.seals[0]?.place ?? site.place,
        `the seal of site "${site.name}" changes from ${was} to ${is}, and its nodes may no longer unseal: follow docs/deploy-reference.md#change-a-seal, and confirm with -change-seal`,
      );
    const hasPeers = !site.kubernetes && site.hosts.some((one) => before.hosts.includes(one));
    if (!site.kubernetes && !hasPeers)
      notes.push(
        `Every host of ${site.name} is new, so it has no data until you rebuild it: see docs/rebuild.md.`,
      );
    for (const host of site.hosts.filter((one) => !before.hosts.includes(one))) {
      if (lock.sites.some(({ hosts }) => hosts.includes(host)))
        findings.problem(
          site.place,
          `${host} holds data of the other site: remove it there first, erase its data directory, and add it in a later run`,
        );
      else if (hasPeers)
        notes.push(`${host} is new. It joins ${site.name} when you start it with an empty data directory.`);
    }
    for (const host of before.hosts.filter((one) => !site.hosts.includes(one) && hasPeers))
      notes.push(
        `${host} is no longer described, but remains a Raft peer of ${site.name} until you remove it: see docs/rebuild.md#replace-a-host.`,
      );
  }
  if (lock.dataDirectory !== directories.data)
    notes.push(
      `The data directory was ${lock.dataDirectory}. Stop each node and move its data before it starts with the new configuration.`,
    );
}

function readVersioned<T>(
  draft: Draft,
  path: string,
  isValid: (value: unknown) => value is T,
): T | undefined {
  const bytes = draft.read(path);
  if (bytes === undefined) return undefined;
  try {
    const value: unknown = JSON.parse(String(bytes));
    if (isObject(value) && value['version'] === VERSION && isValid(value)) return value;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw draft.refusal(path, 'is damaged, or was written by a newer version: restore it, or use that version');
}

function listsFiles(value: unknown): value is Pick<Lock, 'files'> {
  const files = isObject(value) && value['files'];
  return (
    isObject(files) &&
    areTexts(Object.values(files)) &&
    Object.keys(files).every((path) => GENERATED_PATH.test(path))
  );
}

function isLock(value: unknown): value is Lock {
  if (!isObject(value)) return false;
  const { ca, dataDirectory, sites } = value;
  const isSite = (site: unknown) =>
    isObject(site) &&
    [[site['name'], site['sealKey']], site['hosts'], site['formerHosts'] ?? [], site['seals']].every(
      areTexts,
    );
  return areTexts([ca, dataDirectory]) && Array.isArray(sites) && sites.every(isSite) && listsFiles(value);
}

function areTexts(list: unknown): boolean {
  return Array.isArray(list) && list.every((item) => typeof item === 'string');
}
