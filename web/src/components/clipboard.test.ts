import assert from 'node:assert/strict';
import { beforeEach, mock, test } from 'node:test';
import { copyTo } from './clipboard.ts';

let held = '';
let reading: (() => void) | undefined;

const board = {
  async writeText(text: string) {
    held = text;
  },
  async readText() {
    const found = held;
    reading?.();
    return found;
  },
};

/** Waits for pending clipboard operations. */
async function settled(): Promise<void> {
  for (let i = 0; i < 10; i++) await Promise.resolve();
}

async function pass(ms: number): Promise<void> {
  mock.timers.tick(ms);
  await settled();
}

beforeEach(() => {
  mock.timers.reset();
  mock.timers.enable({ apis: ['setTimeout'] });
  reading = undefined;
});

test('a copied secret leaves the clipboard after a minute, other texts stay', async () => {
  await copyTo(board, 'secret', true);
  await pass(59_000);
  assert.equal(held, 'secret');
  await pass(1_000);
  assert.equal(held, '');
  await copyTo(board, 'no secret', false);
  await pass(120_000);
  assert.equal(held, 'no secret');
});

test('what somebody else put there stays', async () => {
  await copyTo(board, 'secret', true);
  held = 'of another program';
  await pass(60_000);
  assert.equal(held, 'of another program');
});

test('a secret that is copied again has its minute again', async () => {
  await copyTo(board, 'secret', true);
  await pass(50_000);
  await copyTo(board, 'secret', true);
  await pass(50_000);
  assert.equal(held, 'secret');
  await pass(10_000);
  assert.equal(held, '');
});

test('a value copied while the clipboard is being checked for an older secret stays', async () => {
  await copyTo(board, 'older', true);
  reading = () => {
    reading = undefined;
    // The response to that check is already in flight.
    void copyTo(board, 'newer', true);
  };
  await pass(60_000);
  assert.equal(held, 'newer');
});
