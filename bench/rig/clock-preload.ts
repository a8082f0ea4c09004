/** Preloaded into each thread of a server: sets its wall clock ahead by the ms in the file `BENCH_CLOCK_FILE`, once that exists. */
import { existsSync, readFileSync } from 'node:fs';

const POLL_MS = 250;

const file = process.env['BENCH_CLOCK_FILE'] ?? '';
const { now } = Date;
let aheadMs = 0;

function poll(): void {
  if (existsSync(file)) aheadMs = Number(readFileSync(file, 'utf8'));
  else setTimeout(poll, POLL_MS).unref();
}

Date.now = () => now() + aheadMs;
poll();
