/** The pages of the API and CLI reference, and the sources from which they are generated. */
import type { Endpoint } from '@holdfast/api';
import type { Command } from '@holdfast/cli/command';
import { commandNames, load } from '@holdfast/cli/commands/registry';
import type { Page } from '../documents.ts';
import { declared } from '../endpoints.ts';
import { apiPages } from './api.ts';
import { cliPages } from './cli.ts';
import { type Example, recordedExamples } from './examples.ts';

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
