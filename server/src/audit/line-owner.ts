/**
 * Says to whom a line of an audit file is charged. It reads the line itself, so that it also knows the owners in files from before
 * a restart.
 *
 * A caller cannot forge what is searched for. Before `request.data`, its input appears only inside strings, where quotes are
 * escaped. In the data, it chooses names but no values, which are hashed.
 */
import { isOperatorPath } from '@holdfast/core/requests/kernel/bulkheads/operator-paths';

/** The owner of the requests that no policy has authorized: those that were denied, and those that need no token. */
export const STRANGERS = 'unauthorized callers';
/** The owner of what is not an entry, or cannot be read, such as a compressed file. */
export const UNKNOWN = 'unknown';
const OPERATORS = 'operators';
/** Every token may send what only this policy grants, and at several mounts. */
const DEFAULT_POLICY = 'default policy';
const ONLY_DEFAULT = /"granting_policies":\[\{"name":"default","namespace_id":"\w+",[^{}]*\}\]/y;

const LOGIN = /"mount_class":"auth"(?:,"mount_is_external_plugin":true)?,"auth":\{/;
/** The mounts and paths that succeed only for a caller who has a credential. Other mounts accept any path, as OCSP does. */
const PROVING: readonly (readonly [mount: RegExp, path: RegExp])[] = [
  [/"mount_class":"auth"/, /\/login(?:\/|$)/],
  [/"mount_type":"(?:ns_)?system"/, /(?:^|\/)sys\/(?:mfa\/validate|wrapping\/unwrap)$/],
];
const PLACE = /"namespace":\{"id":"\w+"(?:,"path":"([^/]*\/)(?:[^"\\]|\\.)*")?\},"path":"([^"]*)/g;
const MOUNT = /"mount_point":"([^"]*)/;

/** Returns the top-level namespace of a request. In the root namespace each mount is a tenant, and so is the cluster's management. */
export function ownerOfLine(line: string): string {
  const request = line.indexOf(',"request":{');
  if (request < 0) return UNKNOWN;
  if (line.endsWith('"omitted":true}')) return OPERATORS;
  const granting = line.lastIndexOf('"granting_policies":[', request);
  PLACE.lastIndex = request;
  const place = PLACE.exec(line);
  if (place === null) return UNKNOWN;
  const [, tenant, path = ''] = place;
  const mount = line.slice(request, place.index);
  if (granting < 0 && !hasProof(line, mount, path)) return STRANGERS;
  ONLY_DEFAULT.lastIndex = granting;
  if (granting >= 0 && ONLY_DEFAULT.test(line)) return `${tenant ?? ''}${DEFAULT_POLICY}`;
  return tenant ?? (isOperatorPath(path) ? OPERATORS : (MOUNT.exec(mount)?.[1] ?? UNKNOWN));
}

/** Whether a caller without a token has shown a credential. The line of a refusal ends with its error. */
function hasProof(line: string, mount: string, path: string): boolean {
  if (line.endsWith('"deferred":true}') || LOGIN.test(line)) return true;
  return (
    line.endsWith('}}') &&
    /^[^,]*,"type":"response"/.test(line) &&
    PROVING.some(([ofMount, ofPath]) => ofMount.test(mount) && ofPath.test(path))
  );
}
