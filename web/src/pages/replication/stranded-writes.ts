/** The changes of a stranded set as people made them: one write of a secret is one row. Pure. */
import type { StrandedChange } from './stranded.ts';

export type StrandedWrite = {
  readonly index: number;
  readonly time: string;
  readonly deleted: boolean;
  /** Undefined when the storage key says no more than itself. */
  readonly what: string | undefined;
  /** Of its first change. */
  readonly key: string;
};

/** Paths of engines and auth methods by their UUIDs, where they are known. */
type Mounts = ReadonlyMap<string, string>;

/** Changes of one request to one thing. */
type Group = [StrandedChange, ...StrandedChange[]];

export function writesOf(changes: readonly StrandedChange[], mounts: Mounts): readonly StrandedWrite[] {
  const groups = new Map<string, Group>();
  for (const change of changes) {
    const { index, key, deleted } = change;
    const thing = secretOf(key, mounts)?.name ?? `${deleted} ${keyWords(key, mounts) ?? key}`;
    const group = groups.get(`${index} ${thing}`);
    if (group === undefined) groups.set(`${index} ${thing}`, [change]);
    else group.push(change);
  }
  return [...groups.values()].map((group) => {
    const [{ index, time, key, deleted }] = group;
    return { index, time, key, deleted, what: keyWords(key, mounts), ...secretWrite(group, mounts) };
  });
}

type Secret = { readonly name: string /** Undefined: its metadata. */; readonly version: string | undefined };

/** Of an engine that keeps versions: each request writes the metadata, most of them a version as well. */
function secretOf(key: string, mounts: Mounts): Secret | undefined {
  const [, mount, path, version, described] =
    /^(?:shared|local)\/logical\/([^/]+)\/(?:versions\/(.+)\/(\d+)|metadata\/(.+))$/.exec(key) ?? [];
  return mount === undefined
    ? undefined
    : { name: `${mountName(mount, mounts)}${path ?? described}`, version };
}

/** Nothing for what is no such secret. */
function secretWrite(group: Group, mounts: Mounts): Partial<Pick<StrandedWrite, 'what' | 'deleted'>> {
  const parts = group.flatMap(({ key, deleted }) => {
    const secret = secretOf(key, mounts);
    return secret === undefined ? [] : [{ ...secret, deleted }];
  });
  const [first] = parts;
  if (first === undefined) return {};
  const { name } = first;
  if (parts.some(({ version, deleted }) => version === undefined && deleted)) {
    return { what: `${name}, with all versions`, deleted: true };
  }
  // A new version may push out the oldest one, which nobody asked to delete.
  for (const isDeleted of [false, true]) {
    const versions = parts.flatMap(({ version, deleted }) =>
      version !== undefined && deleted === isDeleted ? [version] : [],
    );
    if (versions.length > 0) {
      const word = versions.length === 1 ? 'Version' : 'Versions';
      return { what: `${word} ${versions.join(', ')} of ${name}`, deleted: isDeleted };
    }
  }
  return { what: `Metadata of ${name}` };
}

const WHAT: readonly (readonly [RegExp, (...found: string[]) => string])[] = [
  [/^(?:shared|local)\/logical\/([^/]+)\/v1\/(.+)$/, (mount, path) => `${mount}${path}`],
  [/^(?:shared|local)\/logical\/([^/]+)\/(.+)$/, (mount, path) => `${mount}${path}`],
  [/^(?:shared|local)\/auth\/([^/]+)\/(.+)$/, (mount, path) => `${mount}${path}`],
  [/^shared\/core\/policy\/acl\/(.+)$/, (name) => `Policy ${name}`],
  [/^(?:shared|local)\/core\/mounts(?:-pages\/.+)?$/, () => 'Table of secrets engines'],
  [/^(?:shared|local)\/core\/auth(?:-pages\/.+)?$/, () => 'Table of auth methods'],
  [/^(?:shared|local)\/core\/audit$/, () => 'Table of audit devices'],
  [/^(?:shared|local)\/(?:token|lease)\/.*$/, () => 'Tokens and leases'],
];

function keyWords(key: string, mounts: Mounts): string | undefined {
  for (const [pattern, words] of WHAT) {
    const found = pattern.exec(key);
    if (found === null) continue;
    const [, first = '', ...others] = found;
    return words(mountName(first, mounts), ...others);
  }
  return undefined;
}

function mountName(mount: string, mounts: Mounts): string {
  return mounts.get(mount) ?? (/^[0-9a-f]{8}-/.test(mount) ? `engine ${mount.slice(0, 8)}: ` : mount);
}
