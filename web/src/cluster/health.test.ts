import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type HealthFacts, healthWords } from './health.ts';

const WELL: HealthFacts = {
  isKnown: true,
  isOutage: false,
  hasLostWrites: false,
  isSealWell: true,
  deployment: undefined,
  roles: [{ text: 'DR primary', tone: 'success' }],
};

test('a cluster is healthy only while its status is known and shows no problem', () => {
  const of = (change: Partial<HealthFacts>): string => healthWords({ ...WELL, ...change }).text;
  assert.equal(of({}), 'Healthy');
  assert.equal(of({ isKnown: false, isOutage: true }), 'Health unknown');
  assert.equal(of({ isOutage: true, hasLostWrites: true }), 'Unhealthy');
  assert.equal(of({ roles: [...WELL.roles, { text: 'cut off', tone: 'danger' }] }), 'Unhealthy');
  assert.equal(of({ roles: [{ text: 'unprotected', tone: 'warning' }] }), 'Needs attention');
  assert.equal(of({ deployment: 'warning' }), 'Needs attention');
  assert.equal(of({ deployment: 'critical' }), 'Unhealthy');
  assert.equal(of({ isSealWell: false }), 'Needs attention');
  assert.equal(of({ isSealWell: undefined }), 'Health unknown');
  assert.equal(of({ hasLostWrites: true }), 'Needs attention');
});
