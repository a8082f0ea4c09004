import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MANUAL_PATH, RUNBOOK_SECTIONS, type RunbookSection, runbookPath } from '@holdfast/api/manual';
import { adviceIn } from './advice/extract.ts';
import { INCIDENTS, SECTIONS } from './runbook.ts';

const COMMON = RUNBOOK_SECTIONS.slice(0, 10);
const STATUS = 'operator dr status -brief';
const COMMANDS = [
  STATUS,
  'operator dr doctor',
  'operator dr failover',
  'operator dr follow',
  'operator dr put-back',
  'operator dr switchover',
  'operator dr backup restore',
  'recover',
  'operator unseal',
];

const textOf = (anchor: RunbookSection) =>
  SECTIONS.get(runbookPath(anchor)) ?? assert.fail(`no section ${anchor}`);

test('the runbook has each section that the product links to', () => {
  assert.deepEqual(
    RUNBOOK_SECTIONS.filter((anchor) => !SECTIONS.has(runbookPath(anchor))),
    [],
  );
});

test('the opening table lists the ten common incidents', () => {
  assert.deepEqual(
    INCIDENTS.map(({ link }) => MANUAL_PATH + link.replace(/^#/, 'runbook.md#').replace('.md', '.html')),
    COMMON.map(runbookPath),
  );
});

test('the ten incidents need nine commands, counting those that are only mentioned', () => {
  const used = COMMON.flatMap((anchor) => adviceIn('runbook.md', textOf(anchor)))
    .flatMap(({ script }) => script.match(/(?<=^holdfast ).*/gm) ?? [])
    .map((line) => COMMANDS.find((command) => `${line} `.startsWith(`${command} `)) ?? line);
  assert.deepEqual(new Set(used), new Set(COMMANDS));
});

test('each incident starts with the status, and says what it overwrites and when it is over', () => {
  for (const anchor of COMMON) {
    assert.equal(/holdfast ([a-z -]+)/.exec(textOf(anchor))?.[1], STATUS, anchor);
    assert.match(textOf(anchor), /\*\*What it overwrites\.\*\*.*\*\*It is over when\*\*.*status/s, anchor);
  }
});
