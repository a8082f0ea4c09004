/**
 * Until its first namespace is created, a cluster serves a request with X-Vault-Namespace from the root. Clients that name
 * different ones share their data, so both they and the operator are warned.
 */
import type { Env } from '../../../base/env.ts';
import type { Json, Request } from '../../../model/logical/request.ts';

/** Each namespace is logged once in this interval, up to NAMESPACES_LOGGED_MAX namespaces. */
const REMINDER_MS = 3_600_000;
const NAMESPACES_LOGGED_MAX = 32;
const NAME_CHARACTERS_MAX = 128;

function namespaceOf({ ignoredNamespace }: Request): string | undefined {
  return ignoredNamespace?.slice(0, NAME_CHARACTERS_MAX);
}

/** Adds a warning to `envelope` if the request's namespace header was ignored. */
export function withNamespaceWarning(envelope: Json, request: Request): Json {
  const name = namespaceOf(request);
  if (name === undefined) return envelope;
  const { warnings } = envelope;
  const warning = `Namespace ${JSON.stringify(name)} was ignored: this server has no namespaces, so all clients share the same paths`;
  return { ...envelope, warnings: [...(Array.isArray(warnings) ? warnings : []), warning] };
}

/** Returns a function that logs the ignored namespace of a request. */
export function createNamespaceLog({ clock, log }: Pick<Env, 'clock' | 'log'>): (request: Request) => void {
  const logged = new Set<string>();
  let until = Number.NEGATIVE_INFINITY;
  return (request) => {
    const namespace = namespaceOf(request);
    if (namespace === undefined) return;
    if (clock.monotonic() >= until) {
      logged.clear();
      until = clock.monotonic() + REMINDER_MS;
    }
    if (logged.has(namespace) || logged.size >= NAMESPACES_LOGGED_MAX) return;
    logged.add(namespace);
    log.write(
      'warn',
      'X-Vault-Namespace is ignored: there are no namespaces, so all clients share the same paths',
      {
        namespace,
        remote_address: request.remoteAddress,
      },
    );
  };
}
