/** Debian's Chromium under Playwright, which brings no browser of its own. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright';

/** Long enough for a first start on a machine that is busy with something else. */
const START_MS_MAX = 180_000;

/** The shell comes first: it builds no window around each page, and needs a third less of the processor. */
const PROGRAMS = [
  '/usr/bin/chromium-headless-shell',
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
];

function installed(): string | undefined {
  return PROGRAMS.find((path) => existsSync(path));
}

/**
 * Where Chromium is; installs it with apt when there is none. Throws Error when that is not possible. Not for two
 * processes at once: apt knows one at a time, and a browser that is being unpacked is there and does not start.
 */
export function installChromium(): string {
  const found = installed();
  if (found !== undefined) return found;
  const sudo = process.getuid?.() === 0 ? [] : ['sudo', '--preserve-env=DEBIAN_FRONTEND'];
  for (const args of [
    ['apt-get', 'update', '-qq'],
    [
      'apt-get',
      'install',
      '-y',
      '-qq',
      '--no-install-recommends',
      'chromium-headless-shell',
      'fonts-dejavu-core',
    ],
  ]) {
    const [command = '', ...rest] = [...sudo, ...args];
    const done = spawnSync(command, rest, {
      stdio: ['ignore', 'ignore', 'inherit'],
      env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    });
    if (done.status !== 0) {
      throw new Error(
        `The tests of the Web UI need Chromium, and "${[command, ...rest].join(' ')}" did not install it (${done.error?.message ?? `status ${done.status}`}). Install it by hand, or as root or with sudo: ${PROGRAMS[0]} is looked for first.`,
      );
    }
  }
  const now = installed();
  if (now === undefined) throw new Error('no Chromium after installing one');
  return now;
}

export function openChromium(): Promise<Browser> {
  return chromium.launch({
    executablePath: installChromium(),
    timeout: START_MS_MAX,
    // Its own sandbox needs rights that a container's root has not.
    args: ['--no-sandbox', '--disable-dev-shm-usage', '--disable-gpu'],
  });
}
