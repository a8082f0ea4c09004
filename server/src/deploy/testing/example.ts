/** The description that docs/deploy.md shows, and smaller ones to vary. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { scratchFolder } from '../../../../tools/scratch-folder.ts';
import { applyChanges } from '../apply.ts';
import { type Options, type Plan, planFiles } from '../plan.ts';
import { readDescription } from '../read-description.ts';

/** One line each, in this order. */
const LINES = {
  address: 'public_addr = "https://vault.test:8200"',
  balancers: 'load_balancers = ["10.0.0.10"]',
  first: 'site "a" { hosts = ["a1.test", "a2.test", "a3.test"] }',
  second: 'site "b" { hosts = ["10.1.0.1", "10.1.0.2", "fd00::3"] }',
  seal: 'seal "static" {}',
  backup: 'backup { to = "s3://backups/holdfast" }',
  more: '',
};

export type Lines = Partial<typeof LINES>;

export const ON_KUBERNETES =
  'site "b" { kubernetes { address = "b.test", image = "registry.test:5000/holdfast:1.10" } }';

export function describe(lines: Lines = {}): string {
  return Object.values({ ...LINES, ...lines }).join('\n');
}

/** The HCL blocks of a page of the manual. */
export function examplesIn(page: string): readonly string[] {
  return (
    readFileSync(new URL(`../../../../docs/${page}`, import.meta.url), 'utf8').match(
      /(?<=^```hcl\n)[^`]+/gm,
    ) ?? []
  );
}

export function workspace(t: TestContext) {
  const folder = scratchFolder(t, 'holdfast-deploy-');
  const path = (name: string) => join(folder, name);
  const write = (name: string, content: string | Uint8Array) => {
    mkdirSync(dirname(path(name)), { recursive: true, mode: 0o700 });
    writeFileSync(path(name), content);
  };
  const plan = async (given: Lines | string = {}, options: Partial<Options> = {}): Promise<Plan> => {
    write('deployment.hcl', typeof given === 'string' ? given : describe(given));
    const all = { now: Date.now(), overwrites: false, renewsAll: false, changesSeal: false, ...options };
    return planFiles(readDescription(path('deployment.hcl')), folder, all);
  };
  const generate: typeof plan = async (...given) => {
    const planned = await plan(...given);
    await applyChanges(folder, planned.changes);
    return planned;
  };
  const read = (name: string) => readFileSync(path(name), 'utf8');
  return {
    folder,
    path,
    read,
    write,
    plan,
    generate,
    remove: (name: string) => rmSync(path(name), { recursive: true }),
  };
}
