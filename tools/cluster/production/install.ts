/** Unpacked release archives that any user can run. Each lasts until this process ends. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../layers.ts';
import { must, needNodeOf } from '../../need.ts';

const programs = new Map<string, string>();

/** Returns the path of `bin/holdfast` in the installation of `checkout`. */
export function install(checkout: string = ROOT): string {
  const known = programs.get(checkout);
  if (known !== undefined) return known;
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-installed-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  // Test files take turns, because the first may have to build the checkout.
  must('flock', [
    checkout,
    needNodeOf(checkout),
    join(import.meta.dirname, 'install-main.ts'),
    checkout,
    folder,
  ]);
  const program = join(folder, 'bin', 'holdfast');
  programs.set(checkout, program);
  return program;
}
