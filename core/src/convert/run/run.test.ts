import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text, utf8 } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { createScope } from '../../base/scope.ts';
import { testEnv } from '../../base/testing/env.ts';
import { memoryEngine } from '../../storage/engine/memory.ts';
import { converted, filled } from '../../testing/convert/converted.ts';
import { TestSource } from '../../testing/convert/source.ts';
import { configOf } from '../../testing/stage.ts';
import type { Item } from '../contract/converter.ts';
import { converterOf } from '../converters/converters.ts';
import { TestVault } from '../source/testing/vault.ts';
import { openConversion } from './open.ts';

const TOKEN_HASH = `h${'5e'.repeat(32)}`;

/** A source with a mount whose entries below `item/` go to `convert`. */
function sourceWith(path: string, type: string, convert: (item: Item) => Promise<unknown>) {
  const source = new TestSource();
  const sections = () => [{ entries: 'item/', convert: async (item: Item) => void (await convert(item)) }];
  const converters: typeof converterOf = (entry) => (entry.type === type ? { sections } : converterOf(entry));
  return { source, converters, mount: source.mount(path, type) };
}

const writeStored = (item: Item) =>
  item.part(item.name, async () => void (await item.write(item.name, item.stored().rest())));

test('a write runs the handler, and fails for an invalid value or a setting that Holdfast lacks', async (t) => {
  const { source, mount, converters } = sourceWith('auth/apps/', 'approle', writeStored);
  mount.put('item/role/good', { token_ttl: 60, only_on_mondays: false });
  mount.put('item/role/invalid', { token_ttl: 'soon' });
  mount.put('item/role/restricted', { only_on_mondays: true });
  const { blockers, report } = await converted(t, source, { converters });
  assert.match(
    blockers.join('\n'),
    /^auth\/apps\/role\/invalid: .*token_ttl.*\nauth\/apps\/role\/restricted: .*only_on_mondays.*$/,
  );
  assert.deepEqual(report.mounts[0], {
    path: 'auth/apps/',
    type: 'approle',
    converted: 1,
    excluded: 0,
    failed: 2,
  });

  const { call } = await converted(t, source, {
    converters,
    exclude: report.blockers.flatMap(({ paths }) => paths),
  });
  assert.deepEqual((await call('list', 'auth/apps/role/')).at('data.keys'), ['good']);
  assert.equal((await call('read', 'auth/apps/role/good')).at('data.token_ttl'), 60);
});

test('a handler that calls an external system fails', async (t) => {
  const { source, mount, converters } = sourceWith('auth/jwt/', 'jwt', writeStored);
  mount.put('item/config', { jwks_url: 'https://127.0.0.1:9/keys' });
  assert.match((await converted(t, source, { converters })).blockers.join(), /would call an external system/);
});

test('each blocker names its exclusion, and shows neither a value nor the hash of a token', async (t) => {
  const { source, mount, converters } = sourceWith('kv/', 'kv', async (item) => {
    item.view.put('v1/half', utf8('{"a":1}'));
    JSON.parse(text(item.value));
    item.stored().text('known');
  });
  mount.put(`item/${TOKEN_HASH}`, 'hunter2');
  mount.put('item/new-field', { known: 'a', bound_planet: 'hunter2' });
  for (const key of [TOKEN_HASH, `denied/${TOKEN_HASH}`, 'denied/other']) mount.put(key, {});
  source.put('sys/sentinel/rule', {});
  source.mount('consul/', 'consul').put('config/access', {});
  const { report, env } = await converted(t, source, { converters });
  const exclude = report.blockers.flatMap(({ paths }) => paths);
  assert.deepEqual(
    exclude.map((path) => path.replace(mount.uuid, 'UUID').replace(/entry-\w+/, 'ALIAS')),
    [
      'consul/',
      'sys/raw/logical/UUID/item/ALIAS',
      'sys/raw/logical/UUID/item/ALIAS',
      'sys/raw/sys/sentinel/',
      'sys/raw/logical/UUID/denied/',
      'sys/raw/logical/UUID/ALIAS',
    ],
  );
  assert.doesNotMatch(JSON.stringify([report, env.log.lines]), /hunter2|5e5e5e/);

  const accepted = await converted(t, source, { converters, exclude: [...exclude, 'typo'] });
  assert.deepEqual(
    accepted.report.exclusions.map(({ count }) => count),
    [1, 1, 1, 1, 1, 1, 0],
  );
  assert.equal((await accepted.call('read', 'kv/half')).status, 404);
});

test('an excluded part excuses unknown fields only when nothing else of its item arrives', async (t) => {
  const { source, mount, converters } = sourceWith('kv/', 'kv', async (item) => {
    if (item.stored().flag('arrives')) item.view.put(item.name, item.value);
    await item.part('detail', async () => undefined);
  });
  mount.put('item/a', { bound_a: true });
  mount.put('item/b', { bound_b: true, arrives: true });
  const { blockers } = await converted(t, source, { converters, exclude: ['kv/detail'] });
  assert.deepEqual(blockers.join().match(/bound_\w/g), ['bound_b']);
});

