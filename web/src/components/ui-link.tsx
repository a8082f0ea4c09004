import type { ReactNode } from 'react';

/** To the Web UI of another cluster. Its address comes from that cluster: only web addresses become links. */
export function UiLink({
  address,
  page = '',
  children,
}: {
  readonly address: string;
  readonly page?: string;
  readonly children?: ReactNode;
}) {
  const url = `${address.replace(/\/+$/, '')}/ui/${page}`;
  if (!/^https?:\/\//.test(url)) return <span>{address}</span>;
  return (
    <a href={url} target="_blank" rel="noreferrer noopener">
      {children ?? address.replace(/^https?:\/\//, '').replace(/\/+$/, '')}
    </a>
  );
}
