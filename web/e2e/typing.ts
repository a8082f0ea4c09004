/**
 * Types many texts into every field of the page that is open, sends every form, and has the server refuse each in the
 * same words. Everything happens inside of the page, so that thousands of texts take seconds.
 */
import type { Visitor } from './visitor.ts';

export type Typing = {
  /** Names of the fields that were typed into. */
  readonly fields: readonly string[];
  /** How often something was sent, and the refusal was on the page. */
  readonly refusals: number;
  /** Whether the browser would ask before it leaves: at first, once everything is typed, and once it is as it was. */
  readonly asks: { readonly first: boolean; readonly typed: boolean; readonly restored: boolean };
  /** What went wrong, in a line each. */
  readonly faults: readonly string[];
};

/**
 * @param valid by the name of a field: what to send in place of a text that the form itself refuses.
 * @param buttons that send something although they end no form.
 * @param sendsNothing forms that lead to another page, which costs a while: pressed after every tenth text.
 */
export async function typeEverywhere(
  visitor: Visitor,
  texts: readonly string[],
  valid: Readonly<Record<string, string>> = {},
  buttons: readonly string[] = [],
  sendsNothing = false,
): Promise<Typing> {
  const asked = JSON.stringify({ texts, valid, buttons, sendsNothing });
  return (await visitor.page.evaluate(`(${IN_PAGE})(${asked})`)) as Typing;
}

