/**
 * How the browser's part is built. The page is served under /ui/ with `script-src 'self'; style-src 'self'` against
 * injected scripts, so nothing may end up inline: neither small assets nor the helper that preloads modules.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { extname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { defineConfig, type Plugin } from 'vite';

/** Where `npm run web` finds the server whose API the development page uses. */
const SERVER = process.env['VAULT_ADDR'] ?? 'http://127.0.0.1:8200';

/** Text, which compresses. */
const COMPRESSED = new Set(['.css', '.html', '.js', '.svg']);

/** Compresses once, here, what the server would otherwise have to for every visitor: `x.js.br`, `x.js.gz`. */
function compressed(): Plugin {
  let folder = '';
  return {
    name: 'compressed',
    apply: 'build',
    configResolved: (config) => {
      folder = resolve(config.root, config.build.outDir);
    },
    closeBundle() {
      for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
        if (!entry.isFile() || !COMPRESSED.has(extname(entry.name))) continue;
        const path = join(entry.parentPath, entry.name);
        const bytes = readFileSync(path);
        const size = { [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length };
        writeFileSync(`${path}.br`, brotliCompressSync(bytes, { params: size }));
        writeFileSync(`${path}.gz`, gzipSync(bytes, { level: 9 }));
      }
    },
  };
}

export default defineConfig({
  root: fileURLToPath(new URL('.', import.meta.url)),
  base: '/ui/',
  plugins: [compressed()],
  oxc: { jsx: { runtime: 'automatic' } },
  build: {
    outDir: 'dist',
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    manifest: 'manifest.json',
    rolldownOptions: {
      // An endpoint that no page calls is left out, with its help text.
      treeshake: { manualPureFunctions: ['declare', 'declareIn', 'declareSys'] },
      // All that every page needs compresses better as one file than as dozens.
      output: {
        // The first page lists every chunk, and hexadecimal hashes compress better.
        hashCharacters: 'hex',
        // Pages keep their names. Those of the many shared chunks would only lengthen that list.
        chunkFileNames: ({ isDynamicEntry }) => `assets/${isDynamicEntry ? '[name]' : 'part'}-[hash].js`,
        codeSplitting: {
          groups: [{ name: 'frame', tags: ['$initial'], test: (id) => !/main\.tsx$|\.html$/.test(id) }],
        },
      },
      onwarn(warning, show) {
        // 'use client' means something to React servers only; there is none here.
        if (warning.code !== 'MODULE_LEVEL_DIRECTIVE') show(warning);
      },
    },
  },
  server: { proxy: { '/v1': { target: SERVER, secure: false } } },
});
