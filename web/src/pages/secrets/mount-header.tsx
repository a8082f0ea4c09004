/** The header of a secrets engine's pages. */
import type { ReactNode } from 'react';
import { type Tab, TabbedHeader } from '../../components/page.tsx';
import { SettingsLink } from './settings-link.tsx';

export function MountHeader({
  mount,
  tabs = [],
  config,
  children,
}: {
  readonly mount: string;
  readonly tabs?: readonly Tab[];
  /** A path in the engine that its settings page shows too. */
  readonly config?: string;
  /** What the engine is for. */
  readonly children: ReactNode;
}) {
  return (
    <TabbedHeader
      title={mount}
      label={`Parts of ${mount}`}
      tabs={tabs}
      crumbs={[{ to: '/secrets', label: 'Secrets' }]}
      actions={<SettingsLink mount={mount} config={config} />}
    >
      {children}
    </TabbedHeader>
  );
}
