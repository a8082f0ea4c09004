/** The program of each thread as one file, which shares nothing with the parts of the main thread. */
import { THREAD_NAMES } from '@holdfast/server/threads/programs';
import { build, type OutputChunk } from 'rolldown';
import { ROOT } from '../tools/layers.ts';

export function bundleThreads(packages: readonly RegExp[]): Promise<readonly OutputChunk[]> {
  return Promise.all(
    THREAD_NAMES.map(async (name) => {
      const { output } = await build({
        cwd: ROOT,
        platform: 'node',
        input: `server/src/threads/${name}-main.ts`,
        external: [/^node:/, ...packages],
        write: false,
        output: {
          format: 'cjs',
          entryFileNames: `${name}.thread`,
          comments: { legal: true, annotation: false, jsdoc: false },
          dynamicImportInCjs: false,
          codeSplitting: false,
        },
      });
      return output[0];
    }),
  );
}
