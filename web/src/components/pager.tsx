/** Previous and Next below a list, with the rows that show. */
import './daily.css';
import { ChevronLeft, ChevronRight } from 'lucide-react';
import { useRef } from 'react';
import { Button } from './button.tsx';
import type { PageRange } from './filter.ts';
import { numberText } from './time.ts';

/** A list of more screens than this is scrolled back to its top with each page. */
const SCREENS_MAX = 1.5;

export function Pager({
  label,
  range: { page, start, end },
  total,
  more = false,
  onPage,
}: {
  /** The label for the listed items. */
  readonly label: string;
  readonly range: PageRange;
  readonly total: number;
  /** Whether the server has more items. */
  readonly more?: boolean;
  readonly onPage: (page: number) => void;
}) {
  const nav = useRef<HTMLElement>(null);
  const isLast = end === total && !more;
  if (page === 1 && isLast) return null;
  const turn = (to: number): void => {
    onPage(to);
    const list = nav.current?.previousElementSibling;
    if (list && list.clientHeight > SCREENS_MAX * innerHeight) list.scrollIntoView();
  };
  return (
    <nav className="pager" aria-label={`Pages of ${label}`} ref={nav}>
      <span className="muted" aria-live="polite">
        {numberText(start + 1)}–{numberText(end)} of {numberText(total)}
        {more && '+'}
      </span>
      <Button
        why={page === 1 ? 'This is the first page.' : undefined}
        whyHidden
        onClick={() => turn(page - 1)}
      >
        <ChevronLeft />
        Previous
      </Button>
      <Button why={isLast ? 'This is the last page.' : undefined} whyHidden onClick={() => turn(page + 1)}>
        Next
        <ChevronRight />
      </Button>
    </nav>
  );
}
