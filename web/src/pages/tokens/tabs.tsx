/** The frame of the pages about tokens. */
import type { ReactNode } from 'react';
import { type Tab, TabbedHeader } from '../../components/page.tsx';
import { TOKEN_AREAS } from '../../navigation.ts';

const TABS: readonly Tab[] = [
  { to: '/tokens', label: 'All tokens', needs: TOKEN_AREAS.all },
  { to: '/tokens/create', label: 'Create', needs: TOKEN_AREAS.create },
  { to: '/tokens/lookup', label: 'Look up' },
  { to: '/tokens/roles', label: 'Roles', needs: TOKEN_AREAS.roles },
];

export function TokenTabs({ children }: { readonly children: ReactNode }) {
  return (
    <>
      <TabbedHeader title="Tokens" tabs={TABS}>
        Every request needs a token. A token expires at the end of its TTL unless it is renewed, and its child
        tokens are revoked with it.
      </TabbedHeader>
      {children}
    </>
  );
}
