/** `npm run build`: the Web UI and the manual into web/dist, from where the server serves them under /ui/, and the program into dist. */
import { join } from 'node:path';
import { packUiFiles } from '@holdfast/server/http/ui-files';
import { origin } from '../packaging/origin.ts';
import { buildProgram } from '../packaging/program.ts';
import { ROOT } from './layers.ts';
import { run } from './run.ts';

await run('web interface', 'vite', ['build', '--config', 'web/vite.config.ts', '--logLevel', 'warn']);
packUiFiles(join(ROOT, 'web', 'dist'));
await Promise.all([run('manual and program', 'node', ['tools/manual.ts']), buildProgram(origin())]);
