/** The current context of a kubeconfig file. Errors never quote the file, which holds credentials. */
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { pemText } from '@holdfast/api/pem';
import { messageOf } from '@holdfast/api/values';
import { fieldOf, itemsAt, textAt } from '@holdfast/core/base/parsed';
import { Fault } from '@holdfast/core/base/refusal';
import { keyPair } from '../key-pair.ts';
import type { Trust } from '../trust.ts';
import type { ApiAccess } from './api.ts';

/** Returns the API server, credentials and TLS settings of the file's current context. Throws Fault when the file cannot be used. */
export async function kubeconfigAccess(path: string): Promise<ApiAccess> {
  try {
    const config = await parsed(await readFile(path, 'utf8'));
    const context = entry(config, 'context', textAt(config, 'current-context'));
    const cluster = entry(config, 'cluster', textAt(context, 'cluster'));
    const user = textAt(context, 'user') === '' ? {} : entry(config, 'user', textAt(context, 'user'));
    if ((fieldOf(user, 'exec') ?? fieldOf(user, 'auth-provider')) != null) {
      throw new Error('credential plugins are not supported: use a token or a client certificate');
    }
    const server = textAt(cluster, 'server');
    const isSecure = !server.startsWith('http://');
    return {
      server: server.includes('://') ? server : `https://${server}`,
      // As in kubectl, credentials are sent only over TLS.
      authorization: isSecure ? await authorizationOf(user, dirname(path)) : undefined,
      tls: isSecure ? await tlsOf(cluster, user, dirname(path)) : undefined,
    };
  } catch (error) {
    throw new Fault(`kubeconfig ${path}: ${messageOf(error)}`);
  }
}

async function parsed(text: string): Promise<unknown> {
  const { parse } = await import('yaml');
  try {
    return parse(text, { logLevel: 'error', uniqueKeys: false });
  } catch {
    throw new Error('it is neither YAML nor JSON');
  }
}

function entry(config: unknown, kind: 'context' | 'cluster' | 'user', name: string): unknown {
  const found = itemsAt(config, `${kind}s`).find((item) => textAt(item, 'name') === name);
  if (found === undefined) throw new Error(`it has no ${kind} "${name}"`);
  return fieldOf(found, kind);
}

async function authorizationOf(user: unknown, folder: string): Promise<string | undefined> {
  const file = textAt(user, 'tokenFile');
  const token = file === '' ? textAt(user, 'token') : await readFile(resolve(folder, file), 'utf8');
  return token === '' ? undefined : `Bearer ${token.trim()}`;
}

async function tlsOf(cluster: unknown, user: unknown, folder: string): Promise<Trust> {
  const cert = await pemOf(user, 'client-certificate', folder);
  return {
    ca: (await pemOf(cluster, 'certificate-authority', folder)) || undefined,
    ...(cert !== '' && keyPair(cert, await pemOf(user, 'client-key', folder))),
    serverName: textAt(cluster, 'tls-server-name'),
    skipVerify: fieldOf(cluster, 'insecure-skip-tls-verify') === true,
  };
}

/** From `<name>-data` in base64, or from the file that `name` gives; '' without either. */
async function pemOf(owner: unknown, name: string, folder: string): Promise<string> {
  const inline = textAt(owner, `${name}-data`);
  const file = textAt(owner, name);
  if (inline !== '' || file === '') return pemText(Buffer.from(inline, 'base64'), `${name}-data`);
  return pemText(await readFile(resolve(folder, file)), file);
}
