/**
 * The building blocks of an import from the source (a Vault or OpenBao server) into the target (this cluster). Each engine
 * describes its sections, a section being the items of one kind, and `reconcile` decides what happens to each item.
 */
import { parseExclusion } from '@holdfast/api/exclusion';
import type { Tree, TreeMap } from '../../../output/tree.ts';
import type { Holds } from './holds.ts';
import type { RawStorage } from './raw-storage.ts';
import type { Report } from './report.ts';
import type { Server } from './server.ts';

export type Options = {
  readonly isDry: boolean;
  readonly overwrites: boolean;
  readonly readsRaw: boolean;
  readonly isVerbose: boolean;
  /** Requests per second to the source; 0 sets no limit. */
  readonly sourceRate: number;
  /** The path prefixes of -exclude. */
  readonly excluded: readonly string[];
};

/** The state of an import in one namespace. */
export type Run = Options & {
  readonly source: Server;
  readonly target: Server;
  readonly report: Report;
  /** The paths that are not imported, because a restriction on them is missing. */
  readonly holds: Holds;
  /** The checks against a lockout. Empty except in the namespace in which the run begins. */
  readonly guards: readonly Guard[];
  /** Identifies the source cluster and its namespace: a run deletes only what was imported from there. */
  readonly origin: string;
  readonly fromHoldfast: boolean;
  /** True in a dry run for a namespace that does not exist on the target yet. */
  readonly isPlanned: boolean;
  /** The path of this namespace in the source's sys/raw; undefined without -source-raw. */
  readonly storage: string | undefined;
};

export type Servers = Pick<Run, 'source' | 'target' | 'origin' | 'report' | 'isDry'>;

/** A change of an item. Without `content` it is a deletion. */
export type Planned = {
  readonly content: Tree | undefined;
  readonly present: TreeMap | undefined;
  readonly wasImported: boolean;
  /** It will not be written, because it needs -overwrite. */
  readonly isConflict: boolean;
};

/** Keeps an import from ending a user's access to the target. */
export type Guard = {
  /** The auth methods that this access depends on. `role` is in lower case, and '' stands for any. */
  readonly logins: readonly { readonly mount: string; readonly role: string }[];
  /** Whether the item stays as it is, and counts as unchanged. Throws ItemFailure if the change could end the access. */
  keeps(path: string, change: Planned): Promise<boolean>;
};

/** The context of a mount that is being imported. */
export type ImportContext = Run & {
  /** Its path on both servers, with a trailing slash. */
  readonly mount: string;
  /** The UUID of the target's mount, to which its journal belongs. Undefined where a dry run has not created it. */
  readonly uuid: string | undefined;
  /** The storage of the source's mount; undefined without -source-raw. */
  readonly raw: RawStorage | undefined;
};

/** One item on the source, such as a secret or a role. */
export type Item = {
  /** The data that is fingerprinted to detect a change. It changes whenever the item does. */
  readonly content: Tree;
  /** Writes the item, given what the target shows now. May be called again. */
  readonly write: (present: TreeMap | undefined) => Promise<unknown>;
};

/** The items of one kind. An item has the path `<mount><folder><name>`. */
export type Section = {
  readonly folder: string;
  /** Distinguishes sections of one folder. Without a folder, it is the path of the single item. */
  readonly kind?: string;
  readonly names: () => Promise<readonly string[]>;
  /** Reads an item from the source. Undefined when none of it can be imported. */
  readonly load: (name: string) => Promise<Item | undefined>;
  /** Reads an item from the target, without the fields that change by themselves. The default is a read of its path. */
  readonly present?: (name: string) => Promise<TreeMap | undefined>;
  /** Deletes an item from the target. The default is a delete of its path. */
  readonly remove?: (name: string) => Promise<unknown>;
  /** These items change with use, so one that was revoked on the source is deleted here even if it has changed. */
  readonly holdsCredentials?: true;
  /** Its items restrict those of the later sections, which are held back while one of them is missing. */
  readonly restrictsMount?: true;
  /** A new server has such an item from the beginning, so the first import replaces it. */
  readonly isBuiltIn?: (name: string) => boolean;
};

/** The sections of a mount, each after those that it refers to. */
export type Sections = (context: ImportContext) => Iterable<Section> | AsyncIterable<Section>;

/** Whether a guard protects the auth method at `mount`, because a user's access to the target depends on it. */
export function isGuardedLogin({ guards }: Run, mount: string): boolean {
  return guards.some(({ logins }) => logins.some((login) => login.mount === mount));
}

export function isExcluded(options: Options, path: string): boolean {
  return excludedHere(options).some((folder) => `${path}/`.startsWith(folder));
}

/** Returns the exclusions relative to the child namespace `name`, which includes its trailing slash. */
export function excludedBelow({ excluded }: Options, name: string): readonly string[] {
  return excluded.flatMap((given) => {
    const { folder, isEverywhere } = parseExclusion(given);
    if (isEverywhere) return [given];
    return folder.startsWith(name) ? [folder.slice(name.length)] : [];
  });
}

/** Returns the excluded path prefixes in this namespace, without the `*` prefix that means every namespace. */
export function excludedHere({ excluded }: Options): readonly string[] {
  return excluded.map((given) => parseExclusion(given).folder);
}
