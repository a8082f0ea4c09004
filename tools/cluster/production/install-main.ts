/** `install-main.ts CHECKOUT FOLDER`: writes the content of that checkout's release archive, with the checkout's own packaging code. */
import { cpSync, existsSync, mkdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { ROOT } from '../../layers.ts';
import { needBundledEtcd } from '../../need.ts';

const [checkout = '', folder = ''] = process.argv.slice(2);
const load = (name: string) => import(join(checkout, 'packaging', name));
const { isCurrent } = createRequire(import.meta.url)('../../../bin/holdfast.cjs');

// An installation has no sources to fall back on, so an outdated build would test outdated code.
const isBuilt =
  checkout === ROOT ? ['server', 'status'].every(isCurrent) : existsSync(join(checkout, 'dist', 'program'));
if (!isBuilt) await (await load('program.ts')).buildProgram((await load('origin.ts')).origin());
// Tests do not build the Web UI of an earlier release.
mkdirSync(join(checkout, 'web', 'dist'), { recursive: true });

const { layTree, readableByAll }: typeof import('../../../packaging/tree.ts') = await load('tree.ts');
layTree(folder);
cpSync(needBundledEtcd(), join(folder, 'libexec', 'etcd'));
readableByAll(folder);
