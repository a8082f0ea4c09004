/** The folder in which the CLI caches what it has learned about clusters. It holds no secrets, and every command works without it. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Host } from './host.ts';

export function cachePath({ env, homeDirectory }: Host, name: string): string {
  return join(env['XDG_CACHE_HOME'] || join(homeDirectory, '.cache'), 'holdfast', encodeURIComponent(name));
}

/** Writes a cache file, ignoring failures. Never creates a home folder. */
export function writeCache({ env, homeDirectory }: Host, file: string, text: string): void {
  if (!env['XDG_CACHE_HOME'] && !existsSync(homeDirectory)) return;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(file, text);
  } catch {
    // A read-only home folder is common in containers, and must not fail the command.
  }
}
