/** Ranks the items that the browser knows against the search text, best first. Pure. */

export type Named = {
  readonly label: string;
  /** Other words by which it is found. */
  readonly words?: string | undefined;
};

/** Every typed word must occur, in any case. Equally good matches keep their order. */
export function ranked<T extends Named>(all: readonly T[], typed: string): readonly T[] {
  const query = typed.trim().toLowerCase();
  const parts = query.split(/\s+/);
  const rank = ({ label, words = '' }: T): number => {
    const name = label.toLowerCase();
    if (bare(name) === bare(query)) return 0;
    if (name.replaceAll(' ', '').startsWith(parts.join(''))) return 1;
    if (parts.every((part) => name.includes(part))) return 2;
    return parts.every((part) => `${name} ${words.toLowerCase()}`.includes(part)) ? 3 : -1;
  };
  return all
    .map((item) => ({ item, rank: rank(item) }))
    .filter((entry) => entry.rank >= 0)
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
}

/** Strips spaces and a trailing slash, so that "fail over" matches the page "Failover", and "secret" the mount "secret/". */
function bare(name: string): string {
  return name.replace(/ |\/$/g, '');
}
