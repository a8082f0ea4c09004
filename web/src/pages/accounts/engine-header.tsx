/** The top of the pages of an engine that manages accounts. */
import { ButtonLink } from '../../components/button.tsx';
import { PageHeader, Tabs, useOpenTab } from '../../components/page.tsx';
import { mountPlace } from '../../places.ts';
import type { Engine } from './engine.ts';

export function EngineHeader({ engine, mount }: { readonly engine: Engine; readonly mount: string }) {
  const tabs = [...engine.kinds, ...(engine.moreTabs ?? [])].map(({ tab, many }) => ({
    to: engine.place(mount, tab),
    label: many,
  }));
  return (
    <>
      <PageHeader
        title={mount}
        part={useOpenTab(tabs)}
        crumbs={[{ to: '/secrets', label: 'Secrets' }]}
        actions={<ButtonLink to={mountPlace(mount)}>Settings</ButtonLink>}
      >
        {engine.purpose}
      </PageHeader>
      <Tabs label={`Parts of ${mount}`} tabs={tabs} />
    </>
  );
}
