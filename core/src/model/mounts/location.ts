/** The location of a mount. Policies, locks and quotas name paths, so its location decides who can use its data. */

import { namespacePath, sameNamespace } from '../../base/namespace.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';

export type MountLocation = Pick<MountEntry, 'namespace' | 'table' | 'path'>;

/** A location of some data. `arrivalIndex` is the WAL entry that moved the data there, and is absent where it was written. */
export type Origin = MountLocation & { readonly arrivalIndex?: number };

export function locationOf({ namespace, table, path }: MountLocation): MountLocation {
  return { ...(namespace && { namespace: { id: namespace.id, path: namespace.path } }), table, path };
}

/** Whether both are the same path in the same namespace. A namespace that was deleted and created again counts as a different one. */
export function sameLocation(a: MountLocation, b: MountLocation): boolean {
  return sameNamespace(a.namespace, b.namespace) && mountRequestPath(a) === mountRequestPath(b);
}

/** The API path that enables a mount there, from the root namespace. */
export function enablingPath({ namespace, table, path }: MountLocation): string {
  return `${namespacePath(namespace)}sys/${table}/${path.slice(0, -1)}`;
}

/** The locations of mounts over a range of the WAL, from the entries that wrote the mount tables. */
export class LocationHistory {
  /** By UUID, oldest first. `index` is that of the first WAL entry that showed the mount there. */
  readonly #locations = new Map<string, { readonly index: number; readonly location: MountLocation }[]>();

  /** Records where a WAL entry shows a mount. Call it in WAL order. */
  see(index: number, mount: MountEntry): void {
    const locations = this.#locations.getOrInsert(mount.uuid, []);
    const last = locations.at(-1);
    if (last !== undefined && sameLocation(last.location, mount)) return;
    locations.push({ index, location: locationOf(mount) });
  }

  has(uuid: string): boolean {
    return this.#locations.has(uuid);
  }

  /**
   * Where the mount was at the WAL entry `from`, followed by each location that it moved to before the entry `until`. `initial` is
   * its location at the start of the range, if that is known.
   */
  during(
    uuid: string,
    initial: MountLocation | undefined,
    from: number,
    until: number = Number.POSITIVE_INFINITY,
  ): readonly Origin[] {
    const locations = this.#locations.get(uuid) ?? [];
    const first = locations.findLast(({ index }) => index <= from)?.location ?? initial;
    const later = locations
      .filter(({ index }) => index > from && index < until)
      .map(({ index, location }) => ({ ...location, arrivalIndex: index }));
    return first ? [first, ...later] : later;
  }
}
