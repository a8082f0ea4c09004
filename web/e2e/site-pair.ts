/** Two sites and a browser. */
import type { Browser } from 'playwright';
import {
  type Cleanup,
  follow,
  type Site,
  startSite,
  startUninitialized,
} from '../../tools/cluster/builder.ts';
import type { NodeOptions } from '../../tools/cluster/node.ts';
import { openChromium } from './chromium.ts';
import { logIn } from './pair.ts';
import { Visitor } from './visitor.ts';

const NAMES = ['frankfurt', 'dublin'] as const;

export class SitePair implements AsyncDisposable {
  readonly a: Site;
  readonly b: Site;
  readonly browser: Browser;
  readonly #ends: (() => Promise<void>)[];
  readonly #visitors: Visitor[] = [];

  private constructor(a: Site, b: Site, browser: Browser, ends: (() => Promise<void>)[]) {
    this.a = a;
    this.b = b;
    this.browser = browser;
    this.#ends = ends;
  }

  /** By default both are initialized and unsealed. */
  static async start(names: readonly [string, string] = NAMES, start = startReady): Promise<SitePair> {
    const ends: (() => Promise<void>)[] = [];
    const t = cleanupOf(ends);
    const [a, b, browser] = await Promise.all([start(t, names[0]), start(t, names[1]), openChromium()]);
    return new SitePair(a, b, browser, ends);
  }

  static uninitialized(): Promise<SitePair> {
    return SitePair.start(NAMES, startUninitialized);
  }

  /** Makes `b` the secondary of `a`, by calls. */
  async follow(): Promise<void> {
    await follow(this.a, this.b, this.b.node.name);
  }

  /** Another site beside the two, removed with them. */
  site(name: string, options: Partial<NodeOptions> = {}): Promise<Site> {
    return startReady(cleanupOf(this.#ends), name, options);
  }

  async visit(target: Site, path = '/'): Promise<Visitor> {
    const visitor = await Visitor.open(this.browser, target.node.address, path);
    this.#visitors.push(visitor);
    return visitor;
  }

  async visitAsRoot(target: Site, path = '/'): Promise<Visitor> {
    const visitor = await this.visit(target, path);
    await logIn(visitor, target.rootToken);
    return visitor;
  }

  /** What all browsers of this pair complained about. */
  get complaints(): readonly string[] {
    return this.#visitors.flatMap((visitor) => visitor.complaints);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.browser.close();
    for (const end of this.#ends.reverse()) await end();
  }
}

function cleanupOf(ends: (() => Promise<void>)[]): Cleanup {
  return { after: (end) => void ends.push(end) };
}

/** Five key shares, of which three are needed. */
function startReady(t: Cleanup, name: string, options: Partial<NodeOptions> = {}): Promise<Site> {
  return startSite(t, name, { shares: 5, threshold: 3, ...options });
}
