/** Runs a command of the console with the session's token, in the current namespace. */
import { tokenLookupSelf } from '@holdfast/api/endpoints/auth-token';
import { sysInternalUiMount } from '@holdfast/api/endpoints/sys-internal';
import { call, callPath } from '../../api/call.ts';
import { hasStatus } from '../../api/server-error.ts';
import { text } from '../../cluster/json-fields.ts';
import { currentToken } from '../../session/session.ts';
import { parseMount } from '../secrets/mounts.ts';
import { type ApiCommand, requestOf } from './command.ts';
import { type Output, outputOf } from './output.ts';

export type Outcome = { readonly output: Output; readonly warnings: readonly string[] };

export async function run(command: ApiCommand): Promise<Outcome> {
  const { verb, kvPart, pairs, wrapTtl } = command;
  const versioned = kvPart && (await versionedPath(command));
  const request = requestOf({ verb, pairs, path: versioned ?? command.path });
  try {
    const answer = await callPath(request, { token: currentToken() ?? null, ...(wrapTtl && { wrapTtl }) });
    return {
      output: outputOf(command, answer.text, versioned !== undefined && kvPart === 'data'),
      warnings: answer.warnings,
    };
  } catch (error) {
    // The request carries an explicit token, so a 403 does not end the session: it may be about a token in the body. Look the
    // session's token up, which ends the session if it is invalid.
    if (hasStatus(error, 403)) await Promise.allSettled([call(tokenLookupSelf, 'read')]);
    throw error;
  }
}

/** The API path of a secret or folder in a KV version 2 engine; undefined in any other engine. */
async function versionedPath({ verb, kvPart, path, pairs }: ApiCommand): Promise<string | undefined> {
  const { data } = await call(sysInternalUiMount, 'read', { path });
  const mount = parseMount(text(data['path']), data);
  if (mount.version === 1) {
    if (pairs.length > 0) throw new Error('-version needs a KV version 2 engine.');
    if (verb === 'read' && kvPart === 'metadata') throw new Error('Metadata needs a KV version 2 engine.');
    return undefined;
  }
  // The typed path may begin with child namespaces, which the path of the mount lacks.
  const end = `/${path}/`.indexOf(`/${mount.path}`) + mount.path.length;
  if (end > path.length && verb !== 'list') throw new Error('Add the path of a secret to the mount.');
  return `${path.slice(0, end - 1)}/${kvPart}/${path.slice(end)}`;
}
