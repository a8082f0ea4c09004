/** The source files whose code is in the Web UI. The build keeps no such list, so this bundles it again in memory. */
import { join } from 'node:path';
import { build, loadConfigFromFile } from 'vite';
import { ROOT } from '../tools/layers.ts';

export async function webModules(): Promise<readonly string[]> {
  const file = join(ROOT, 'web', 'vite.config.ts');
  const { config } = (await loadConfigFromFile({ command: 'build', mode: 'production' }, file)) ?? {};
  const built = await build({
    ...config,
    configFile: false,
    logLevel: 'warn',
    // Its one plugin compresses the files that were written.
    plugins: [],
    build: { ...config?.build, write: false },
  });
  if (!('output' in built)) throw new Error(`${file} no longer describes one bundle`);
  return built.output.flatMap((part) => (part.type === 'chunk' ? part.moduleIds : []));
}
