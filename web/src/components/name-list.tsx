/** Lists of linked names: folders, secrets, users, policies. */
import './daily.css';
import { FileText, Folder, type LucideIcon } from 'lucide-react';
import type { ComponentProps, ReactNode } from 'react';
import { Link } from 'wouter';
import type { Names } from '../api/use-names.ts';
import { Filtered } from './filtered.tsx';
import { ErrorNotice, Loading, Tag } from './page.tsx';

type ListProps = {
  readonly label: string;
  readonly list: Names;
  /** Shown when there is nothing. */
  readonly empty: ReactNode;
  readonly elsewhere?: ComponentProps<typeof Filtered>['elsewhere'];
};

export function NameList({
  to,
  icon: Icon = FileText,
  kind = () => undefined,
  ...listed
}: ListProps & {
  /** Undefined for a name that the token cannot open. */
  readonly to: (name: string) => string | undefined;
  /** The icon of the names that are not folders. */
  readonly icon?: LucideIcon;
  /** The text beside a name. */
  readonly kind?: (name: string) => ReactNode;
}) {
  return (
    <NamePages {...listed}>
      {(names) => (
        <ul className="names" aria-label={listed.label}>
          {names.map((name) => {
            const route = to(name);
            const shown = (
              <>
                {name.endsWith('/') ? <Folder className="folder" /> : <Icon />}
                <span>{name}</span>
              </>
            );
            return route === undefined ? (
              <li key={name}>
                <span className="closed">{shown}</span>
                <Tag>No access</Tag>
              </li>
            ) : (
              <li key={name}>
                <Link href={route}>{shown}</Link>
                {kind(name)}
              </li>
            );
          })}
        </ul>
      )}
    </NamePages>
  );
}

/** A LIST with its filter and pages; `children` draws the names of one page. */
export function NamePages({
  label,
  list,
  empty,
  elsewhere,
  text = (name) => name,
  children,
}: ListProps & {
  /** The text that the filter matches. */
  readonly text?: (name: string) => string;
  readonly children: (names: readonly string[]) => ReactNode;
}) {
  if (list.loading) return <Loading what="Loading the list" />;
  const nothing = list.names.length === 0;
  return (
    <>
      <ErrorNotice error={list.error} title="The list cannot be read" />
      {nothing && list.error === undefined && empty}
      {!nothing && (
        <Filtered
          label={label}
          items={list.names}
          text={text}
          more={list.more}
          readMore={list.readMore}
          elsewhere={elsewhere}
        >
          {children}
        </Filtered>
      )}
    </>
  );
}
