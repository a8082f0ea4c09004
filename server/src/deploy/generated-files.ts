/**
 * Lists the files that each host should have, for the doctor. They follow from a deployment's description file, and from the
 * directory that `deploy generate` has written for it. Nothing is written.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Generated } from '@holdfast/api/doctor/files';
import { authorityOf } from '@holdfast/api/doctor/report';
import { ConfigError } from '../config/findings.ts';
import { apiAddr, type Description } from './description.ts';
import { checksum, Draft } from './draft.ts';
import { LAYOUT } from './layout.ts';
import { planFiles } from './plan.ts';

/**
 * Returns the checksum of each host's files, and the files that `deploy generate` would change now. Throws ConfigError if the
 * directory has no deployment, or a file of a host cannot be read.
 */
export async function generatedFiles(
  description: Description,
  folder: string,
  now: number,
): Promise<Generated> {
  const draft = new Draft(folder);
  if (draft.isNew)
    throw draft.refusal(LAYOUT.lock, 'does not exist: pass the directory of the generated files with -out');
  const filesOf = (host: string) => {
    const path = LAYOUT.node(host);
    const entries = draft.has(path) ? readdirSync(join(folder, path), { withFileTypes: true }) : [];
    // Leave out hidden files, because copying `*` to a host skips them.
    const files = entries.filter((entry) => !entry.isDirectory() && !entry.name.startsWith('.'));
    return files.map(({ name }) => ({
      name,
      state: `sha256:${checksum(draft.read(`${path}/${name}`) ?? '')}` as const,
    }));
  };
  return {
    plan: await planOf(description, draft, now),
    hosts: description.sites
      .filter(({ kubernetes }) => !kubernetes)
      .flatMap((site) =>
        site.hosts.map((host) => ({
          node: authorityOf(new URL(apiAddr(site, host)).origin),
          site: site.name,
          files: filesOf(host),
        })),
      ),
    podSites: description.sites.filter(({ kubernetes }) => kubernetes).map(({ name }) => name),
  };
}

async function planOf(description: Description, draft: Draft, now: number): Promise<Generated['plan']> {
  if (!draft.has(LAYOUT.caKey) && !draft.has(LAYOUT.nodeSecrets(''))) return { kind: 'no-secrets' };
  try {
    const options = { now, overwrites: false, renewsAll: false, changesSeal: false };
    const { changes } = await planFiles(description, draft.folder, options);
    return { kind: 'planned', paths: changes.map(({ path }) => path) };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { kind: 'refused', problem: error.problems[0] ?? '' };
  }
}
