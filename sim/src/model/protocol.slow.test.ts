import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explore } from './explore.ts';
import { ASPECTS, RULES, type Rule } from './protocol.ts';

for (const aspect of ASPECTS)
  test(`the protocol is safe and live in every state of the aspect "${aspect}"`, (t) => {
    const { states, failure } = explore({ aspect });
    t.diagnostic(`${states} states`);
    assert.equal(failure, undefined);
  });

for (const [rule, [aspect, consequence]] of Object.entries(RULES))
  test(`without the rule "${rule}": ${consequence}`, () => {
    assert.equal(explore({ aspect, without: rule as Rule }).failure?.split(':')[0], consequence);
  });
