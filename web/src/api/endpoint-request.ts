/**
 * Builds an HTTP request from a declared endpoint and its field values. Pure, so that every page and form follows exactly the
 * contract in `@holdfast/api`.
 */
import type { BackendName, Endpoint, Field, OperationName } from '@holdfast/api';

export type FieldValues = Readonly<Record<string, unknown>>;

export type HttpRequest = {
  readonly method: 'GET' | 'POST' | 'DELETE' | 'PATCH';
  /** Below `/v1/`, encoded. */
  readonly path: string;
  /** JSON body, absent for reads. */
  readonly body: string | undefined;
  readonly contentType: string;
};

/** The mount paths of the backends that are always mounted at the same place. */
const FIXED_MOUNT: Partial<Readonly<Record<BackendName, string>>> = {
  sys: 'sys/',
  token: 'auth/token/',
  cubbyhole: 'cubbyhole/',
  identity: 'identity/',
};

/**
 * Returns the encoded path of an endpoint below `/v1/`. `mount` is the mount path with its trailing slash (`secret/`,
 * `auth/userpass/`). It is needed only for backends that can be mounted anywhere, and an Error is thrown if it is missing there.
 */
export function endpointPath(endpoint: Endpoint, values: FieldValues, mount?: string): string {
  const mountPath = FIXED_MOUNT[endpoint.backend] ?? mount;
  if (mountPath === undefined) throw new Error(`${endpoint.backend}/${endpoint.path} needs a mount`);
  const below = endpoint.path.replace(/\{(\w+)(\.\.\.)?\}/g, (_, name: string, rest?: string) => {
    const value = String(values[name] ?? '');
    return rest === undefined ? encodeURIComponent(value) : encodePath(value);
  });
  const path = encodePath(mountPath) + below;
  // The browser would resolve dot segments, and the request would reach another path.
  if (path.split('/').some((segment) => segment === '.' || segment === '..')) {
    throw new Error('A path cannot contain a "." or ".." segment.');
  }
  return path;
}

/** Encodes each segment and keeps the slashes. */
export function encodePath(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/');
}

/**
 * Builds the request. Undefined values are always omitted. An empty string is omitted only from queries, because in a body it
 * means "none". `document` is the whole body, for endpoints that store the client's own document (`freeForm`), whose keys may
 * clash with field names. A string is sent as JSON unchanged.
 */
export function endpointRequest(
  endpoint: Endpoint,
  operation: OperationName,
  values: FieldValues,
  mount?: string,
  document?: FieldValues | string,
): HttpRequest {
  const query = new Map<string, string>();
  const body: Record<string, unknown> = {};
  const bodiless = operation === 'read' || operation === 'list' || operation === 'delete';
  for (const [name, value] of Object.entries(values)) {
    const field: Field | undefined = endpoint.fields[name];
    if (field?.in === 'path' || value === undefined || value === null) continue;
    if (field?.in !== 'query' && !bodiless) body[name] = value;
    else if (value !== '') query.set(name, String(value));
  }
  if (operation === 'list') query.set('list', 'true');
  const text = [...query].map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(value)}`);
  const path = endpointPath(endpoint, values, mount) + (text.length === 0 ? '' : `?${text.join('&')}`);
  return {
    method: METHOD[operation],
    path,
    body: bodiless ? undefined : typeof document === 'string' ? document : JSON.stringify(document ?? body),
    contentType: operation === 'patch' ? 'application/merge-patch+json' : 'application/json',
  };
}

const METHOD: Readonly<Record<OperationName, HttpRequest['method']>> = {
  read: 'GET',
  list: 'GET',
  update: 'POST',
  delete: 'DELETE',
  patch: 'PATCH',
};
