/** `npm run build -- manual`: the manual into web/dist/manual, from where the server serves it under /ui/manual/. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { packUiFiles } from '@holdfast/server/http/ui-files';
import { buildSite } from '../web/manual/site.ts';
import { ROOT } from './layers.ts';

const folder = join(ROOT, 'web', 'dist', 'manual');
rmSync(folder, { recursive: true, force: true });
await buildSite(folder);
packUiFiles(folder);
