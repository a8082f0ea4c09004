import type { ReactNode } from 'react';
import { Link } from 'wouter';

/** A link to the Web UI of another cluster. The address comes from that cluster, so only web addresses become links. */
export function UiLink({
  address,
  page = '',
  className,
  children,
}: {
  readonly address: string;
  readonly page?: string;
  readonly className?: string | undefined;
  readonly children?: ReactNode;
}) {
  const url = `${address.replace(/\/+$/, '')}/ui/${page}`;
  if (!/^https?:\/\//.test(url)) return <span>{address}</span>;
  return (
    <a className={className} href={url} target="_blank" rel="noreferrer noopener">
      {children ?? address.replace(/^https?:\/\//, '').replace(/\/+$/, '')}
    </a>
  );
}

export type StepPage = { readonly label: string; readonly address: string; readonly path: string };

/** A link to the page of a next step. An empty `address` means this cluster. */
export function StepLink({ page, className }: { readonly page: StepPage; readonly className?: string }) {
  return page.address === '' ? (
    <Link href={`/${page.path}`} className={className ?? ''}>
      {page.label}
    </Link>
  ) : (
    <UiLink address={page.address} page={page.path} className={className}>
      {page.label}
    </UiLink>
  );
}
