/** The shared building blocks of pages. */

import type { RunbookSection } from '@holdfast/api/manual';
import type { ComponentProps } from 'react';
import { type ReactNode, useEffect, useId, useLayoutEffect, useRef } from 'react';
import { Link, useLocation } from 'wouter';
import { deniedText } from '../api/denied.ts';
import { explain } from '../api/explanation.ts';
import { type Area, reaches } from '../api/reach.ts';
import { errorLines, ServerError } from '../api/server-error.ts';
import { useAcl } from '../api/use-acl.ts';
import { currentToken } from '../session/session.ts';
import { ManualLink } from './manual-link.tsx';
import { showTitle } from './title.ts';
import type { Tone } from './tone.ts';

/** A breadcrumb. It is omitted for a token that does not reach what it `needs`. */
export type Crumb = { readonly to: string; readonly label: string; readonly needs?: Area };

/** The top of a page: its only h1, which also names the browser's tab. */
export function PageHeader({
  title,
  part,
  crumbs = [],
  tags,
  actions,
  children,
}: {
  readonly title: string;
  /** Which of the page's tabs is open: named before the title in the browser's tab. */
  readonly part?: string | undefined;
  readonly crumbs?: readonly Crumb[];
  readonly tags?: ReactNode;
  readonly actions?: ReactNode;
  /** One or two sentences on what the page is for. */
  readonly children?: ReactNode;
}) {
  useEffect(() => {
    showTitle(part, title);
  }, [title, part]);
  const acl = useAcl();
  const offered = crumbs.filter(({ needs }) => needs === undefined || reaches(acl, needs));
  return (
    <header className="page-header">
      {offered.length > 0 && (
        <nav aria-label="Breadcrumb" className="crumbs">
          {offered.map((crumb) => (
            <Link key={crumb.to} href={crumb.to}>
              {crumb.label}
            </Link>
          ))}
        </nav>
      )}
      <div className="page-title">
        <h1>{title}</h1>
        {tags}
        {actions !== undefined && <div className="page-actions">{actions}</div>}
      </div>
      {children !== undefined && children !== false && <div className="lead">{children}</div>}
    </header>
  );
}

export type Tab = {
  readonly to: string;
  /** A page of this tab whose address is not below `to`. */
  readonly also?: string;
  readonly label: string;
  /** Only for tokens that reach one of these; for all when absent. */
  readonly needs?: readonly Area[];
};

function isOpen(tab: Tab, tabs: readonly Tab[], path: string): boolean {
  const isAbove = (route: string): boolean => route.startsWith(`${tab.to}/`);
  return path === tab.to || path === tab.also || (isAbove(path) && !tabs.some((other) => isAbove(other.to)));
}

/** The label of the tab that is open, for `part` of the header. */
export function useOpenTab(tabs: readonly Tab[]): string | undefined {
  const [path] = useLocation();
  return tabs.find((tab) => isOpen(tab, tabs, path))?.label;
}

/** Tabs are links, each with its own route. Menus lead to the first; a token without access to it is redirected to another. */
export function Tabs({ label, tabs }: { readonly label: string; readonly tabs: readonly Tab[] }) {
  const [path, go] = useLocation();
  const acl = useAcl();
  const isOffered = (tab: Tab): boolean => tab.needs?.some((area) => reaches(acl, area)) ?? true;
  const isShown = (tab: Tab): boolean => isOpen(tab, tabs, path) || isOffered(tab);
  const start = (path === tabs[0]?.to && tabs.find(isOffered)?.to) || path;
  useEffect(() => {
    if (start !== path) go(start, { replace: true });
  }, [start, path, go]);
  const nav = useRef<HTMLElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: on narrow screens the tabs scroll, and `path` moves the mark
  useEffect(() => {
    nav.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  }, [path]);
  return (
    <nav aria-label={label} className="tabs" ref={nav}>
      {tabs.filter(isShown).map((tab) => (
        <Link key={tab.to} href={tab.to} aria-current={isOpen(tab, tabs, path) ? 'page' : undefined}>
          {tab.label}
        </Link>
      ))}
    </nav>
  );
}

/** A page's header with its tabs. `label` names their navigation. */
export function TabbedHeader({
  label,
  tabs,
  ...header
}: Omit<ComponentProps<typeof PageHeader>, 'part'> & {
  readonly label?: string;
  readonly tabs: readonly Tab[];
}) {
  return (
    <>
      <PageHeader {...header} part={useOpenTab(tabs)} />
      {tabs.length > 0 && <Tabs label={label ?? header.title} tabs={tabs} />}
    </>
  );
}

export function Card({
  title,
  actions,
  children,
}: {
  readonly title: string;
  readonly actions?: ReactNode;
  readonly children: ReactNode;
}) {
  const id = useId();
  return (
    <section className="card" aria-labelledby={id}>
      <div className="card-head">
        <h2 id={id}>{title}</h2>
        {actions}
      </div>
      {children}
    </section>
  );
}

export type { Tone };

export function Tag({ tone = 'neutral', children }: { readonly tone?: Tone; readonly children: ReactNode }) {
  return <span className={`tag ${tone}`}>{children}</span>;
}