test('an exclusion counts from the root, or with a star from every namespace', async (t) => {
  const source = new TestSource();
  for (const namespace of [source, source.namespace('team/', 'abc123')]) {
    namespace.mount('consul/', 'consul');
    const mount = namespace.mount('kv/', 'kv');
    for (const name of ['a', 'ab', 'a/b', 'b', 'c']) mount.put(name, { name });
  }
  const { call } = await converted(t, source, { exclude: ['*/consul', '*/kv/a', '/kv/b/', 'team/kv/c'] });
  assert.deepEqual((await call('list', 'kv/')).at('data.keys'), ['ab', 'c']);
  assert.deepEqual((await call('list', 'team/kv/')).at('data.keys'), ['ab', 'b']);
});

test('the data of a removed mount is a note', async (t) => {
  const source = new TestSource();
  const mount = source.mount('kv/', 'kv');
  for (const name of ['a', 'b']) mount.put(name, {});
  mount.unmount();
  const { notes, blockers } = await converted(t, source);
  assert.deepEqual([blockers, notes.map((note) => note.split(':')[0])], [[], [`sys/raw/${mount.prefix}`]]);
});

test('equal blockers are merged, and the report is bounded', async (t) => {
  const { source, mount, converters } = sourceWith('kv/', 'kv', (item) =>
    item.part(item.name, async () => void item.stored()),
  );
  for (let n = 0; n < 300; n++) {
    mount.put(`item/equal/${n}`, 'no JSON');
    mount.put(`item/own/${n}`, { [String(n).padEnd(2000, 'x')]: true });
  }
  const { report } = await converted(t, source, { converters });
  assert.deepEqual([report.blockers[0]?.count, report.blockers[0]?.paths.length], [300, 100]);
  assert.equal(report.blockers.length - 1 + report.omitted.blockers, 300);
  assert.ok(JSON.stringify(report).length < 150_000);
});

test('unreadable mount tables stop the conversion, whatever is excluded', async (t) => {
  const source = new TestSource();
  source.put('core/mounts', '{');
  assert.match((await converted(t, source, { exclude: ['sys'] })).blockers.join(), /cannot be excluded/);
});

test('a failure of the storage ends the run, even when the converter catches it', async (t) => {
  const { source, mount, converters } = sourceWith('kv/', 'kv', (item) =>
    item.source.get('other').catch(() => undefined),
  );
  mount.put('item/a', {});
  const get = source.get.bind(source);
  source.get = (key) => (key.endsWith('/other') ? Promise.reject(new Fault('the disk fails')) : get(key));
  await assert.rejects(converted(t, source, { converters }), /the disk fails/);
});

test('the output of an aborted run cannot be used, and the scratch storage gets no plaintext', async () => {
  const [env, scratch, source, scope] = [testEnv(), memoryEngine(), new TestSource(), createScope()];
  source.mount('kv/', 'kv').put('app', { password: 'hunter2' });
  const conversion = await openConversion({ env, scratch, config: configOf('a'), isIncremental: true });
  const input = { source, takenAt: 0, exclude: [], signal: createScope().signal };
  await assert.rejects(
    conversion.convert({ ...input, signal: scope.signal, progress: () => void scope.end() }),
  );
  await assert.rejects(filled(env, conversion), /has failed/);

  await conversion.convert(input);
  assert.deepEqual((await (await filled(env, conversion)).verify()).corrupted, []);
  const rows = await scratch.range({ from: '', limit: 100 });
  assert.ok(rows.some(({ key }) => key.endsWith('/v1/app')));
  assert.doesNotMatch(
    rows.map(({ value }) => String.fromCharCode(...value)).join(),
    /hunter2|capabilities|findings/,
  );
});

test('an entry whose key lost a slash in a migration to Raft is absent, as it is for the source', async (t) => {
  const [plain, vault] = [new TestSource(), new TestVault(testEnv())];
  for (const { key, value } of plain.scan('')) vault.put(key, value());
  const key = `${plain.identity.prefix}oidc_tokens/config`;
  vault.put(`${key}/`, { issuer: 'https://former.test' });
  vault.raw.set(key, vault.raw.get(`${key}/`));
  vault.delete(`${key}/`);
  const source = await vault.open();
  assert.equal(await source.get(key), undefined);
  const { site, notes } = await converted(t, source);
  assert.match(notes.join(), /identity\/oidc\/config: left out: .*lost a slash/);
  assert.equal((await site.read('identity/oidc/config')).at('data.issuer'), '');
  const rewritten = await converted(t, await vault.put(`${key}/`, { issuer: 'https://new.test' }).open());
  assert.equal((await rewritten.site.read('identity/oidc/config')).at('data.issuer'), 'https://new.test');
});
