/**
 * Serves the web interface under /ui/, and the manual under /ui/manual/. All files are in memory, so no request path ever becomes
 * a file name; each response carries a content security policy under which no injected script runs. Files that the build
 * compressed (`x.js.br`, `x.js.gz` beside `x.js`) are sent compressed to browsers that accept that.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { extname } from 'node:path';
import { MANUAL_PATH, manualPath } from '@holdfast/api/manual';
import { servingUrl } from '@holdfast/api/who-serves';
import { notFound, Refusal } from '@holdfast/core/base/refusal';
import type { HttpResult } from '@holdfast/core/requests/kernel/answer';
import { CODINGS, type Coding, MANUAL, type UiFile, type UiFiles } from './ui-files.ts';

export type Ui = {
  /** Serves everything outside of /v1/. Throws Refusal 404 or 405. */
  answer(path: string, method: string, headers: IncomingHttpHeaders): Promise<HttpResult>;
};

const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "font-src 'self'",
  "connect-src 'self'",
  "frame-ancestors 'none'",
  "base-uri 'none'",
  "form-action 'none'",
  "require-trusted-types-for 'script'",
].join('; ');

const HEADERS: Readonly<Record<string, string>> = {
  'content-security-policy': CONTENT_SECURITY_POLICY,
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
};

/**
 * The script of the web worker that checks whether peer clusters are serving. A web worker runs under the content security policy
 * of its own script, so only this one is allowed to contact them.
 */
const PEER_CHECK_SCRIPT = 'lookout.js';

/** Applications open the login of an OIDC provider in a popup, which has to find its opener when it returns to them. */
const AUTHORIZE_PAGE = /^vault\/identity\/oidc\/provider\/[^/]+\/authorize$/;
const KEEPS_OPENER = { 'cross-origin-opener-policy': 'unsafe-none' };

/** Files whose name changes with their content, as the build names them. */
const HASHED_NAME = /^assets\/.+-[\w-]{8}\.\w+$/;

const A_YEAR = 'public, max-age=31536000, immutable';

/** Revalidate on every use, so that a new version of the server shows immediately. */
const REVALIDATE = 'no-cache';

/**
 * Creates the handler. `index` returns the page for every application path that is not a file, since routing happens in the
 * browser. `custom` returns the headers that operators set (sys/config/ui/headers), which override ours.
 */
export function createUi(
  files: Pick<UiFiles, 'get'>,
  index: () => Promise<UiFile>,
  custom: () => Readonly<Record<string, string>> = () => ({}),
  peerAddresses: () => Promise<readonly string[]> = async () => [],
): Ui {
  return {
    async answer(path, method, headers) {
      if (path === '/' || path === '/ui') return redirect('/ui/', custom());
      if (!path.startsWith('/ui/')) throw notFound();
      if (method !== 'GET' && method !== 'HEAD') throw new Refusal(405, []);
      if (isManual(path)) return manualResponse(files, path, headers, custom());
      const name = path.slice('/ui/'.length);
      const file = files.get(name);
      if (file !== undefined && name === PEER_CHECK_SCRIPT) {
        const urls = (await peerAddresses()).flatMap((address) => servingUrl(address) ?? []);
        const policy = `default-src 'none'; connect-src ${urls.join(' ') || "'none'"}`;
        return fileResponse(file, headers, 'no-store', { 'content-security-policy': policy, ...custom() });
      }
      if (file !== undefined && name !== 'index.html') {
        return fileResponse(file, headers, HASHED_NAME.test(name) ? A_YEAR : REVALIDATE, custom());
      }
      const wantsPage =
        (headers.accept ?? '*/*').includes('html') || extname(name) === '' || name === 'index.html';
      if (!wantsPage) throw notFound();
      const own = AUTHORIZE_PAGE.test(name) ? KEEPS_OPENER : {};
      return fileResponse(await index(), headers, REVALIDATE, { ...own, ...custom() });
    },
  };
}

/** The response with `ui = false`. An alert may have linked to the manual, so its reader learns where else to find it. */
export function uiDisabled(path: string): Refusal {
  if (!isManual(path)) return notFound();
  return new Refusal(
    404,
    'the manual is served only with "ui = true": open web/dist/manual/index.html of any installation in a browser',
  );
}

function isManual(path: string): boolean {
  return `${path}/`.startsWith(MANUAL_PATH);
}

function manualResponse(
  files: Pick<UiFiles, 'get'>,
  path: string,
  requestHeaders: IncomingHttpHeaders,
  custom: Readonly<Record<string, string>>,
): HttpResult {
  // The links of its pages are relative, and need the slash.
  if (!path.startsWith(MANUAL_PATH)) return redirect(MANUAL_PATH, custom);
  const name = path.slice(MANUAL_PATH.length) || 'index.html';
  const file = files.get(MANUAL + name);
  if (file !== undefined) return fileResponse(file, requestHeaders, REVALIDATE, custom);
  // Help texts name a page by its source, such as docs/deploy.md.
  const page = name.replace(/^docs\/|\.md$|\/$/g, '');
  if (files.get(`${MANUAL}${page}.html`) !== undefined) return redirect(manualPath(page), custom);
  const missing = files.get(`${MANUAL}404.html`);
  if (missing === undefined)
    throw new Refusal(404, 'this build has no manual: its pages are in the folder docs');
  return { ...fileResponse(missing, {}, 'no-store', custom), status: 404 };
}

function fileResponse(
  file: UiFile,
  requestHeaders: IncomingHttpHeaders,
  cacheControl: string,
  custom: Readonly<Record<string, string>>,
): HttpResult {
  const coding = CODINGS.find(
    (entry) => file.coded.has(entry.coding) && acceptsCoding(requestHeaders, entry.coding),
  )?.coding;
  // Each coding has its own ETag, because the bytes differ.
  const etag = coding === undefined ? `"${file.etag}"` : `"${file.etag}-${coding}"`;
  const headers = {
    ...HEADERS,
    ...custom,
    'content-type': file.type,
    'cache-control': cacheControl,
    etag,
    ...(file.coded.size > 0 && { vary: 'Accept-Encoding' }),
  };
  const known = requestHeaders['if-none-match'];
  if (known?.split(',').some((tag) => tag.trim().replace(/^W\//, '') === etag)) {
    return { status: 304, headers, body: new Uint8Array(0) };
  }
  if (coding === undefined) return { status: 200, headers, body: file.bytes };
  return {
    status: 200,
    headers: { ...headers, 'content-encoding': coding },
    body: file.coded.get(coding) ?? file.bytes,
  };
}

/** Whether Accept-Encoding names `coding`, or `*`, without a weight of zero (RFC 9110, 12.5.3). */
function acceptsCoding(headers: IncomingHttpHeaders, coding: Coding): boolean {
  const wanted = String(headers['accept-encoding'] ?? '')
    .split(',')
    .map((entry) =>
      entry
        .trim()
        .toLowerCase()
        .split(/\s*;\s*/),
    );
  const entry = wanted.find(([name]) => name === coding) ?? wanted.find(([name]) => name === '*');
  return entry !== undefined && !entry.slice(1).some((weight) => /^q=0(?:\.0*)?$/.test(weight));
}

/** 307, because the method must stay (Vault). */
function redirect(location: string, custom: Readonly<Record<string, string>>): HttpResult {
  return {
    status: 307,
    headers: { ...HEADERS, ...custom, location, 'content-type': 'text/plain' },
    body: new Uint8Array(0),
  };
}