/** A message box. With `live`, screen readers announce it when it appears. */
export function Notice({
  tone = 'info',
  title,
  live = false,
  runbook,
  children,
}: {
  readonly tone?: Tone;
  readonly title?: string;
  readonly live?: boolean;
  /** The section that says what to do about it. */
  readonly runbook?: RunbookSection | undefined;
  readonly children?: ReactNode;
}) {
  return (
    <div className={`notice ${tone}`} role={live ? (tone === 'danger' ? 'alert' : 'status') : undefined}>
      {title !== undefined && <strong>{title}</strong>}
      {children}
      {runbook !== undefined && <ManualLink runbook={runbook} />}
    </div>
  );
}

/** Shows what happened and what to do, then the server's message. Renders nothing when there is no error. */
export function ErrorNotice({
  error,
  title,
  denied,
}: {
  readonly error: unknown;
  readonly title?: string;
  /** What a permission-denied error means on this page. */
  readonly denied?: string | undefined;
}) {
  if (error === undefined || error === null) return null;
  // An error that is not from the server already has a message written for the user.
  if (!(error instanceof ServerError)) {
    return (
      <Notice tone="danger" live title={title ?? 'The request failed'}>
        <p className="error-lines">{errorLines(error)}</p>
      </Notice>
    );
  }
  const isLoggedIn = currentToken() !== undefined;
  const { text, topic, isInDoubt } = explain(error, isLoggedIn);
  const lacksRights = (denied ?? deniedText(error, isLoggedIn)) !== undefined;
  const failure = isInDoubt ? 'The request failed' : 'The server refused the request';
  return (
    <div role="alert">
      <Notice
        tone={lacksRights ? 'warning' : 'danger'}
        title={title ?? (lacksRights ? 'Permission denied' : failure)}
      >
        <p>
          {denied ?? text} <ManualLink {...topic} />
        </p>
        {error.status !== 0 && (
          <p className="api-text error-lines">
            <span className="muted block">HTTP {error.status}</span>
            {error.hasText && <samp>{errorLines(error).join('\n')}</samp>}
          </p>
        )}
      </Notice>
    </div>
  );
}

/** Shows the server's warnings. With `done`, they report on an operation that was started successfully. */
export function Warnings({
  lines,
  done = false,
}: {
  readonly lines: readonly string[];
  readonly done?: boolean;
}) {
  if (lines.length === 0) return null;
  return (
    <Notice tone={done ? 'success' : 'warning'} live title="Server message">
      <ul className="error-lines">
        {lines.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </Notice>
  );
}

/** An empty state that says what would be here and how to create it. */
export function Empty({
  title,
  children,
  action,
}: {
  readonly title: string;
  readonly children?: ReactNode;
  readonly action?: ReactNode;
}) {
  return (
    <div className="empty">
      <strong>{title}</strong>
      {children !== undefined && <p>{children}</p>}
      {action}
    </div>
  );
}

/** A loading placeholder. It appears only after a short delay. */
export function Loading({ what }: { readonly what: string }) {
  return (
    <div className="loading" role="status">
      <span className="visually-hidden">{what}</span>
      <span className="bone" aria-hidden="true" />
      <span className="bone" aria-hidden="true" />
      <span className="bone" aria-hidden="true" />
    </div>
  );
}

export type Row = { readonly term: string; readonly value: ReactNode; readonly help?: string };

/** Rows, of which one with a condition is written `condition && { … }`. */
export type RowList = readonly (Row | false | null | undefined)[];

/** Names and values. Values that are not there are shown as a dash, not left out. */
export function Rows({ rows }: { readonly rows: RowList }) {
  return (
    <dl className="rows">
      {rows
        .filter((row) => !!row)
        .map((row) => (
          <div key={row.term}>
            <dt>{row.term}</dt>
            <dd>
              {row.value === '' || row.value === undefined ? <span className="muted">–</span> : row.value}
              {row.help !== undefined && <span className="help block">{row.help}</span>}
            </dd>
          </div>
        ))}
    </dl>
  );
}

/** A table with named columns; it scrolls sideways on narrow screens. */
export function Table({
  label,
  columns,
  children,
}: {
  readonly label: string;
  readonly columns: readonly string[];
  readonly children: ReactNode;
}) {
  const table = useRef<HTMLTableElement>(null);
  // On a phone each cell is shown on its own, labelled with its column (narrow.css).
  useLayoutEffect(() => {
    for (const row of table.current?.tBodies[0]?.rows ?? []) {
      for (const [at, cell] of [...row.cells].entries()) cell.dataset['column'] = columns[at] ?? '';
    }
  });
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reachable by keyboard
    <section className="table-frame" aria-label={`Table: ${label}`} tabIndex={0}>
      <table ref={table}>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column} scope="col">
                {column}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </section>
  );
}

/** A progress bar. A `total` of 0 means unknown, and makes it indeterminate. */
export function Progress({
  label,
  done,
  total,
  text,
}: {
  readonly label: string;
  readonly done: number;
  readonly total: number;
  readonly text?: string;
}) {
  const id = useId();
  return (
    <div className="progress">
      <span id={id}>{label}</span>
      <progress aria-labelledby={id} max={total || 1} {...(total > 0 && { value: Math.min(done, total) })} />
      <span className="progress-text" role="status">
        {text ?? `${done} / ${total}`}
      </span>
    </div>
  );
}
