/** The parts of docs/runbook.md that tests compare with the product. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { anchorOf } from './documents.ts';
import { ROOT } from './layers.ts';

export type Situation = {
  readonly name: string;
  readonly link: string;
  /** Without the program's name, and up to the first placeholder. */
  readonly command: string | undefined;
};

const [OPENING = '', ...REST] = readFileSync(join(ROOT, 'docs/runbook.md'), 'utf8').split(/^## /m);

/** By anchor, in the order of the page. */
export const SECTIONS: ReadonlyMap<string, string> = new Map(
  REST.map((text) => [anchorOf(text.slice(0, text.indexOf('\n'))), text]),
);

/** The rows of the opening table. */
export const INCIDENTS: readonly Situation[] = situationsIn(OPENING);

export const RARE_PROCEDURES: readonly Situation[] = situationsIn(SECTIONS.get('other-incidents') ?? '');

function situationsIn(text: string): readonly Situation[] {
  return [...text.matchAll(/^[|-] \[(.+?)\]\((.+?)\)(.*)/gm)].map(([, name = '', link = '', rest = '']) => ({
    name,
    link,
    command: /`holdfast ([^`…]+)/.exec(rest)?.[1],
  }));
}
