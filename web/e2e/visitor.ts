/** A person with a browser window of their own: nothing is shared between two of them. */

import type { Browser, BrowserContext, Locator, Page } from 'playwright';
import { WAIT_MS_MAX } from './expect.ts';
import { countPending } from './pending.ts';

export type Look = {
  readonly scheme?: 'light' | 'dark';
  readonly width?: number;
  readonly height?: number;
  /** How late the body of a response may arrive. */
  readonly delayMs?: number;
  /** What the browser shows in the handshake of TLS, as PEM. */
  readonly certificate?: { readonly cert: string; readonly key: string };
};

/** Characters of a page in the message of a failed test. */
const SHOWN_MAX = 1_500;

export class Visitor {
  readonly page: Page;
  readonly address: string;
  /** What the browser complained about: broken scripts, violations of the content security policy. */
  readonly complaints: string[] = [];
  readonly #context: BrowserContext;

  private constructor(context: BrowserContext, page: Page, address: string) {
    this.#context = context;
    this.page = page;
    this.address = address;
    page.on('pageerror', (error) => this.complaints.push(String(error)));
    page.on('console', (message) => {
      // The browser logs each answer of 400 and above, and each lost connection, as an error; those are expected.
      // A peer that is starting answers the lookout without the header for other origins.
      if (/dr\/serving\/.*CORS/.test(message.text())) return;
      if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) {
        this.complaints.push(message.text());
      }
    });
    context.on('request', (request) => {
      const url = new URL(request.url());
      const asksPeer = url.pathname.startsWith('/v1/sys/replication/dr/serving/');
      if (url.origin !== address && !asksPeer && url.protocol !== 'blob:') {
        this.complaints.push(`asked another host: ${request.url()}`);
      }
    });
  }

  /** Opens a window at `path` (below /ui) of the server at `address`. */
  static async open(browser: Browser, address: string, path = '/', look: Look = {}): Promise<Visitor> {
    const context = await browser.newContext({
      ignoreHTTPSErrors: true,
      colorScheme: look.scheme ?? 'light',
      viewport: { width: look.width ?? 1280, height: look.height ?? 900 },
      permissions: ['clipboard-read', 'clipboard-write'],
      locale: 'en-US',
      ...(look.certificate && {
        clientCertificates: [
          {
            origin: address,
            cert: Buffer.from(look.certificate.cert),
            key: Buffer.from(look.certificate.key),
          },
        ],
      }),
    });
    await countPending(context, look.delayMs ?? Number(process.env['RESPONSE_DELAY_MS'] ?? 0));
    const page = await context.newPage();
    page.setDefaultTimeout(WAIT_MS_MAX);
    const visitor = new Visitor(context, page, address);
    await visitor.go(path);
    return visitor;
  }

  async go(path: string): Promise<void> {
    await this.page.goto(`${this.address}/ui${path}`);
  }

  /**
   * Goes there as by a link, which costs a fraction of loading the interface anew, and begins the page that shows from the
   * start. The interface is loaded all the same where the step would be asked about.
   */
  async walk(path: string): Promise<void> {
    const walked = await this.page.evaluate(`(async () => {
      if (!dispatchEvent(new Event('beforeunload', { cancelable: true }))) return false;
      document.activeElement.blur();
      const to = new URL(${JSON.stringify(`/ui${path}`)}, location.href);
      for (const place of to.pathname === location.pathname ? ['/ui/elsewhere', to] : [to]) {
        const state = { at: history.state.at + 1 };
        history.pushState(state, '', place);
        dispatchEvent(new PopStateEvent('popstate', { state }));
        await new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)));
      }
      return true;
    })()`);
    if (walked !== true) await this.go(path);
  }

  async close(): Promise<void> {
    // Pages ask every moment: an answer that a test is about to change has nowhere to go any more.
    await this.page.unrouteAll({ behavior: 'ignoreErrors' });
    await this.#context.close();
  }

  /** Where the browser stands, below /ui. */
  get path(): string {
    return new URL(this.page.url()).pathname.replace(/^\/ui/, '');
  }

  /** Resolves when the page with this heading shows. */
  async heading(name: string | RegExp): Promise<void> {
    await this.#orTell(this.page.getByRole('heading', { level: 1, name }).waitFor());
  }

  async see(text: string | RegExp): Promise<void> {
    await this.#orTell(this.page.getByText(text).first().waitFor());
  }

  /** A wait in vain says what there was instead. */
  async #orTell(step: Promise<void>): Promise<void> {
    try {
      await step;
    } catch (error) {
      const shown = await this.page
        .locator('body')
        .innerText({ timeout: 5_000 })
        .catch(() => 'nothing that can be read');
      throw new Error(`at ${this.page.url()}, which shows:\n${shown.slice(0, SHOWN_MAX)}`, {
        cause: error,
      });
    }
  }

  /** What the page says was refused or is wrong; not what it says of the server as a whole. */
  get alert(): Locator {
    return this.page.locator('[role=alert]:not(.banners *)');
  }

  /** Resolves when the page shows what the server answered to a question that was asked after now. */
  async caughtUp(): Promise<void> {
    // The first answer may be to an older question; the second one is asked when the first is on the page.
    for (const _ of ['older', 'newer', 'shown']) await this.page.waitForResponse(/sys\/replication\/status/);
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name, exact: typeof name === 'string' });
  }

  async press(name: string | RegExp): Promise<void> {
    await this.#orTell(this.button(name).click());
  }

  async follow(name: string | RegExp): Promise<void> {
    const link = this.page.getByRole('link', { name, exact: typeof name === 'string' });
    await this.#orTell(link.first().click());
  }

  async fill(label: string | RegExp, value: string): Promise<void> {
    await this.#orTell(this.page.getByLabel(label, { exact: typeof label === 'string' }).fill(value));
  }

  /** The dialog that is open. */
  get dialog(): Locator {
    return this.page.getByRole('dialog');
  }

  /** Types and ticks what a dialog asks for, and presses its button. */
  async confirm(button: string, typed?: string, agreed?: string | RegExp): Promise<void> {
    if (agreed !== undefined) await this.dialog.getByLabel(agreed).check();
    if (typed !== undefined) await this.dialog.getByLabel(/^Type "/).fill(typed);
    await this.dialog.getByRole('button', { name: button, exact: true }).click();
  }

  /** What the button that copies put on the clipboard. */
  async copy(button: string): Promise<string> {
    await this.press(button);
    return String(await this.page.evaluate('navigator.clipboard.readText()'));
  }
}
