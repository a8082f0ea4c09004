/** The port to LDAP directories. The library is loaded by the first session. */
import { createSecureContext, type SecureContext } from 'node:tls';
import { type Directories, DirectoryFailure, type DirectoryTarget } from '@holdfast/core/base/directories';
import { RecentlyUsed } from '@holdfast/core/base/recently-used';
import { trusting, trustingMachine } from '../authorities.ts';
import { textOf, tidyPem } from '../databases/driver.ts';

/** A directory that accepts connections and never answers must not use up the descriptors of the process. */
const SESSIONS_OF_DIRECTORY_MAX = 512;
/** A context with the machine's CAs takes 40 ms to build. */
const CONTEXTS_MAX = 32;
const VERSIONS = { tls10: 'TLSv1', tls11: 'TLSv1.1', tls12: 'TLSv1.2', tls13: 'TLSv1.3' } as const;

export function createDirectories(): Directories {
  const sessions = new Map<string, number>();
  const contexts = new RecentlyUsed<SecureContext>(CONTEXTS_MAX);

  async function trust({ tls }: DirectoryTarget): Promise<SecureContext> {
    const key = JSON.stringify(tls);
    const context = contexts.get(key) ?? (await contextOf(tls));
    contexts.set(key, context);
    return context;
  }

  return {
    async session(target, signal, work) {
      const name = target.urls.join();
      const open = sessions.get(name) ?? 0;
      if (open >= SESSIONS_OF_DIRECTORY_MAX)
        throw new DirectoryFailure('unreached', `${open} requests are already waiting for this directory`);
      sessions.set(name, open + 1);
      try {
        const { runSession } = await import('./session.ts');
        return await runSession(target, () => trust(target), signal, work);
      } finally {
        const left = (sessions.get(name) ?? 1) - 1;
        if (left === 0) sessions.delete(name);
        else sessions.set(name, left);
      }
    },
    async keyPairProblem(certificate, key) {
      const pair = { cert: tidyPem(certificate), key: tidyPem(key) };
      if (pair.cert === '' || pair.key === '') return 'failed to find any PEM data';
      try {
        createSecureContext(pair);
        return undefined;
      } catch (error) {
        return textOf(error);
      }
    },
  };
}

async function contextOf({
  ca,
  certificate,
  key,
  skipsVerify,
  minVersion,
  maxVersion,
}: DirectoryTarget['tls']) {
  const options = {
    minVersion: VERSIONS[minVersion],
    maxVersion: VERSIONS[maxVersion],
    // OpenSSL offers the versions before 1.2 only at this level.
    ...(minVersion < 'tls12' && { ciphers: 'DEFAULT@SECLEVEL=0' }),
    ...(key !== '' && { cert: tidyPem(certificate), key: tidyPem(key) }),
  };
  return ca === '' && !skipsVerify
    ? trustingMachine(options)
    : createSecureContext({ ...options, ...trusting(ca) });
}
