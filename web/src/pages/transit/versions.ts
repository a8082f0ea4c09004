/** The versions of a key as the server lists them. Pure. */
import type { Json } from '../../api/call.ts';

export type Version = {
  readonly number: number;
  /** The creation time in RFC 3339; undefined if the server does not report it. */
  readonly made: string | undefined;
  readonly publicKey: string;
  readonly isLatest: boolean;
};

/** The newest first. Keys for HMACs have versions that are not listed. */
export function versionsOf(key: Json): readonly Version[] {
  const latest = Number(key['latest_version'] ?? 1);
  const listed = Object.entries(typeof key['keys'] === 'object' ? (key['keys'] ?? {}) : {});
  if (listed.length === 0) return [{ number: latest, made: undefined, publicKey: '', isLatest: true }];
  return listed
    .map(([number, facts]: [string, unknown]) => ({
      number: Number(number),
      ...factsOf(facts),
      isLatest: Number(number) === latest,
    }))
    .sort((a, b) => b.number - a.number);
}

/** Parses one version's entry: its creation time in seconds since 1970 or, for a key with a public part, an object. */
function factsOf(facts: unknown): Pick<Version, 'made' | 'publicKey'> {
  if (typeof facts === 'number') return { made: new Date(facts * 1000).toISOString(), publicKey: '' };
  const { creation_time: made, public_key: publicKey } = { ...(facts as Json) };
  return { made: typeof made === 'string' ? made : undefined, publicKey: String(publicKey ?? '') };
}
