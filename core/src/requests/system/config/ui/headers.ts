/** sys/config/ui/headers: response headers of the web interface. Stored at `shared/core/ui-headers`. */
import { sysConfigUiHeader, sysConfigUiHeaders } from '@holdfast/api/endpoints/sys-config';
import { isHeaderName } from '@holdfast/api/header-name';
import { badRequest, notFound } from '../../../../base/refusal.ts';
import { NO_CONTENT, type Response } from '../../../../model/logical/request.ts';
import { getJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { type SystemContext, systemRoute } from '../../../kernel/core.ts';

type Call = SystemContext<typeof sysConfigUiHeader>;

/** By canonical name. */
type Headers = Readonly<Record<string, readonly string[]>>;

export const UI_HEADERS_KEY = 'shared/core/ui-headers';

const HEADERS_MAX = 64;

/** Returns the headers as they are sent: names in lower case, the values of one name in one line (RFC 9110, 5.3). */
export async function uiHeaderLines(tx: ReadTx): Promise<Readonly<Record<string, string>>> {
  const headers = await loadUiHeaders(tx);
  return Object.fromEntries(
    Object.entries(headers).map(([name, values]) => [name.toLowerCase(), values.join(', ')]),
  );
}

async function loadUiHeaders(tx: ReadTx): Promise<Headers> {
  return (await getJson<Headers>(tx, UI_HEADERS_KEY)) ?? {};
}

/** Converts `x-frame-options` to `X-Frame-Options`. Throws Refusal 400 for an invalid header name. */
function canonical(name: string): string {
  if (!isHeaderName(name)) throw badRequest('header and values must be specified');
  return name.toLowerCase().replace(/(^|-)[a-z]/g, (letter) => letter.toUpperCase());
}

async function list({ tx }: SystemContext<typeof sysConfigUiHeaders>): Promise<Response> {
  return { data: { keys: Object.keys(await loadUiHeaders(tx)).sort() } };
}

async function read({ tx, fields }: Call): Promise<Response> {
  const headers = await loadUiHeaders(tx);
  const name = canonical(fields.header);
  const values = Object.hasOwn(headers, name) ? headers[name] : undefined;
  if (values === undefined) throw notFound();
  return { data: fields.multivalue ? { values } : { value: values[0] } };
}

async function update({ tx, fields }: Call): Promise<Response> {
  const values = fields.values ?? [];
  const name = canonical(fields.header);
  if (values.length === 0) throw badRequest('header and values must be specified');
  if (name.startsWith('X-Vault-')) throw badRequest('X-Vault headers cannot be set');
  if (values.some((value) => /[\r\n\0]/.test(value))) throw badRequest('a header value has no line breaks');
  const headers = { ...(await loadUiHeaders(tx)), [name]: values };
  if (Object.keys(headers).length > HEADERS_MAX)
    throw badRequest(`at most ${HEADERS_MAX} headers can be set`);
  putJson(tx, UI_HEADERS_KEY, headers);
  if (name !== 'Content-Security-Policy') return NO_CONTENT;
  return {
    status: 200,
    warnings: ['overriding default Content-Security-Policy which is secure by default, proceed with caution'],
  };
}

async function remove({ tx, fields }: Call): Promise<Response> {
  const { [canonical(fields.header)]: _removed, ...rest } = await loadUiHeaders(tx);
  putJson(tx, UI_HEADERS_KEY, rest);
  return NO_CONTENT;
}

export const configUiHeadersRoute = systemRoute(sysConfigUiHeaders, { list });
export const configUiHeaderRoute = systemRoute(sysConfigUiHeader, { read, update, delete: remove });
