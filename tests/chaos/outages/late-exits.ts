/**
 * LevelDB reports a failed sync of its background thread at its next write, so a server may exit after its disk has been repaired.
 * Like systemd, this starts it again. It excuses one exit.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterNode } from '../../../tools/cluster/node.ts';
import type { World } from '../world.ts';

export const SUPERVISE_MS = 500;

export class LateExits {
  readonly #expected = new Set<ClusterNode>();

  constructor(world: World) {
    world.inBackground(async () => {
      for (const node of this.#expected) {
        if (!node.hasExited) continue;
        this.forget(node);
        await node.start();
      }
      await sleep(SUPERVISE_MS);
    });
  }

  expect(node: ClusterNode): void {
    this.#expected.add(node);
    node.mayExit = true;
  }

  /** Returns whether an exit was expected. */
  forget(node: ClusterNode): boolean {
    const wasExpected = this.#expected.delete(node);
    if (wasExpected) node.mayExit = false;
    return wasExpected;
  }
}
