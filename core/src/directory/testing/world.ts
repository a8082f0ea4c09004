/** A vault beside a directory in memory. */
import { worldWith } from '../../accounts/testing/cluster.ts';
import type { Json } from '../../logical/request.ts';
import { CONFIG, MemoryDirectory } from './memory-directory.ts';

/** With a configured mount. The people are Ann, bob and svc1 to svc3. */
export async function ldapWorld(mount: 'ldap' | 'auth/ldap', config: Json = {}) {
  const directory = new MemoryDirectory('Ann', 'bob', 'svc1', 'svc2', 'svc3');
  const first = await worldWith(mount, { directories: directory });
  await first.must('update', mount === 'ldap' ? 'sys/mounts/ldap' : 'sys/auth/ldap', { type: 'ldap' });
  await first.write('config', { ...CONFIG, ...config });
  return { ...first, directory };
}
