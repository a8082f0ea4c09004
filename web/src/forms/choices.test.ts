import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sysPoliciesAcl } from '@holdfast/api/endpoints/sys-policies';
import { isMissing, suggestionsFor } from './choices.ts';
import { POLICIES } from './references.ts';

const source = { list: async () => sysPoliciesAcl };
const CHOICES = ['billing', 'default', 'root', 'shop'].map((name) => ({ name, id: name, source }));
const texts = (text: string, many = true) =>
  suggestionsFor(POLICIES, CHOICES, text, many).map((one) => one.text);

test('a typo is missing; another letter case and an allowed glob are not', () => {
  assert.equal(isMissing(POLICIES, CHOICES, 'shpo'), true);
  assert.equal(isMissing(POLICIES, CHOICES, 'Shop'), false);
  assert.equal(isMissing(POLICIES, CHOICES, 'sh*'), true);
  assert.equal(isMissing({ ...POLICIES, hasGlobs: true }, CHOICES, 'sh*'), false);
});

test('suggestions complete the last name, keep the others, and never offer root', () => {
  assert.deepEqual(texts(''), ['billing', 'default', 'shop']);
  assert.deepEqual(texts('default, bi'), ['default, billing']);
  assert.deepEqual(texts('default, shpo'), ['default, shop']);
  assert.deepEqual(texts('shop'), ['shop, billing', 'shop, default']);
  assert.deepEqual(texts('later, '), ['later, billing', 'later, default', 'later, shop']);
  assert.deepEqual(texts('shop', false), ['billing', 'default']);
});
