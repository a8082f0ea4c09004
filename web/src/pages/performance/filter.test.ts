import assert from 'node:assert/strict';
import { test } from 'node:test';
import { choiceOf, filterText, NO_FILTER, replicatedText, whyIncomplete } from './filter.ts';

test('an empty deny list is no filter, and an empty allow list is the strictest one', () => {
  assert.deepEqual(choiceOf({ mode: 'deny', paths: [] }), NO_FILTER);
  assert.equal(choiceOf({ mode: 'allow', paths: [] }).isOn, true);
  assert.equal(filterText({ mode: 'deny', paths: [] }), 'None: all mounts');
  assert.equal(filterText({ mode: 'allow', paths: [] }), 'Only the system mounts');
});

test('a filter that is switched on and denies nothing cannot be saved', () => {
  assert.match(whyIncomplete({ ...NO_FILTER, isOn: true }) ?? '', /^Select the mounts/);
  assert.equal(whyIncomplete(NO_FILTER), undefined);
});

test('a long list is shortened', () => {
  const paths = [...'abcdefg'].map((name) => `${name}/`);
  assert.equal(filterText({ mode: 'deny', paths }), 'All mounts except a/, b/, c/, d/, e/ and 2 more');
});

test('a listed namespace covers its descendants, and its ancestors are replicated in part', () => {
  const all = ['a/', 'a/b/', 'a/b/c/', 'd/'];
  const texts = (mode: 'allow' | 'deny') =>
    all.map((path) => replicatedText(mode, ['a/b/'], path, () => true));
  assert.deepEqual(texts('allow'), ['Partly', 'Yes', 'Yes', 'No']);
  assert.deepEqual(texts('deny'), ['Partly', 'No', 'No', 'Yes']);
});
