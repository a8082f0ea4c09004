/** An alias: the name by which one auth method knows an entity. */
import type { Migrated } from '../../base/as-migrated.ts';
import { aliasKey, factorKey } from './keys.ts';

export type StringMap = Readonly<Record<string, string>>;

export type Alias = Migrated & {
  readonly id: string;
  readonly mountAccessor: string;
  /** The name the auth method knows the user by. */
  readonly name: string;
  /** Metadata set by the auth method, refreshed at each login. */
  readonly metadata: StringMap | null;
  /** Metadata set by operators. */
  readonly customMetadata: StringMap | null;
  /** Whether it belongs to a local auth mount. Older versions stored false for those too. */
  readonly local: boolean;
  /** IDs of the entities that it belonged to before they were merged into its current one. */
  readonly mergedFromCanonicalIds?: readonly string[];
  /** ms since 1970. */
  readonly creationTime: number;
  readonly lastUpdateTime: number;
};

/** The keys of the index rows that lead from a shared alias to its entity. */
export function aliasKeys({ id, mountAccessor, name }: Alias): readonly string[] {
  return [aliasKey(id), factorKey(mountAccessor, name)];
}
