/** A policy is read, edited and asked what it allows, by keyboard and under the content security policy. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { assertAbsent } from '../absence.ts';
import { violations } from '../accessibility.ts';
import { startDevSuite } from '../dev-server.ts';
import { expect } from '../expect.ts';
import { HOSTILE } from '../hostile-texts.ts';
import { intact } from '../intact.ts';
import { openLoggedIn } from '../pair.ts';

const TEAM = `# The team's secrets
path "secret/data/team/*" { capabilities = ["read", "update"] }
path "secret/data/{{identity.entity.name}}/*" { capabilities = ["read"] }
`;
const DENIAL = 'path "secret/data/team/+/root" { capabilities = ["deny"] }';

const { server, browser } = await startDevSuite();

await server.call('PUT', 'sys/policies/acl/team', { policy: TEAM });
const visitor = await openLoggedIn(browser, server.address, server.rootToken, {
  path: '/policies/show/team',
});

describe('the policy editor', () => {
  const editor = () => visitor.page.getByRole('textbox', { name: 'Policy', exact: true });
  const stored = async () => (await server.read('sys/policies/acl/team')).policy;
  async function check(path: string, capabilities: readonly string[]): Promise<void> {
    await visitor.fill('On this path', path);
    await visitor.page.keyboard.press('Enter');
    await visitor.see(`Capabilities on ${path}`);
    await expect(visitor.page.locator('.policy-answer .tag')).toHaveText(capabilities);
  }

  test('a policy opens highlighted and read-only, and says what it allows', async () => {
    await visitor.heading('team');
    await expect(editor()).toHaveAttribute('aria-readonly', 'true');
    const colors = [];
    for (const text of ["# The team's secrets", 'path', '"update"']) {
      const token = editor().getByText(text, { exact: true }).first();
      colors.push(await token.evaluate((span) => Reflect.get(globalThis, 'getComputedStyle')(span).color));
    }
    assert.equal(new Set(colors).size, 3, 'the styles apply');
    await check('secret/team/db', ['deny']);
    await visitor.see('No rule matches');
    assert.deepEqual(await violations(visitor), []);
    await visitor.press('Check secret/data/team/db');
    await visitor.see('secret/data/team/*, line 2');
    await visitor.see('Templated rules were not evaluated');
    await check('secret/data/team/db/root', ['read', 'update']);
  });

  test('typed text is checked before it is saved, is guarded, and Tab leaves the editor', async () => {
    const { keyboard } = visitor.page;
    await visitor.follow('Edit');
    await visitor.heading('Edit team');
    await editor().press('Control+End');
    await keyboard.type(DENIAL);
    await check('secret/data/team/db/root', ['deny']);
    await visitor.see('secret/data/team/+/root, line 4');
    assert.equal(await stored(), TEAM);
    await visitor.follow('Back to the policy');
    await visitor.confirm('Stay');
    await visitor.dialog.waitFor({ state: 'detached' });
    await editor().press('Control+End');
    await keyboard.press('Enter');
    await visitor.see('The policy has changed. Check again.');
    await keyboard.press('Tab');
    await keyboard.press('Enter');
    await visitor.see('Saved.');
    assert.equal(await stored(), `${TEAM}${DENIAL}\n`);
  });

  test('a refusal marks its line until the text changes', async () => {
    await visitor.walk('/policies/edit/team');
    await editor().fill(TEAM.replace('update', 'updaet'));
    await visitor.press('Save');
    await visitor.see('Line 2:');
    const marked = visitor.page.locator('.cm-gutterElement.wrong');
    await expect(marked).toHaveText('2');
    assert.deepEqual(await violations(visitor), []);
    await visitor.page.keyboard.press('Control+a');
    await visitor.page.keyboard.press('Delete');
    await marked.waitFor({ state: 'detached' });
  });

  test('hostile texts stay text', async () => {
    await editor().fill(HOSTILE.slice(0, 20).join('\n'));
    await intact(visitor);
    await assertAbsent(editor().locator('img, iframe, script, a, svg'));
  });

  test('the browser reported no errors', () => {
    assert.deepEqual(visitor.complaints, []);
  });
});
