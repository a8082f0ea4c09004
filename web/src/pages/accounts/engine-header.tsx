import type { Tab } from '../../components/page.tsx';
import { areasOf } from '../secrets/collections.ts';
import { MountHeader } from '../secrets/mount-header.tsx';
import { collectionOf, type Engine } from './engine.ts';

/** The title and tabs of a secrets engine that manages accounts in another system. */
export function EngineHeader({ engine, mount }: { readonly engine: Engine; readonly mount: string }) {
  const tabs = [...engine.kinds, ...(engine.moreTabs ?? [])].map(
    (part): Tab => ({
      to: engine.route(mount, part.tab),
      label: part.many,
      needs:
        'reads' in part
          ? [{ path: mount + part.reads, can: 'read' }]
          : areasOf(collectionOf(engine, mount, part)),
    }),
  );
  return (
    <MountHeader mount={mount} tabs={tabs}>
      {engine.purpose}
    </MountHeader>
  );
}
