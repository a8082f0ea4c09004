import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { text, utf8 } from '@holdfast/core/base/bytes';
import { isRefusal } from '@holdfast/core/base/testing/refusal';
import type { HttpResult, RequestHandler } from '@holdfast/core/requests/kernel/answer';
import { systemEnv } from '../testing/system-env.ts';
import { STATUS_PAGE_FILES, statusPage } from './status-page.ts';
import { exchange, openEdge } from './testing/edge.ts';
import { createUi, type Ui } from './ui.ts';
import { holdUiFiles, packUiFiles, withManual } from './ui-files.ts';

function builtUi(custom: Readonly<Record<string, string>> = {}): Ui {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-ui-'));
  mkdirSync(join(folder.path, 'assets'));
  writeFileSync(join(folder.path, 'index.html'), '<!doctype html><title>app</title>');
  writeFileSync(join(folder.path, 'assets', 'app.js'), 'void 0;');
  writeFileSync(join(folder.path, 'assets', 'page-Ab3_-9xZ.js'), 'plain');
  writeFileSync(join(folder.path, 'assets', 'page-Ab3_-9xZ.js.br'), 'as brotli');
  writeFileSync(join(folder.path, 'assets', 'page-Ab3_-9xZ.js.gz'), 'as gzip');
  writeFileSync(join(folder.path, 'assets', 'app.css'), 'body{}');
  writeFileSync(join(folder.path, 'secret.unknown'), 'x');
  writeFileSync(join(folder.path, 'lookout.js'), 'void 0;');
  const unpacked = holdUiFiles(folder.path)?.();
  packUiFiles(folder.path);
  const files = holdUiFiles(folder.path)?.();
  assert.deepEqual(files, unpacked);
  assert.ok(files);
  const index = files.get('index.html');
  assert.ok(index);
  return createUi(
    files,
    async () => index,
    () => custom,
    async () => ['https://dublin:8200/', 'https://*', 'https://a; script-src *', ''],
  );
}

const ui = builtUi();

function ask(
  path: string,
  headers: Readonly<Record<string, string>> = {},
  method = 'GET',
): Promise<HttpResult> {
  return ui.answer(path, method, headers);
}

test('only the login page of an OIDC provider leaves a popup its opener', async () => {
  for (const [path, policy] of [
    ['/ui/vault/identity/oidc/provider/default/authorize', 'unsafe-none'],
    ['/ui/oidc/providers/show/authorize', 'same-origin'],
  ] as const) {
    const answer = await ask(path);
    assert.equal(answer.headers['cross-origin-opener-policy'], policy);
  }
});

test('files are served with their type, and every route of the application is its page', async () => {
  for (const [path, headers, type, body] of [
    ['/ui/', {}, 'text/html; charset=utf-8', '<!doctype html><title>app</title>'],
    ['/ui/index.html', {}, 'text/html; charset=utf-8', '<!doctype html><title>app</title>'],
    ['/ui/assets/app.js', {}, 'text/javascript; charset=utf-8', 'void 0;'],
    ['/ui/assets/app.css', {}, 'text/css; charset=utf-8', 'body{}'],
    ['/ui/secret.unknown', {}, 'application/octet-stream', 'x'],
    ['/ui/vault/replication/dr', {}, 'text/html; charset=utf-8', '<!doctype html><title>app</title>'],
    [
      '/ui/secrets/my.key',
      { accept: 'text/html' },
      'text/html; charset=utf-8',
      '<!doctype html><title>app</title>',
    ],
  ] as const) {
    const answer = await ask(path, headers);
    assert.deepEqual(
      [answer.status, answer.headers['content-type'], text(answer.body)],
      [200, type, body],
      path,
    );
  }
});

test('anything but a file or page is 404, and only GET and HEAD are served', async () => {
  await assert.rejects(ask('/ui/assets/old.js', { accept: '*/*' }), isRefusal(404));
  await assert.rejects(ask('/favicon.ico'), isRefusal(404));
  await assert.rejects(ask('/ui/', {}, 'POST'), isRefusal(405));
});

test('the root leads to the interface with 307', async () => {
  for (const path of ['/', '/ui']) {
    const answer = await ask(path);
    assert.deepEqual([answer.status, answer.headers['location']], [307, '/ui/']);
  }
});

