/** The frame of the response wrapping tools. */
import type { ReactNode } from 'react';
import { type Tab, TabbedHeader } from '../../components/page.tsx';

const TABS: readonly Tab[] = [
  { to: '/tools/wrap', label: 'Wrap', needs: [{ path: 'sys/wrapping/wrap' }] },
  { to: '/tools/lookup', label: 'Lookup' },
  { to: '/tools/unwrap', label: 'Unwrap' },
  { to: '/tools/rewrap', label: 'Rewrap', needs: [{ path: 'sys/wrapping/rewrap' }] },
];

export function WrappingLayout({ children }: { readonly children: ReactNode }) {
  return (
    <>
      <TabbedHeader title="Response wrapping" tabs={TABS}>
        Hand over a secret as a single-use token. If somebody else unwraps it first, the recipient notices.
      </TabbedHeader>
      {children}
    </>
  );
}
