/** A list that shows one page at a time, with a box that narrows it while one types. */
import './daily.css';
import { type KeyboardEvent, type ReactNode, useEffect, useId, useMemo, useRef, useState } from 'react';
import { useSearchParams } from 'wouter';
import { Button } from './button.tsx';
import { countText, FILTER_FROM, matcher, pageRange, parsePage, ROWS_PER_PAGE } from './filter.ts';
import { Loading } from './page.tsx';
import { Pager } from './pager.tsx';

/** The debounce delay before the URL is updated. Browsers limit the rate of URL changes. */
const ADDRESS_MS = 400;

export function Filtered<T>({
  label,
  items,
  text,
  more = false,
  readMore,
  scope = '',
  elsewhere,
  children,
}: {
  /** The label for the listed items. */
  readonly label: string;
  readonly items: readonly T[];
  /** The text of an item that the filter matches. */
  readonly text: (item: T) => string;
  /** Whether the server has more items. */
  readonly more?: boolean;
  /** Absent when no more can be read. */
  readonly readMore?: (() => void) | undefined;
  /** Prefix of its parameters in the address, for a page with several lists. */
  readonly scope?: string;
  /** Offers another place to look for a filter that matches nothing. */
  readonly elsewhere?: ((filter: string) => ReactNode) | undefined;
  readonly children: (shown: readonly T[]) => ReactNode;
}) {
  const [search, setSearch] = useSearchParams();
  const [filter, setText] = useState(() => search.get(`${scope}filter`) ?? '');
  const [page, setPage] = useState(() => parsePage(search.get(`${scope}page`)));
  const setFilter = (typed: string): void => {
    setText(typed);
    setPage(1);
  };
  const frame = useRef<HTMLDivElement>(null);
  const id = useId();
  const isFiltering = filter.trim() !== '';
  // biome-ignore lint/correctness/useExhaustiveDependencies: `text` depends only on the item
  const found = useMemo(() => {
    const fits = matcher(filter);
    return isFiltering ? items.filter((item) => fits(text(item))) : items;
  }, [items, filter]);
  const range = pageRange(page, found.length);
  const isReading = more && readMore !== undefined && (isFiltering || page * ROWS_PER_PAGE > items.length);
  // biome-ignore lint/correctness/useExhaustiveDependencies: every batch that arrives asks for the next one
  useEffect(() => {
    if (isReading) readMore?.();
  }, [isReading, items.length]);
  /** Saves the filter and page in the URL, so that a user who returns finds the list as it was. */
  const saveToUrl = (): void => {
    const state = Object.entries({ [`${scope}filter`]: filter, [`${scope}page`]: page > 1 ? `${page}` : '' });
    if (state.every(([name, value]) => value === (search.get(name) ?? ''))) return;
    setSearch(
      (before) => {
        for (const [name, value] of state) {
          if (value === '') before.delete(name);
          else before.set(name, value);
        }
        return before;
      },
      { replace: true },
    );
  };
  // biome-ignore lint/correctness/useExhaustiveDependencies: only typing and paging change the address
  useEffect(() => {
    const timer = setTimeout(saveToUrl, ADDRESS_MS);
    return () => clearTimeout(timer);
  }, [filter, page]);
  if (items.length <= FILTER_FROM && !more && !isFiltering) return children(items);

  /** The arrow keys move the focus between the filter box and the list. */
  const moveFocus = (event: KeyboardEvent): void => {
    const box = frame.current?.querySelector('input');
    const links = [...(frame.current?.querySelectorAll<HTMLElement>('li a, tbody a') ?? [])];
    const focusable = box ? [box, ...links] : links;
    const at = focusable.findIndex((element) => element.matches(':focus'));
    const to = event.key === 'ArrowDown' ? at + 1 : event.key === 'ArrowUp' ? at - 1 : -1;
    const element = at < 0 ? undefined : focusable[to];
    if (element === undefined) return;
    event.preventDefault();
    element.focus();
  };
  const onFilterKey = (event: KeyboardEvent): void => {
    if (event.key === 'Escape') setFilter('');
    if (event.key === 'Enter' && found.length === 1)
      frame.current?.querySelector<HTMLElement>('li a, tbody a')?.click();
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the arrows only move the focus between what is interactive
    <div className="stack filtered" ref={frame} onKeyDown={moveFocus} onClickCapture={saveToUrl}>
      <div className="filter">
        <label htmlFor={id}>Filter</label>
        <input
          id={id}
          type="search"
          autoComplete="off"
          spellCheck={false}
          value={filter}
          aria-describedby={`${id}-count`}
          onChange={(event) => setFilter(event.target.value)}
          onKeyDown={onFilterKey}
        />
        <span id={`${id}-count`} role="status" className="muted">
          {countText(found.length, items.length, filter, more)}
          {isFiltering && more && (isReading ? '. Searching the rest…' : '. The rest was not searched.')}
        </span>
      </div>
      {found.length > 0 && children(found.slice(range.start, range.end))}
      {found.length > 0 && (
        <Pager label={label} range={range} total={found.length} more={more} onPage={setPage} />
      )}
      {found.length === 0 && isReading && <Loading what="Searching" />}
      {found.length === 0 && !more && (
        <p className="muted">
          Nothing in {label} matches the filter. <Button onClick={() => setFilter('')}>Show all</Button>{' '}
          {elsewhere?.(filter.trim())}
        </p>
      )}
    </div>
  );
}
