/** All of docs/reference is generated: a file that the sources do not produce is removed. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Endpoint } from '@holdfast/api';
import type { Command } from '@holdfast/cli/command';
import { commandNames, load } from '@holdfast/cli/commands/registry';
import type { Page } from '../documents.ts';
import { declared } from '../endpoints.ts';
import { ROOT } from '../layers.ts';
import { apiPages } from './api.ts';
import { cliPages } from './cli.ts';
import { type Example, recordedExamples } from './examples.ts';
import { FOLDER } from './markdown.ts';

export type Sources = {
  readonly endpoints: readonly Endpoint[];
  readonly commands: readonly Command[];
  readonly examples: readonly Example[];
};

export async function loadSources(): Promise<Sources> {
  return {
    endpoints: [...new Set((await declared()).map(({ endpoint }) => endpoint))],
    commands: await Promise.all(commandNames().map(load)),
    examples: recordedExamples(),
  };
}

export function referencePages({ endpoints, commands, examples }: Sources): readonly Page[] {
  return [...apiPages(endpoints, examples), ...cliPages(commands)];
}

export function writePages(pages: readonly Page[]): void {
  rmSync(join(ROOT, FOLDER), { recursive: true, force: true });
  for (const { path, text } of pages) {
    mkdirSync(dirname(join(ROOT, path)), { recursive: true });
    writeFileSync(join(ROOT, path), text);
  }
}
