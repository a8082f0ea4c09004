/** The requests and responses of the API reference. tests/proof/api-examples records them from real servers. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Endpoint } from '@holdfast/api';
import { areaOf } from './areas.ts';
import { paragraphs } from './markdown.ts';

export type Example = {
  /** Markdown. */
  readonly caption: string;
  /** Below /v1/, with its query. */
  readonly path: string;
  /** The lines of a shell command. */
  readonly command: readonly string[];
  readonly status: number;
  /** Absent if the command prints nothing. */
  readonly response?: unknown;
};

export const RECORDINGS = join(import.meta.dirname, 'examples');

export function examplesIn(file: string): readonly Example[] {
  return JSON.parse(readFileSync(file, 'utf8'));
}

export function recordedExamples(): readonly Example[] {
  return globSync(join(RECORDINGS, '*.json')).sort().flatMap(examplesIn);
}

/** Of the endpoints that match at their default mount, the one with the most literal text. */
export function endpointAt(path: string, endpoints: readonly Endpoint[]): Endpoint {
  const literalLength = (endpoint: Endpoint) => endpoint.path.replace(/\{.*?\}/g, '').length;
  const [found] = endpoints
    .filter((endpoint) => {
      const { mount } = areaOf(endpoint);
      if (!path.startsWith(mount)) return false;
      const pattern = endpoint.path.replace(/\{.*?\}/g, (name) =>
        name.endsWith('...}') ? '[^?]*' : '[^/?]+',
      );
      return new RegExp(`^${mount}${pattern}(?:\\?|$)`).test(path);
    })
    .sort((a, b) => literalLength(b) - literalLength(a));
  if (found === undefined) throw new Error(`no endpoint serves the example of ${path}`);
  return found;
}

export function exampleText({ caption, command, status, response }: Example): string {
  return paragraphs([
    `**Example.** ${caption}`,
    ['```sh', ...command, '```'].join('\n'),
    response === undefined
      ? `The response has status ${status}${status === 204 ? ' and no body' : ''}.`
      : `Response, with status ${status}:\n\n\`\`\`json\n${JSON.stringify(response, null, 2)}\n\`\`\``,
  ]);
}
