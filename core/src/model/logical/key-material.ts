/** How an engine declares the entries whose loss cannot be repaired by writing them again. docs/safety.md lists them. */

export type KeyMaterial = {
  /** The API path of the key in a storage entry, both below the mount. Undefined for every other entry. */
  readonly pathOf: (entry: string) => string | undefined;
  /** Declared paths whose `read` loads a key only to show its settings or its public half: they never wait. */
  readonly describedAt: readonly string[];
};

/** `paths` pairs each pattern of entries with its API path, in which `$1` stands for the pattern's group. */
export function keysAt(
  paths: readonly (readonly [entry: RegExp, path: string])[],
  describedAt: readonly string[] = [],
): KeyMaterial {
  return {
    describedAt,
    pathOf(entry) {
      const found = paths.find(([pattern]) => pattern.test(entry));
      return found && entry.replace(...found);
    },
  };
}
