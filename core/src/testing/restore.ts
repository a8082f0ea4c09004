import { fileOf, type Snapshot } from '../replication/testing/snapshot.ts';
import type { Site } from './sites.ts';

type Options = { force?: boolean; replacesOriginal?: boolean; revivesCredentials?: boolean };

/** Restores `snapshot` on a complete server, without the API around it. */
export function restoreOn(
  { vault: { core } }: Pick<Site, 'vault'>,
  snapshot: Snapshot,
  options: Options = {},
) {
  const file = fileOf(snapshot);
  return core.replication.restore({ file, force: false, ...options, seal: (swap) => core.seal.seal(swap) });
}
