/** The headers that pass between a client and a plugin: only those that the mount's tuning names. */
import { isHeaderName } from '@holdfast/api/header-name';
import type { PluginHeaders } from '../../base/plugins.ts';
import type { Context } from '../../model/logical/context.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';

const BEARER = /^bearer /i;
const WITH_TOKEN = /^bearer \W*(?:hv)?[sbr]\./i;
/** Headers that frame the response, or that other nodes act on. */
const RESERVED =
  /^(?:connection|content-length|keep-alive|te|trailer|transfer-encoding|upgrade|x-vault-index|x-holdfast-.*)$/;
const VALUE_CHARACTERS_MAX = 16 * 1024;

/** Returns the request headers to pass to the plugin. A bearer credential is passed only if it is not a token of this server. */
export function passedHeaders({
  mount,
  request,
  caller,
}: Pick<Context, 'mount' | 'request' | 'caller'>): PluginHeaders {
  const isToken = (value: string) =>
    WITH_TOKEN.test(value) ||
    (caller !== undefined && BEARER.test(value) && value.includes(caller.tokenText));
  return Object.fromEntries(
    mount.config.passthroughRequestHeaders.flatMap((given) => {
      const name = given.toLowerCase();
      const values = [request.secretHeaders?.[name] ?? request.headers[name]]
        .flat()
        .filter((value): value is string => typeof value === 'string' && !isToken(value));
      return values.length === 0
        ? []
        : [[name.replace(/(?:^|-)[a-z]/g, (start) => start.toUpperCase()), values]];
    }),
  );
}

/** Returns the plugin's response headers that may reach the client. */
export function allowedHeaders({ config }: MountEntry, headers: PluginHeaders = {}): Record<string, string> {
  const allowed = config.allowedResponseHeaders.map((name) => name.toLowerCase());
  return Object.fromEntries(
    Object.entries(headers)
      .map(([name, values]) => [name.toLowerCase(), values.join(', ')] as const)
      .filter(
        ([name, value]) =>
          allowed.includes(name) && isHeaderName(name) && !RESERVED.test(name) && isHeaderValue(value),
      ),
  );
}

export function isHeaderValue(value: unknown): value is string {
  return typeof value === 'string' && value.length <= VALUE_CHARACTERS_MAX && /^[\t\x20-\x7e]*$/.test(value);
}