test('every response forbids third-party scripts, framing and MIME sniffing', async () => {
  for (const path of ['/', '/ui/', '/ui/assets/app.js', '/ui/route']) {
    const answer = await ask(path);
    const policy = answer.headers['content-security-policy'] ?? '';
    for (const rule of [
      "default-src 'none'",
      "script-src 'self'",
      "style-src 'self'",
      "connect-src 'self'",
      "frame-ancestors 'none'",
      "base-uri 'none'",
      "form-action 'none'",
      "require-trusted-types-for 'script'",
    ]) {
      assert.ok(policy.split('; ').includes(rule), `${path}: ${rule}`);
    }
    assert.doesNotMatch(policy, /unsafe|https?:|\*/);
    assert.equal(answer.headers['x-content-type-options'], 'nosniff');
    assert.equal(answer.headers['referrer-policy'], 'no-referrer');
    assert.equal(answer.headers['x-frame-options'], 'DENY');
  }
});

test('a file that did not change is not sent again', async () => {
  const first = await ask('/ui/assets/app.js');
  const etag = first.headers['etag'] ?? '';
  assert.match(etag, /^"[\w-]{22}"$/);
  const again = await ask('/ui/assets/app.js', { 'if-none-match': `"other", W/${etag}` });
  assert.deepEqual([again.status, again.body.length], [304, 0]);
  const page = await ask('/ui/');
  assert.equal(page.headers['cache-control'], 'no-cache');
  assert.match(page.headers['etag'] ?? '', /^"/);
});

test('precompressed files are sent in the best encoding that the browser accepts', async () => {
  const tags = new Set<string>();
  for (const [accepted, coding, body] of [
    ['gzip, deflate, br', 'br', 'as brotli'],
    ['gzip', 'gzip', 'as gzip'],
    ['br;q=0, GZIP;q=0.5', 'gzip', 'as gzip'],
    ['*', 'br', 'as brotli'],
    ['*;q=0, identity', undefined, 'plain'],
    ['deflate', undefined, 'plain'],
    ['', undefined, 'plain'],
  ] as const) {
    const answer = await ask('/ui/assets/page-Ab3_-9xZ.js', { 'accept-encoding': accepted });
    assert.deepEqual([answer.headers['content-encoding'], text(answer.body)], [coding, body], accepted);
    assert.equal(answer.headers['content-type'], 'text/javascript; charset=utf-8');
    assert.equal(answer.headers['vary'], 'Accept-Encoding');
    tags.add(answer.headers['etag'] ?? '');
    const again = await ask('/ui/assets/page-Ab3_-9xZ.js', {
      'accept-encoding': accepted,
      'if-none-match': answer.headers['etag'] ?? '',
    });
    assert.deepEqual([again.status, again.headers['content-encoding']], [304, undefined]);
  }
  assert.equal(tags.size, 3, 'each form has a tag of its own');
  await assert.rejects(ask('/ui/assets/page-Ab3_-9xZ.js.br', { accept: '*/*' }), isRefusal(404));
});

test('only files with a content hash in their name are cached without revalidation', async () => {
  for (const [path, kept] of [
    ['/ui/assets/page-Ab3_-9xZ.js', 'public, max-age=31536000, immutable'],
    ['/ui/assets/app.js', 'no-cache'],
    ['/ui/secret.unknown', 'no-cache'],
    ['/ui/replication', 'no-cache'],
  ] as const) {
    const answer = await ask(path);
    assert.equal(answer.headers['cache-control'], kept, path);
  }
});

test('headers that operators set win over ours, and cannot change what the body is', async () => {
  const customized = builtUi({
    'x-frame-options': 'SAMEORIGIN',
    'x-team': 'red',
    'content-type': 'text/plain',
  });
  for (const path of ['/ui/', '/ui/assets/app.css', '/ui/route', '/']) {
    const answer = await customized.answer(path, 'GET', {});
    assert.equal(answer.headers['x-frame-options'], 'SAMEORIGIN', path);
    assert.equal(answer.headers['x-team'], 'red', path);
  }
  const style = await customized.answer('/ui/assets/app.css', 'GET', {});
  assert.equal(style.headers['content-type'], 'text/css; charset=utf-8');
});

test('no path leaves the folder', async () => {
  await using edge = await openEdge({ front: { ui } });
  for (const path of ['/ui/..%2f..%2fetc/passwd', '/ui/%2e%2e/secret']) {
    assert.equal((await exchange(edge.port, 'GET', path))?.status, 400, path);
  }
  for (const [path, location] of [
    ['/ui/../../etc/passwd', '/etc/passwd'],
    ['/ui//etc/passwd', '/ui/etc/passwd'],
  ] as const) {
    const answer = await exchange(edge.port, 'GET', path);
    assert.deepEqual([answer?.status, answer?.headers['location']], [307, location]);
  }
  assert.equal(
    (await exchange(edge.port, 'GET', '/ui/etc/passwd.txt', { headers: ['Accept: image/*'] }))?.status,
    404,
  );
  assert.equal((await exchange(edge.port, 'GET', '/ui/assets/app.js'))?.status, 200);
});

test('a folder without an index is no build', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-ui-'));
  assert.equal(holdUiFiles(folder.path), undefined);
  assert.equal(holdUiFiles(join(folder.path, 'missing')), undefined);
});

