/** The server's own Google credentials, for mounts. Google's library is loaded at the first token. */
import { readFile, stat } from 'node:fs/promises';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { AmbientGoogle, GoogleToken } from '@holdfast/core/base/outside';
import { SingleFlight } from '@holdfast/core/base/single-flight';
import type { Variables } from '../proxy.ts';

/** A key file has about 2.4 KB. */
const KEY_FILE_BYTES_MAX = 64 * 1024;

export function ambientGoogle(environment: Variables): AmbientGoogle {
  const reads = new SingleFlight<Bytes | undefined>();
  const logins = new SingleFlight<GoogleToken>();
  return {
    // Errors are dropped, because they would quote the path and reveal which files exist.
    keyFile: (path) => reads.share(path, () => smallFile(path).catch(() => undefined)),
    token: (scopes) =>
      logins.share(scopes.join(' '), async () => {
        const { defaultCredentials, googleToken } = await import('./credentials.ts');
        return googleToken(await defaultCredentials(environment), scopes);
      }),
  };
}

async function smallFile(path: string): Promise<Bytes | undefined> {
  const found = await stat(path);
  return found.isFile() && found.size > 0 && found.size <= KEY_FILE_BYTES_MAX ? readFile(path) : undefined;
}
