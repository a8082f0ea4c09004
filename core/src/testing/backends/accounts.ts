/** A cluster with one mount that manages external accounts, and its successors after a crash or a failover. */

import assert from 'node:assert/strict';
import type { OperationName } from '@holdfast/api';
import type { Outside } from '../../base/outside.ts';
import { unreachableOutside } from '../../base/testing/outside.ts';
import type { Json } from '../../model/logical/request.ts';
import { MemoryDisk } from '../../storage/engine/memory.ts';
import { type Staged, stage } from '../stage.ts';

/** `write`, `read` and `refusal` take paths relative to `mount`. The warnings of a 204 are returned as if they were in a body. */
export async function clusterWith(mount: string, outside: Partial<Outside>, options: Staged) {
  const staged = await stage({ ...options, outside: { ...unreachableOutside, ...outside } });
  const must = async (operation: OperationName, path: string, body?: Json): Promise<Json> => {
    const { status, json, warnings } = await staged.call(operation, path, body);
    assert.ok(status < 300, `${path}: ${JSON.stringify(json)}`);
    return warnings === undefined ? json : { ...json, warnings };
  };
  return {
    ...staged,
    must,
    write: (path: string, body?: Json) => must('update', `${mount}/${path}`, body),
    read: async (path: string) => (await must('read', `${mount}/${path}`))['data'] as Json,
    /** Returns the status and the errors of a response. */
    async refusal(operation: OperationName, path: string, body?: Json) {
      const { status, json } = await staged.call(operation, `${mount}/${path}`, body);
      return `${status} ${json['errors']}`;
    },
    /** Jumps over most of the time, and lets the jobs run through its last seconds. */
    async pass(seconds: number) {
      const lived = Math.min(seconds, 6);
      staged.env.clock.setNow(staged.env.clock.now() + (seconds - lived) * 1000);
      await staged.env.clock.advance(lived * 1000);
    },
  };
}

export async function worldWith(mount: string, outside: Partial<Outside>) {
  const disk = new MemoryDisk();
  const first = await clusterWith(mount, outside, { disk });
  async function restart(copy: MemoryDisk) {
    const next = await clusterWith(mount, outside, { disk: copy, known: first.known });
    next.env.clock.setNow(first.env.clock.now());
    return next;
  }
  /** Starts a cluster from `copy` and opens a new epoch. */
  async function promote(copy: MemoryDisk) {
    const next = await restart(copy);
    await next.vault.core.barrier.openEpoch('standby', async () => undefined);
    return next;
  }
  return { ...first, disk, restart, promote };
}