/** Runs in the page. Plain JavaScript, as it is not compiled. */
const IN_PAGE = `async ({ texts, valid, buttons, sendsNothing }) => {
  const realFetch = globalThis.fetch;
  const faults = new Set();
  const names = new Set();
  let words = [];
  let sent = 0;
  let refusals = 0;
  // What reads goes to the server, what changes something is refused.
  globalThis.fetch = (url, options = {}) => {
    const method = options.method ?? 'GET';
    if (['GET', 'HEAD', 'LIST'].includes(method) || String(url).endsWith('/capabilities-self')) {
      return realFetch(url, options);
    }
    sent += 1;
    const body = JSON.stringify({ errors: words });
    return Promise.resolve(new Response(body, { status: 400, headers: { 'content-type': 'application/json' } }));
  };
  // A task of its own, as a timer would be, but without the 4 ms that nested timers cost.
  const turn = () => new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => { port1.close(); resolve(); };
    port2.postMessage(0);
  });
  // A machine that stands still in between gives the page no turn: it is given up after both, time and turns.
  const until = async (condition, ms = 90_000) => {
    const end = performance.now() + ms;
    for (let turns = 0; !condition(); turns += 1) {
      if (turns > 100 && performance.now() > end) return false;
      await turn();
    }
    return true;
  };
  const root = () => document.querySelector('[role=dialog]:not([popover])') ?? document.querySelector('main');
  const fieldsIn = (place) => [...place.querySelectorAll('input, textarea')].filter((field) =>
    field.tagName === 'TEXTAREA' || ['text', 'password', 'search', 'number'].includes(field.type));
  const nameOf = (field) => (field.labels?.[0]?.textContent ?? field.getAttribute('aria-label') ?? '').replace(/ \\(optional\\)$/, '').trim();
  const put = (field, value) => {
    const kind = field.tagName === 'TEXTAREA' ? HTMLTextAreaElement : HTMLInputElement;
    Object.getOwnPropertyDescriptor(kind.prototype, 'value').set.call(field, value);
    field.dispatchEvent(new Event('input', { bubbles: true }));
  };
  const intact = (text) => {
    const found = [];
    if (document.querySelector('iframe, img, object, embed, base, script:not([src^="/ui/"])')) found.push('an element');
    for (const element of document.querySelectorAll('*')) {
      if (element.getAttributeNames().some((name) => name.startsWith('on'))) found.push('a handler');
    }
    for (const link of document.querySelectorAll('a[href]')) if (!/^https?:/.test(link.href)) found.push('a link');
    if (globalThis.hostile === true) found.push('a script ran');
    for (const what of found) faults.add(JSON.stringify(text) + ' became ' + what);
  };
  /** The browser asks for it in the same way. */
  const asked = () => !globalThis.dispatchEvent(new Event('beforeunload', { cancelable: true }));
  const asks = { first: asked(), typed: false, restored: false };
  const place = location.href;
  const here = async () => {
    if (location.href === place) return;
    history.back();
    await until(() => location.href === place && fieldsIn(root()).length > 0);
    for (const details of root().querySelectorAll('details')) details.open = true;
  };
  const press = async (button, text) => {
    if (button === null || button === undefined || button.getAttribute('aria-disabled') === 'true') return;
    const before = sent;
    const hadDialog = document.querySelector('[role=dialog]:not([popover])') !== null;
    button.click();
    // Either it is sent, or the form says what is wrong, or it leads somewhere.
    for (let i = 0; i < 5; i += 1) await turn();
    await until(() => document.querySelector('[aria-busy=true]') === null);
    if (sent > before) {
      const shown = () => [...document.querySelectorAll('[role=alert], .field-error')].map((alert) => alert.textContent).join(' ');
      if (await until(() => words.every((word) => shown().includes(word)))) refusals += words.length;
      else faults.add(JSON.stringify(words) + ' are not shown as the refusal of ' + button.textContent);
    }
    intact(text);
    if (!hadDialog && document.querySelector('[role=dialog]:not([popover])') !== null) {
      await fill(text);
      await sendAll(text, true);
      const cancel = [...document.querySelectorAll('[role=dialog] button')].find((entry) => entry.textContent === 'Cancel');
      cancel?.click();
      await until(() => document.querySelector('[role=dialog]:not([popover])') === null);
    }
    await here();
  };
  const originals = new Map(fieldsIn(root()).map((field) => [nameOf(field), field.value]));
  const fill = async (text) => {
    for (const field of fieldsIn(root())) {
      if (field.readOnly) continue;
      names.add(nameOf(field));
      put(field, text);
    }
    await turn();
    intact(text);
  };
  /** What a form does not take is put right, so that the rest is sent. */
  const correct = async () => {
    for (const field of fieldsIn(root())) {
      const name = nameOf(field);
      const typed = /^Type "([^]*)" to confirm$/.exec(name)?.[1];
      if (typed !== undefined) put(field, typed);
      else if (Object.hasOwn(valid, name)) put(field, valid[name]);
      else if (field.getAttribute('aria-invalid') === 'true') put(field, originals.get(name) ?? '');
    }
    // What a dialog wants to be agreed to.
    for (const box of document.querySelectorAll('[role=dialog] input[type=checkbox]:not(:checked)')) box.click();
    await turn();
  };
  const sendAll = async (text, thorough) => {
    const count = root().querySelectorAll('form').length;
    for (let at = 0; at < count; at += 1) {
      const submit = () => root().querySelectorAll('form')[at]?.querySelector('button[type=submit]');
      const before = sent;
      await press(submit(), text);
      if (sent === before && thorough) {
        await correct();
        await press(submit(), text);
        await correct();
        if (sent === before) await press(submit(), text);
      }
    }
    if (thorough && buttons.length > 0) await correct();
    for (const name of thorough ? buttons : []) {
      await press([...root().querySelectorAll('button')].find((entry) => entry.textContent === name), text);
    }
  };
  for (const details of root().querySelectorAll('details')) details.open = true;
  // Every check reads the document, so the browser need not lay it out and paint it after each text.
  document.documentElement.style.display = 'none';
  try {
    for (const [at, text] of texts.entries()) {
      // What a form does not take as it is is put right after every tenth text, and refused with the last ten.
      const thorough = at % 10 === 9 || at === texts.length - 1;
      words = thorough ? texts.slice(at - at % 10, at + 1) : [text];
      await fill(text);
      if (thorough || !sendsNothing) await sendAll(text, thorough);
      if (faults.size > 5) break;
    }
    await fill(texts[0]);
    asks.typed = await until(asked, 500);
    for (const field of fieldsIn(root())) put(field, originals.get(nameOf(field)) ?? '');
    await turn();
    asks.restored = !(await until(() => !asked(), 500));
  } finally {
    document.documentElement.style.display = '';
    globalThis.fetch = realFetch;
  }
  return { fields: [...names], refusals, asks, faults: [...faults] };
}`;
