/** The one place that tells the embedded store from the engines of rows. */

import type { RowEngine, StorageEngine } from '../../engine/engine.ts';
import { isEmbedded } from '../../engine/engine.ts';
import { PagedLayout } from '../pages/paged-layout.ts';
import type { Layout } from './layout.ts';
import { RowLayout } from './row-layout.ts';

export function layoutOf(engine: StorageEngine): Layout {
  // The compiler cannot tell that any other is one of rows.
  return isEmbedded(engine) ? new PagedLayout(engine) : new RowLayout(engine as RowEngine);
}
