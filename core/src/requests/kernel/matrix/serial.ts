/**
 * Serializes handlers whose transactions always conflict with each other, such as changes of a mount table. Run concurrently, all
 * but one would waste their work, up to nine times each, so they are queued. This affects only performance.
 */

import { FairQueue } from '../../../base/fair-queue.ts';
import type { Slot } from '../../../base/memory.ts';
import { ownerOf } from '../../../base/shares.ts';
import type { Pass } from './pass.ts';

const QUEUE: Slot<FairQueue> = { create: () => new FairQueue(1) };

/** Marks a handler: the transactions of marked handlers run one at a time, and namespaces take turns. */
export function serial<H extends object>(handler: H): H {
  return Object.assign(handler, { serial: true });
}

/** Runs the transaction of `handler`, through the queue if the handler is marked. */
export function runSerialized<T>(
  { core, request }: Pass,
  handler: object,
  work: () => Promise<T>,
): Promise<T> {
  if (!('serial' in handler)) return work();
  return core.memory.of(QUEUE).run(ownerOf(request.namespace, ''), work);
}