test('without a build the page shows the state, and escapes all input', async () => {
  const env = systemEnv();
  const answering = (body: unknown, status = 200): RequestHandler => ({
    handle: async (request) => {
      assert.equal(request.path, 'sys/seal-status');
      return { status, headers: {}, body: utf8(JSON.stringify(body)) };
    },
  });
  for (const [handler, wanted] of [
    [undefined, 'starting'],
    [answering({}, 500), 'starting'],
    [answering({ initialized: false, sealed: true }), 'not initialized'],
    [answering({ initialized: true, sealed: true, t: 3, n: 5, progress: 1 }), 'sealed'],
    [answering({ initialized: true, sealed: false, t: 3, n: 5 }), 'unsealed'],
  ] as const) {
    const page = text((await statusPage(handler, env.entropy)).bytes);
    assert.match(page, new RegExp(`<dt>State</dt><dd>${wanted}</dd>`));
    assert.doesNotMatch(page, /<script|style=/);
  }
  const hostile = { initialized: true, sealed: true, t: '<script>x</script>', n: '"', version: '<b>&' };
  const page = text((await statusPage(answering(hostile), env.entropy)).bytes);
  assert.doesNotMatch(page, /<script>|<b>|&/);
  assert.ok(STATUS_PAGE_FILES.get('status.css'));
});

test('only the lookout may connect to peers, and only to one path of a plain address', async () => {
  const sources = async (path: string) =>
    /connect-src ([^;]*)/.exec((await ask(path)).headers['content-security-policy'] ?? '')?.[1];
  assert.equal(await sources('/ui/lookout.js'), 'https://dublin:8200/v1/sys/replication/dr/serving/');
  assert.equal(await sources('/ui/'), "'self'");
});

test('the manual has real pages, needs nothing of the interface, and outlasts an upgrade of its files', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-ui-'));
  const manual = join(folder.path, 'manual');
  mkdirSync(manual);
  for (const name of ['index.html', 'runbook.html', '404.html']) writeFileSync(join(manual, name), name);
  packUiFiles(manual);
  const ui = createUi(withManual(assert.fail, folder.path), assert.fail);
  rmSync(manual, { recursive: true });
  for (const [path, status, wanted] of [
    ['/ui/manual', 307, '/ui/manual/'],
    ['/ui/manual/', 200, 'index.html'],
    ['/ui/manual/runbook.html', 200, 'runbook.html'],
    ['/ui/manual/runbook', 307, '/ui/manual/runbook.html'],
    ['/ui/manual/docs/runbook.md', 307, '/ui/manual/runbook.html'],
    ['/ui/manual/no/such.html', 404, '404.html'],
    ['/ui/manual/files.pack', 404, '404.html'],
  ] as const) {
    const answer = await ui.answer(path, 'GET', { accept: 'text/html' });
    assert.deepEqual(
      [answer.status, answer.headers['location'] ?? text(answer.body)],
      [status, wanted],
      path,
    );
    assert.match(answer.headers['content-security-policy'] ?? '', /default-src 'none'/);
  }
  await assert.rejects(ui.answer('/ui/manual/', 'POST', {}), isRefusal(405));
});

test('the manual is not read before it is opened', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-ui-'));
  mkdirSync(join(folder.path, 'manual'));
  writeFileSync(join(folder.path, 'manual', 'files.pack'), 'unreadable');
  const files = withManual(() => STATUS_PAGE_FILES, folder.path);
  assert.ok(files.get('status.css'));
  assert.throws(() => files.get('manual/index.html'), /deserialize/);
});

test('a server without the manual says where to find it', async () => {
  await assert.rejects(ask('/ui/manual/'), /this build has no manual/);
  await using edge = await openEdge({ front: { ui: undefined } });
  for (const [path, wanted] of [
    ['/ui/manual/runbook.html', /ui = true.*web\/dist\/manual/],
    ['/ui/manuals', /"errors":\[\]/],
  ] as const) {
    const answer = await fetch(`http://127.0.0.1:${edge.port}${path}`);
    assert.equal(answer.status, 404);
    assert.match(await answer.text(), wanted);
  }
});
