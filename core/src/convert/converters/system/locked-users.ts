/** Converts the users that Vault or OpenBao has locked out. An entry holds the time of the last failed login, in seconds. */
import { putLock } from '../../../backends/auth/lockout/locks.ts';
import { lockoutSettings } from '../../../backends/auth/lockout/settings.ts';
import { BACKENDS } from '../../../backends/backends.ts';
import { backendAt } from '../../../model/mounts/catalog.ts';
import { mountByAccessorInCluster } from '../../../model/mounts/table.ts';
import type { Item, Section } from '../../contract/converter.ts';
import { decompress } from '../../source/compression.ts';
import { Unconvertible } from '../../source/storage.ts';
import { jsonOf } from '../../source/stored.ts';

export const LOCKED_USERS: Section = {
  entries: 'core/login/lockedUsers/',
  // The user may be a role ID, which a report must not show.
  path: (name) => `locked-users/${parseName(name).accessor}`,
  convert,
};

/** Vault puts the ID of the namespace first, which unlike an accessor has no underscore. */
function parseName(name: string): { readonly accessor: string; readonly user: string } {
  const [accessor = '', ...user] = name.replace(/^[^/_]+\//, '').split('/');
  return { accessor, user: user.join('/') };
}

async function convert(item: Item): Promise<void> {
  const { accessor, user } = parseName(item.name);
  const mount = await mountByAccessorInCluster(item.tx, accessor);
  if (mount === undefined) return;
  const seconds = jsonOf(await decompress(item.env, item.value));
  if (typeof seconds !== 'number') throw new Unconvertible('its entry is not a time');
  const since = seconds * 1000;
  const until = since + lockoutSettings(mount, item.config.userLockout).durationMs;
  if (item.hasPassed(until)) return;
  // Older versions of Vault count each spelling of a user name separately.
  const folded = backendAt(BACKENDS, mount)?.userOf?.({ username: user }) ?? user;
  putLock(item.tx, item.env, accessor, { user: folded, since, until });
}
