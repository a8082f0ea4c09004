/** Groups the storage changes of a stranded set into the writes that users made: one write of a secret is one row. Pure. */
import type { StrandedChange } from './stranded.ts';

export type StrandedWrite = {
  readonly index: number;
  readonly time: string;
  readonly deleted: boolean;
  /** Undefined when the server knows no path for it. */
  readonly what: string | undefined;
  /** The storage key of its first change. */
  readonly key: string;
};

/** Paths of engines and auth methods by their UUIDs, where they are known. */
type Mounts = ReadonlyMap<string, string>;

/** The changes of one request to one item. */
type Group = [StrandedChange, ...StrandedChange[]];

/**
 * Returns one write for the changes that one WAL entry (`index`) made to one secret or path. It is described by its first change
 * that is not internal bookkeeping, such as an index update.
 */
export function writesOf(changes: readonly StrandedChange[], mounts: Mounts): readonly StrandedWrite[] {
  const groups = new Map<string, Group>();
  for (const change of changes) {
    const { index, key } = change;
    const thing = secretOf(key, mounts)?.name ?? (change.path || key);
    const group = groups.get(`${index} ${thing}`);
    if (group === undefined) groups.set(`${index} ${thing}`, [change]);
    else group.push(change);
  }
  return [...groups.values()].map((group) => {
    const main = group.find(({ isBookkeeping }) => !isBookkeeping) ?? group[0];
    const { index, time, key, deleted } = main;
    return { index, time, key, deleted, what: pathLabel(main), ...secretWrite(group, mounts) };
  });
}

type Secret = { readonly name: string /** Undefined: its metadata. */; readonly version: string | undefined };

/** Parses a key of a versioned KV engine. Each request writes the metadata, and most of them a version as well. */
function secretOf(key: string, mounts: Mounts): Secret | undefined {
  const [, mount, path, version, described] =
    /^(?:shared|local)\/logical\/([^/]+)\/(?:versions\/(.+)\/(\d+)|metadata\/(.+))$/.exec(key) ?? [];
  return mount === undefined
    ? undefined
    : { name: `${mountName(mount, mounts)}${path ?? described}`, version };
}

/** Describes the write of a versioned secret; empty for any other group. */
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
  // Report written versions in preference to deleted ones, because a new version may evict the oldest, which the user did not ask
  // to delete.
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

function pathLabel({ path, name }: StrandedChange): string | undefined {
  return path === '' ? undefined : name === '' ? path : `${path} (${name})`;
}

function mountName(mount: string, mounts: Mounts): string {
  return mounts.get(mount) ?? (/^[0-9a-f]{8}-/.test(mount) ? `engine ${mount.slice(0, 8)}: ` : mount);
}
