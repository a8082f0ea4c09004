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
const ONLY_DEFAULT = '"granting_policies":[{"name":"default","namespace_id":"root","type":"acl"}]';

const LOGIN = /"mount_class":"auth"(?:,"mount_is_external_plugin":true)?,"auth":\{/;
/** Paths that succeed only for a caller who has a credential. */
const PROVING = /(?:^|\/)(?:auth\/.+\/login(?:\/|$)|sys\/(?:mfa\/validate|wrapping\/unwrap)$)/;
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
  if (granting < 0 && !hasProof(line, path)) return STRANGERS;
  if (tenant !== undefined) return tenant;
  if (line.startsWith(ONLY_DEFAULT, granting)) return DEFAULT_POLICY;
  return isOperatorPath(path) ? OPERATORS : (MOUNT.exec(line.slice(request, place.index))?.[1] ?? UNKNOWN);
}

/** Whether a caller without a token has shown a credential. The line of a refusal ends with its error. */
function hasProof(line: string, path: string): boolean {
  if (line.endsWith('"deferred":true}') || LOGIN.test(line)) return true;
  return line.endsWith('}}') && /^[^,]*,"type":"response"/.test(line) && PROVING.test(path);
}
