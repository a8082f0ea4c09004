import assert from 'node:assert/strict';
import { test } from 'node:test';
import { violationsEverywhere } from '../accessibility.ts';
import { disaster } from '../disaster.ts';

/** Screens that show what no screen of a healthy pair does. */
const JUDGED = ['failover', 'failover-report', 'recovery', 'drill'];

test('an operator fails over, recovers and fails back by clicks alone, and is kept from the wrong DR secondary', () =>
  disaster(async (name, visitor) => {
    if (JUDGED.includes(name)) assert.deepEqual(await violationsEverywhere(visitor), []);
  }));
