/** Validators for `assert.throws` and `assert.rejects`. */
import assert from 'node:assert/strict';
import { Refusal } from '../refusal.ts';

/** Accepts a refusal with this status. A `message` must equal or match that of the refusal. */
export function isRefusal(status: number, message?: string | RegExp): (error: unknown) => boolean {
  return (error) => {
    if (!(error instanceof Refusal) || error.status !== status) return false;
    if (message === undefined) return true;
    return typeof message === 'string' ? error.message === message : message.test(error.message);
  };
}

/** Accepts a refusal with this status and exactly these errors. */
export function refusal(status: number, ...errors: readonly string[]): (error: unknown) => true {
  return (error) => {
    assert.ok(error instanceof Refusal, String(error));
    assert.deepEqual([error.status, error.errors], [status, errors]);
    return true;
  };
}
