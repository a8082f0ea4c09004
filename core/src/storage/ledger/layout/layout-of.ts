/**
 * Chooses how a ledger is laid out in `engine`: in folders with a paged Merkle index for the embedded store, and as key-value
 * rows for any other engine, such as PostgreSQL or etcd. No other code distinguishes them.
 */

import type { RowEngine, StorageEngine } from '../../engine/engine.ts';
import { isEmbedded } from '../../engine/engine.ts';
import { PagedLayout } from '../pages/paged-layout.ts';
import type { Layout } from './layout.ts';
import { RowLayout } from './row-layout.ts';

export function layoutOf(engine: StorageEngine): Layout {
  // The compiler cannot tell that any other engine is a RowEngine.
  return isEmbedded(engine) ? new PagedLayout(engine) : new RowLayout(engine as RowEngine);
}
