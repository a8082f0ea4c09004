/**
 * Implements core's `Directories` interface for LDAP servers. The library is loaded by the first session. `keeper` is the owner
 * for which a session's TLS context is cached.
 */
import type { Directories } from '@holdfast/core/base/directories';
import { textOf } from '../databases/driver.ts';
import { keyPair } from '../key-pair.ts';

export function createDirectories(): Directories {
  return {
    async session(target, signal, work, keeper) {
      const { runSession } = await import('./session.ts');
      return await runSession(target, signal, work, keeper);
    },
    async keyPairProblem(certificate, key) {
      try {
        keyPair(certificate, key);
        return undefined;
      } catch (error) {
        return textOf(error);
      }
    },
  };
}
