/** Splits the program into parts that load separately. A part imports only from earlier ones. */
import { relative } from 'node:path';
import { ROOT } from '../tools/layers.ts';

export type Module = {
  readonly code: string | null;
  readonly importedIds: readonly string[];
  readonly dynamicallyImportedIds: readonly string[];
};

export type Modules = ReadonlyMap<string, Module>;

/** A running server loads one part in a turn of its event loop. This much source text takes a few milliseconds. */
const STEP_BYTES = 120_000;

/** What the command `server` needs of the command line. */
const LAUNCH = /\/cli\/src\/(?:node-host|run|commands\/server)\.ts$/;
const COMMANDS = /\/cli\/src\/(?!index\.ts|commands\/operator\/import\/)/;
/** An export shares the converters' tables, and nothing else may load it for them. */
const LAST = /\/core\/src\/convert\/export\//;

/**
 * Maps each module except the entry point to the name of its part. Each target of an `import()` begins a part, unless an earlier
 * one contains it.
 */
export function partsOf(modules: Modules): ReadonlyMap<string, string> {
  const parts = new Map<string, string>();
  const matching = (pattern: RegExp) => [...modules.keys()].filter((id) => pattern.test(id)).sort();
  const add = (name: string, roots: readonly string[], bytesMax = Number.POSITIVE_INFINITY): void => {
    const left = inOrder(modules, roots).filter((id) => !parts.has(id));
    for (const [at, step] of stepsOf(modules, left, bytesMax).entries()) {
      for (const id of step) parts.set(id, at === 0 ? name : `${name}-${at + 1}`);
    }
  };
  // No command waits for the server's code, and no server for that of the commands.
  const shared = inOrder(modules, matching(COMMANDS)).filter((id) => !id.includes('/cli/src/'));
  add('release', matching(/\/cli\/src\/release\.ts$/));
  add('launch', [...matching(LAUNCH), ...shared]);
  add('commands', matching(COMMANDS));
  add('server', matching(/\/server\/src\/main\.ts$/));
  const later = new Set(
    [...modules.values()].flatMap(({ dynamicallyImportedIds }) => dynamicallyImportedIds),
  );
  // The smaller of two that share code goes first, or it would have to load the larger one.
  const size = (id: string) => inOrder(modules, [id]).filter((one) => !parts.has(one)).length;
  const sized = [...later].sort().map((id) => ({ id, size: size(id), rank: Number(LAST.test(id)) }));
  for (const { id } of sized.sort((a, b) => a.rank - b.rank || a.size - b.size))
    add(nameOf(id), [id], STEP_BYTES);
  return parts;
}

function nameOf(id: string): string {
  return relative(ROOT, id).replace(/\W+/g, '-');
}

/** `roots` with all that they import statically, each module behind its imports. */
function inOrder(modules: Modules, roots: readonly string[]): readonly string[] {
  const seen = new Set<string>();
  const order: string[] = [];
  const visit = (id: string): void => {
    const module = modules.get(id);
    if (module === undefined || seen.has(id)) return;
    seen.add(id);
    module.importedIds.forEach(visit);
    order.push(id);
  };
  roots.forEach(visit);
  return order;
}

/** Modules that import each other stay in one step, whatever its size. */
function stepsOf(modules: Modules, order: readonly string[], bytesMax: number): string[][] {
  const steps: string[][] = [];
  let bytes = 0;
  let lastImported = -1;
  for (const [at, id] of order.entries()) {
    const { code, importedIds } = modules.get(id) as Module;
    const length = code?.length ?? 0;
    if (at === 0 || (bytes + length > bytesMax && at > lastImported)) {
      steps.push([]);
      bytes = 0;
    }
    steps.at(-1)?.push(id);
    bytes += length;
    lastImported = Math.max(lastImported, ...importedIds.map((imported) => order.indexOf(imported)));
  }
  return steps;
}
