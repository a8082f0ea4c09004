/** "On this page": open where it has a column of its own, with the section that is being read marked. */

/** As in frame.css. */
const HAS_COLUMN = '(min-width: 75rem)';

/** A heading above this line has been reached. It lies a little below the header. */
const READING_LINE_PX = 120;

export function followReading(): void {
  const contents = document.querySelector<HTMLDetailsElement>('.contents details');
  if (contents === null) return;
  const wide = matchMedia(HAS_COLUMN);
  const fit = () => contents.toggleAttribute('open', wide.matches);
  wide.addEventListener('change', fit);
  fit();

  const links = [...contents.querySelectorAll('a')];
  const headings = [...document.querySelectorAll('article :is(h2, h3)')];
  const mark = () => {
    const reached = headings.findLastIndex(
      (heading) => heading.getBoundingClientRect().top < READING_LINE_PX,
    );
    for (const [at, link] of links.entries()) link.ariaCurrent = at === reached ? 'location' : null;
  };
  addEventListener('scroll', mark, { passive: true });
  mark();
}
