/** A cluster and an in-memory LDAP directory. */

import { CONFIG, MemoryDirectory } from '../../backends/directory/testing/memory-directory.ts';
import type { Json } from '../../model/logical/request.ts';
import { worldWith } from './accounts.ts';

/** Creates a cluster with a configured mount. The users are Ann, bob and svc1 to svc3. */
export async function ldapWorld(mount: 'ldap' | 'auth/ldap', config: Json = {}) {
  const directory = new MemoryDirectory('Ann', 'bob', 'svc1', 'svc2', 'svc3');
  const first = await worldWith(mount, { directories: directory });
  await first.must('update', mount === 'ldap' ? 'sys/mounts/ldap' : 'sys/auth/ldap', { type: 'ldap' });
  await first.write('config', { ...CONFIG, ...config });
  return { ...first, directory };
}
