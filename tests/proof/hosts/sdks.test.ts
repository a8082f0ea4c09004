/** The programs of docs/sdks.md, verbatim, with the published client libraries. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, request as forward, type Server } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { startSite } from '../../../tools/cluster/builder.ts';
import { writeTlsFiles } from '../../../tools/cluster/certificates.ts';
import type { ClusterNode } from '../../../tools/cluster/node.ts';
import { freePort } from '../../../tools/cluster/ports.ts';
import { ROOT } from '../../../tools/layers.ts';
import { buildGoProgram, needHvac } from '../../../tools/need.ts';

const PAGE = readFileSync(join(ROOT, 'docs/sdks.md'), 'utf8');
const run = promisify(execFile);

/** Each saves its program in `folder`, and returns the command that runs it. */
const LANGUAGES: Readonly<Record<string, (folder: string) => readonly string[]>> = {
  Python: (folder) => [`PYTHONPATH=${needHvac()}`, 'python3', save('python', join(folder, 'app.py'))],
  Go(folder) {
    buildGoProgram(save('go', join(folder, 'main.go')), join(folder, 'app'));
    return [join(folder, 'app')];
  },
  'Node.js'(folder) {
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
    return [process.execPath, save('js', join(folder, 'app.mjs'))];
  },
};

test('the programs of the manual read a secret', async (t) => {
  const { node, rootToken } = await startSite(t, 'sdks');
  const PATH = `${join(ROOT, 'bin')}:${process.env['PATH']}`;
  const setUp = `{\n${blockOf('sh')}} >&2; printf '%s %s' "$ROLE_ID" "$SECRET_ID"`;
  const { stdout } = await run('sh', ['-ec', setUp], { env: { PATH, ...node.clientEnv(rootToken) } });
  const [ROLE_ID = '', SECRET_ID = ''] = stdout.split(' ');
  const env = { PATH, ...node.clientEnv(), ROLE_ID, SECRET_ID };
  const folder = join(node.folder, 'application');
  mkdirSync(folder);
  const otherCa = (await writeTlsFiles(folder)).caFile;

  for (const [language, prepare] of Object.entries(LANGUAGES)) {
    await t.test(`${language} uses the CA, and retries through an outage`, async () => {
      const command = prepare(folder);
      await using balancer = failingBalancer(node);
      const port = await freePort();
      await once(balancer.listen(port, '127.0.0.1'), 'listening');
      const printed = await run('env', command, { env: { ...env, VAULT_ADDR: `https://127.0.0.1:${port}` } });
      assert.equal(printed.stdout, 's3cret\n');
      // urllib3 cannot tell an untrusted certificate from a dropped handshake, and would retry for two minutes.
      if (language === 'Python') return;
      await assert.rejects(
        run('env', command, { env: { ...env, VAULT_CACERT: otherCa } }),
        (error: Error) => {
          assert.match(error.message, /certificate/i);
          return !error.message.includes(SECRET_ID);
        },
      );
    });
  }
});

function blockOf(language: string): string {
  return new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'ms').exec(PAGE)?.[1] ?? assert.fail(language);
}

function save(language: string, file: string): string {
  writeFileSync(file, blockOf(language));
  return file;
}

/** Drops the first connection, answers the first attempt at the read with 503, and forwards the other requests. */
function failingBalancer({ tls, address }: ClusterNode): Server {
  const [cert, key, ca] = [tls.certFile, tls.keyFile, tls.caFile].map((file) => readFileSync(file));
  let requests = 0;
  const server = createServer({ cert, key }, (request, response) => {
    requests += 1;
    if (requests === 2) return void response.writeHead(503).end();
    const { method, url, headers } = request;
    request.pipe(
      forward(`${address}${url}`, { method, headers, ca, agent: false }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
      ),
    );
  });
  // A TCP load balancer without a healthy backend closes the connection during the TLS handshake.
  return server.once('connection', (socket) => socket.destroy());
}
