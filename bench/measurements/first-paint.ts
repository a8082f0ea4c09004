/** How soon the Web UI shows something in Chromium, by the browser's own clock. Each load has a new context and no cache. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../tools/cluster/node.ts';
import { ROOT } from '../../tools/layers.ts';
import { must } from '../../tools/need.ts';
import { DevServer } from '../../web/e2e/dev-server.ts';
import { measurement } from '../measurement.ts';
import { atMost } from '../results/figure.ts';
import { alternate } from '../rig/turns.ts';

const TIMINGS = `({
  paint: performance.getEntriesByName('first-paint')[0].startTime,
  content: performance.getEntriesByName('first-contentful-paint')[0].startTime,
  kb: performance.getEntriesByType('resource').filter((entry) => entry.name.endsWith('.js')).reduce((sum, entry) => sum + entry.encodedBodySize, 0) / 1000,
})`;

export const firstPaint = measurement({
  about: 'first paint of the Web UI in Chromium',
  sizes: { rounds: 15 },
  async measure(run, { rounds }) {
    if (!existsSync(join(ROOT, 'web/dist'))) throw new Error('needs the Web UI: npm run build');
    // A browser has more than one core.
    must('taskset', ['-a', '-p', '-c', run.cores.two, String(process.pid)]);
    // Not a static import: other measurements start without the browser's driver.
    const { openChromium } = await import('../../web/e2e/chromium.ts');
    const server = run.cleanup.use(await DevServer.start());
    const browser = run.cleanup.use(await openChromium());
    const turn = async () => {
      await using context = await browser.newContext();
      const page = await context.newPage();
      await page.goto(`${server.address}/ui/`);
      await page.getByRole('heading', { level: 1, name: 'Log in' }).waitFor();
      const usable = await page.evaluate<number>('performance.now()');
      await until('the page is painted', () =>
        page.evaluate<boolean>("performance.getEntriesByType('paint').length > 1"),
      );
      return { usable, ...(await page.evaluate<Record<'paint' | 'content' | 'kb', number>>(TIMINGS)) };
    };
    // The first load warms the server and the browser's processes.
    await turn();
    const tell = await alternate(run, rounds, turn);
    tell('paint', 'first paint', 'ms', atMost(300));
    tell('content', 'first contentful paint', 'ms');
    tell('usable', 'heading of the login', 'ms');
    tell('kb', 'JavaScript as transferred', 'kB', atMost(150));
  },
});
