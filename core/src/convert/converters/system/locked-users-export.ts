/** Exports the users that are locked out after failed logins to Vault or OpenBao (the target). */
import { LOCKS, type Lock } from '../../../backends/auth/lockout/locks.ts';
import { lockoutSettings } from '../../../backends/auth/lockout/settings.ts';
import { namespaceId } from '../../../base/namespace.ts';
import type { ExportItem, ExportSection } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { LOCKED_USERS } from './locked-users.ts';

export const LOCKED_USER_EXPORT: ExportSection = { keys: LOCKS, export: exportLock, ifLeftOut: 'everything' };

/**
 * User names that cannot be exported. The name becomes part of a storage key, and the target reads all these keys when it
 * unseals.
 */
const UNUSABLE_NAME = /^$|\.\.|(?:^|\/)\.?(?:\/|$)|\p{C}|^.{1024}/u;

async function exportLock(item: ExportItem): Promise<void> {
  const [lock, [accessor = '']] = [item.json<Lock>(), item.name.split('/')];
  const mount = item.mountByAccessor(accessor);
  const home = mount?.exporter && item.namespaceOf(namespaceId(mount.entry.namespace));
  if (
    !mount ||
    !home ||
    lock.until <= item.now ||
    lockoutSettings(mount.entry, item.config.userLockout).disabled
  )
    return;
  if (UNUSABLE_NAME.test(lock.user))
    return item.leaveOutMount(
      mount,
      'the target cannot store the name of one of its locked users: unlock the user, or wait until the lock ends',
    );
  // The user may be a role ID, which a report must not show.
  await item.part(`locked-users/${accessor}`, async () => {
    const { user, seconds } = fieldsOf(lock, {
      user: 'user',
      // The target adds the mount's duration to this time. It may lack the stanzas of this server's configuration.
      until: (until) => ({ seconds: Math.ceil((until - lockoutSettings(mount.entry).durationMs) / 1000) }),
      since: { omitted: 'it follows from the end of the lock' },
    });
    const folder = item.target.product === 'vault' ? 'root/' : '';
    item.put(`/${home.prefix}${LOCKED_USERS.entries}${folder}${accessor}/${user}`, String(seconds));
  });
}
