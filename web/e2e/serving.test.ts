/** How the server serves the interface, as a browser sees it: where it is, what its policy stops, what it forgets. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { startUninitialized } from '../../tools/cluster/builder.ts';
import { startDevSuite } from './dev-server.ts';
import { expect, withPath } from './expect.ts';
import { logIn, openLoggedIn } from './pair.ts';
import { Visitor } from './visitor.ts';

const { server, browser } = await startDevSuite();

describe('serving the interface', () => {
  test('the root of the server leads to the interface', async () => {
    const visitor = await Visitor.open(browser, server.address);
    await visitor.page.goto(`${server.address}/`);
    await visitor.heading('Log in');
    await expect(visitor.page).toHaveURL(withPath('/login'));
    await visitor.close();
  });

  test('ui = false: nothing is served, and the API works all the same', async (t) => {
    const { node } = await startUninitialized(t, 'bare', { ui: false });
    for (const path of ['/ui/', '/ui/login', '/ui/assets/index.js', '/ui/index.html']) {
      assert.equal((await node.call('GET', path)).status, 404, path);
    }
    const root = await node.call('GET', '/');
    assert.notEqual(root.headers['location'], '/ui/');
    assert.equal((await node.call('GET', 'sys/seal-status')).status, 200);
  });

  test('the policy names no unsafe source, no other host, and trusted types', async () => {
    const visitor = await Visitor.open(browser, server.address);
    const paths = new Set<string>();
    visitor.page.on('response', async (response) => {
      const { pathname } = new URL(response.url());
      if (!pathname.startsWith('/ui')) return;
      paths.add(pathname);
      const policy = response.headers()['content-security-policy'] ?? '';
      for (const rule of ["default-src 'none'", "script-src 'self'", "require-trusted-types-for 'script'"]) {
        if (!policy.split('; ').includes(rule)) visitor.complaints.push(`${pathname}: no ${rule}: ${policy}`);
      }
      if (/unsafe|https?:|data:|\*/.test(policy)) visitor.complaints.push(`${pathname}: ${policy}`);
    });
    await visitor.page.reload();
    await logIn(visitor, server.rootToken);
    await visitor.go('/secrets');
    await visitor.heading('Log in');
    assert.ok(paths.size > 3, [...paths].join());
    assert.deepEqual(visitor.complaints, []);
    await visitor.close();
  });

  test('the browser blocks attempts to inject a script into a page', async () => {
    const visitor = await Visitor.open(browser, server.address);
    await visitor.heading('Log in');
    // Scripts of the page, not of the debugger: an event of the page runs them under its policy.
    const stopped: unknown = await visitor.page.evaluate(`(() => {
      const stopped = [];
      const attempt = (name, act) => { try { act(); } catch (error) { stopped.push(name); } };
      const place = document.createElement('div');
      attempt('innerHTML', () => { place.innerHTML = '<img src=x onerror=globalThis.ran=1>'; });
      attempt('outerHTML', () => { document.body.appendChild(place); place.outerHTML = '<b>x</b>'; });
      attempt('insertAdjacentHTML', () => { place.insertAdjacentHTML('beforeend', '<b>x</b>'); });
      attempt('script.text', () => { document.createElement('script').text = 'globalThis.ran=1'; });
      attempt('script.src', () => { document.createElement('script').src = '/ui/x.js'; });
      attempt('parseFromString', () => { new DOMParser().parseFromString('<b>x</b>', 'text/html'); });
      return [...stopped, globalThis.ran ?? 'nothing ran'];
    })()`);
    assert.deepEqual(stopped, [
      'innerHTML',
      'outerHTML',
      'insertAdjacentHTML',
      'script.text',
      'script.src',
      'parseFromString',
      'nothing ran',
    ]);
    await visitor.close();
  });

  test('logging out leaves nothing: not in storage, not in the page, not behind the back button', async () => {
    await server.call('POST', 'secret/data/private', { data: { word: 'a-word-to-forget' } });
    const visitor = await openLoggedIn(browser, server.address, server.rootToken, { stay: true });
    await visitor.go('/secrets/kv/secret/show/private');
    await visitor.press('Show word');
    await visitor.see('a-word-to-forget');
    await visitor.follow('Secrets');
    await visitor.heading('Secrets');
    await visitor.press(/^(root|token)/);
    await visitor.press('Log out');
    await visitor.see('You are logged out.');
    const holds = async (): Promise<unknown> =>
      visitor.page.evaluate(
        `[document.documentElement.outerHTML, document.cookie, JSON.stringify({ ...sessionStorage }), JSON.stringify({ ...localStorage }), location.href].join(' ')`,
      );
    for (const step of ['at once', 'back', 'back', 'forward', 'reload'] as const) {
      if (step === 'back') await visitor.page.goBack();
      if (step === 'forward') await visitor.page.goForward();
      if (step === 'reload') await visitor.page.reload();
      await visitor.heading('Log in');
      const text = String(await holds());
      for (const secret of [server.rootToken, 'a-word-to-forget']) {
        assert.equal(text.includes(secret), false, `${step}: ${secret}`);
      }
    }
    assert.deepEqual(visitor.complaints, []);
    await visitor.close();
  });
});
