/** The parts of the runbook that tests compare with the product. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { manualPath } from '@holdfast/api/manual';
import { anchorOf } from './documents.ts';
import { ROOT } from './layers.ts';

export type Situation = {
  readonly name: string;
  readonly link: string;
  /** Without the program's name, and up to the first placeholder. */
  readonly command: string | undefined;
};

const partsOf = (page: string) => readFileSync(join(ROOT, `docs/${page}.md`), 'utf8').split(/^## /m);

/** By the address at which a server has them. */
export const SECTIONS: ReadonlyMap<string, string> = new Map(
  ['runbook', 'incidents'].flatMap((page) =>
    partsOf(page)
      .slice(1)
      .map((text) => [manualPath(page, anchorOf(text.slice(0, text.indexOf('\n')))), text] as const),
  ),
);

/** The rows of the opening table. */
export const INCIDENTS: readonly Situation[] = situationsIn(partsOf('runbook')[0] ?? '');

export const RARE_PROCEDURES: readonly Situation[] = situationsIn(
  SECTIONS.get(manualPath('incidents', 'rare-procedures')) ?? '',
);

function situationsIn(text: string): readonly Situation[] {
  return [...text.matchAll(/^[|-] \[(.+?)\]\((.+?)\)(.*)/gm)].map(([, name = '', link = '', rest = '']) => ({
    name,
    link,
    command: /`holdfast ([^`…]+)/.exec(rest)?.[1],
  }));
}
