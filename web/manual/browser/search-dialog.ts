/** The search dialog. What is typed stays in the browser and out of the URL, because a pasted error may contain a secret. */
import { createSearch, type Result, type Search } from '../search/search.ts';
import { create, find } from './dom.ts';
import { loadContent } from './load-content.ts';

const STEPS: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 };

export function enableSearch(root: URL): void {
  const dialog = find<HTMLDialogElement>('dialog');
  const input = find<HTMLInputElement>('dialog input');
  const list = find('dialog [role=listbox]');
  const status = find('dialog [role=status]');
  let loading: Promise<Search | undefined> | undefined;
  let options: readonly HTMLAnchorElement[] = [];
  let selected = 0;

  function select(at: number): void {
    selected = at;
    for (const option of options) option.ariaSelected = String(option === options[at]);
    input.setAttribute('aria-activedescendant', options[at]?.id ?? '');
    options[at]?.scrollIntoView({ block: 'nearest' });
  }

  async function update(): Promise<void> {
    if (loading === undefined) status.textContent = 'Loading the search…';
    loading ??= loadContent(root).then(createSearch, () => undefined);
    const question = input.value;
    const search = await loading;
    if (search === undefined) {
      loading = undefined;
      status.textContent = 'The search did not load. Type to try again, or open the manual on another node.';
      return;
    }
    if (question !== input.value) return;
    options = search(question).map((result, at) => optionOf(result, at, root));
    list.replaceChildren(...options);
    list.hidden = options.length === 0;
    input.ariaExpanded = String(!list.hidden);
    status.textContent = statusOf(question, options.length);
    select(0);
  }

  function open(): void {
    dialog.showModal();
    input.select();
    void update();
  }

  find('.find').addEventListener('click', open);
  document.addEventListener('keydown', (event) => {
    if (dialog.open || event.key !== (event.ctrlKey || event.metaKey ? 'k' : '/')) return;
    event.preventDefault();
    open();
  });
  input.addEventListener('input', update);
  input.addEventListener('keydown', (event) => {
    const step = STEPS[event.key];
    if (event.isComposing || (step === undefined && event.key !== 'Enter')) return;
    event.preventDefault();
    if (step === undefined) void loading?.then(() => options[selected]?.click());
    else select((selected + step + options.length) % options.length);
  });
  dialog.addEventListener('click', ({ target }) => {
    if (target === dialog || (target instanceof Element && target.closest('a, button'))) dialog.close();
  });

  const asked = new URLSearchParams(location.search).get('q');
  if (asked === null) return;
  input.value = asked;
  open();
}

function optionOf({ href, title, heading, excerpt }: Result, at: number, root: URL): HTMLAnchorElement {
  const option = create(
    'a',
    create('small', title === heading ? '' : title),
    create('strong', heading),
    create('span', ...excerpt.map(({ text, marked }) => (marked ? create('mark', text) : text))),
  );
  return Object.assign(option, { href: new URL(href, root).href, id: `page.result-${at}`, role: 'option' });
}

function statusOf(question: string, count: number): string {
  if (question.trim() === '') return 'Ask a question, or paste an alert name or an error message.';
  if (count === 0) return 'Nothing found. Try other words.';
  return `${count} ${count === 1 ? 'result' : 'results'}. Choose with ↑ and ↓, and open with Enter.`;
}
