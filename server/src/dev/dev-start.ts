/** Brings a fresh server to the state dev mode promises: initialized, unsealed, `secret/` mounted. */
import { open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '@holdfast/api/values';
import { text, toBase64, wipe } from '@holdfast/core/base/bytes';
import type { Entropy, Log } from '@holdfast/core/base/env';
import { uuid } from '@holdfast/core/base/ids';
import type { Json, Request } from '@holdfast/core/model/logical/request';
import type { RequestHandler } from '@holdfast/core/requests/kernel/answer';
import type { SealControl } from '@holdfast/core/storage/seal/control';
import { sha256Of } from '../plugins/binaries.ts';

export type DevVault = {
  readonly handler: RequestHandler;
  readonly seal: SealControl;
  readonly entropy: Entropy;
};

export type DevSecrets = { readonly unsealKey: string; readonly rootToken: string };

/** Initializes and unseals the server. Throws Error with the server's own text when a step is refused. */
export async function startDev(
  vault: DevVault,
  options: { readonly rootTokenId: string | undefined; readonly kv: 'none' | '1' | '2' },
): Promise<DevSecrets> {
  const initialized = await vault.seal.initialize({
    shares: 1,
    threshold: 1,
    pgpKeys: [],
    rootTokenPgpKey: undefined,
  });
  const [share] = initialized.shares;
  if (share === undefined) throw new Error('initialization gave no key share');
  const unsealKey = toBase64(share);
  await vault.seal.unseal(share);
  wipe(share);
  let rootToken = initialized.rootToken;
  if (options.rootTokenId !== undefined) {
    await call(vault, rootToken, 'auth/token/create', {
      id: options.rootTokenId,
      policies: ['root'],
      no_parent: true,
      no_default_policy: true,
      ttl: 0,
    });
    await call(vault, rootToken, 'auth/token/revoke-self', {});
    rootToken = options.rootTokenId;
  }
  if (options.kv !== 'none') {
    await call(vault, rootToken, 'sys/mounts/secret', {
      type: 'kv',
      description: 'key/value secret storage',
      options: { version: options.kv },
    });
  }
  return { unsealKey, rootToken };
}

/**
 * Registers the plugins in `directory`. A file that is not a plugin is skipped with a warning. The configuration has already
 * warned about a missing directory.
 */
export async function registerDevPlugins(
  vault: DevVault,
  token: string,
  directory: string,
  log: Log,
): Promise<void> {
  for (const command of await readdir(directory).catch(() => [])) {
    try {
      if (!(await stat(join(directory, command))).isFile()) continue;
      const file = await open(join(directory, command));
      const sha256 = await sha256Of(file).finally(() => file.close());
      await call(vault, token, `sys/plugins/catalog/${command}`, { command, sha256 });
      log.write('info', 'plugin registered', { name: command });
    } catch (error) {
      log.write('warn', 'plugin not registered', { name: command, reason: messageOf(error) });
    }
  }
}

async function call(vault: DevVault, token: string, path: string, body: Json): Promise<void> {
  const request: Request = {
    id: uuid(vault.entropy),
    operation: 'update',
    path,
    body,
    query: {},
    token,
    wrapTtlMs: undefined,
    wrapFormat: 'token',
    remoteAddress: '127.0.0.1',
    remotePort: 0,
    headers: {},
    listener: { statusEndpointsDisabled: false, unauthenticatedMetrics: false },
  };
  const answer = await vault.handler.handle(request);
  if (answer.status >= 300) throw new Error(`${path} answered ${answer.status}: ${text(answer.body).trim()}`);
}
