/** The port to LDAP directories. The library is loaded by the first session. */
import { type Directories, DirectoryFailure } from '@holdfast/core/base/directories';
import { textOf } from '../databases/driver.ts';
import { keyPair } from '../key-pair.ts';

/** A directory that accepts connections and never answers must not use up the descriptors of the process. */
const SESSIONS_OF_DIRECTORY_MAX = 512;

export function createDirectories(): Directories {
  const sessions = new Map<string, number>();

  return {
    async session(target, signal, work) {
      const name = target.urls.join();
      const open = sessions.get(name) ?? 0;
      if (open >= SESSIONS_OF_DIRECTORY_MAX)
        throw new DirectoryFailure('unreached', `${open} requests are already waiting for this directory`);
      sessions.set(name, open + 1);
      try {
        const { runSession } = await import('./session.ts');
        return await runSession(target, signal, work);
      } finally {
        const left = (sessions.get(name) ?? 1) - 1;
        if (left === 0) sessions.delete(name);
        else sessions.set(name, left);
      }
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
