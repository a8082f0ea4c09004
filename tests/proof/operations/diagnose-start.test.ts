/** One table of faulty set-ups, given to `operator diagnose` and then to a start. Both must agree, and name the same cause. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  globSync,
  mkdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ServerProcess, serverHome } from '../../../server/src/testing/server-process.ts';
import { staticSeal } from '../../../tools/cluster/builder.ts';
import { runCli } from '../../../tools/cluster/cli.ts';
import { freePort } from '../../../tools/cluster/ports.ts';

/** In `config`, DATA is the storage directory and PORT the port of the listener. Without a `refusal`, the server starts. */
type SetUp = {
  readonly data?: 'initialized' | 'unfinished';
  readonly config?: string;
  readonly damage?: (at: (pattern: string) => string) => void;
  readonly refusal?: RegExp;
  /** The mistake is in the configuration itself, for which diagnose has its own exit code. */
  readonly isInvalid?: true;
  /** It is tried again in a store that is too large to copy. */
  readonly alsoLarge?: true;
};

const initialize = (path: string, value = '1') =>
  `initialize "a" { request "b" { operation = "update", path = "${path}", data = { a = ${value} } } }`;
const NO_FILE = initialize(
  'cubbyhole/a',
  '{ eval_source = "file", eval_type = "string", path = "DATA/none" }',
);
const NO_SECRET = 'hook "http" { url = "http://127.0.0.1:PORT/", secret = "env://NO_SUCH_SECRET" }';
const data = 'initialized';

const SET_UPS: Readonly<Record<string, SetUp>> = {
  'a missing secret on a new node': { config: NO_SECRET, refusal: /new node does not start/ },
  'a missing file of an initialize stanza': { config: NO_FILE, refusal: /a\.b.*ENOENT/ },
  'both on an initialized node': { data, config: `${NO_SECRET}\n${NO_FILE}` },
  'an unsupported source': {
    config: NO_FILE.replace('"file"', '"cel"'),
    refusal: /must be one of env/,
    isInvalid: true,
  },
  'a failed self-initialization': { data: 'unfinished', refusal: /has not finished/ },
  'two names for one address': {
    config: 'listener "tcp" { address = "127.1:PORT", tls_disable = true }',
    refusal: /EADDRINUSE/,
  },
  'a socket below a file': {
    config: 'listener "unix" { address = "DATA/file/socket" }',
    damage: (at) => writeFileSync(at('file'), ''),
    refusal: /ENOTDIR/,
  },
  'a socket with too long a path': {
    config: `listener "unix" { address = "DATA/${'s'.repeat(120)}" }`,
    refusal: /EINVAL/,
  },
  'a log file that links to nowhere': {
    config: 'log_file = "DATA/log"',
    damage: (at) => symlinkSync(at('none/log'), at('log')),
    refusal: /ENOENT/,
  },
  'a TLS key of 1,024 bits': {
    config:
      'listener "tcp" { address = "127.0.0.2:PORT", tls_cert_file = "DATA/c", tls_key_file = "DATA/k" }',
    damage(at) {
      const request = 'req -x509 -newkey rsa:1024 -nodes -subj /CN=a -days 400'.split(' ');
      execFileSync('openssl', [...request, '-keyout', at('k'), '-out', at('c')], { stdio: 'ignore' });
    },
    refusal: /key too small/,
  },
  'an unreadable node ID': { damage: (at) => mkdirSync(at('node-id')), refusal: /cannot read .*node-id/ },
  'a root beside an interrupted conversion': {
    data,
    damage(at) {
      for (const name of ['db.next', 'db.old']) mkdirSync(at(name));
    },
    refusal: /conversion of the storage was interrupted/,
    alsoLarge: true,
  },
  'an interrupted conversion': {
    data,
    damage(at) {
      renameSync(at('db'), at('db.next'));
      mkdirSync(at('db.old'));
    },
    alsoLarge: true,
  },
  'a lost checkpoint': { data, damage: (at) => rmSync(at('*/*/state')) },
  'a lost table': { data, damage: (at) => rmSync(at('*/*/own/CURRENT')), refusal: /own\/CURRENT is missing/ },
  'a lost table of replicated entries': {
    data,
    damage: (at) => rmSync(at('*/*/data/CURRENT')),
    refusal: /data\/CURRENT/,
    alsoLarge: true,
  },
  'a lost WAL file': { data, damage: (at) => rmSync(at('*/*/wal-*')), refusal: /wal-/, alsoLarge: true },
  'an emptied WAL file': {
    data,
    damage: (at) => truncateSync(at('*/*/wal-*')),
    refusal: /wal-/,
    alsoLarge: true,
  },
  'an emptied root': {
    data,
    damage(at) {
      rmSync(at('db'), { recursive: true });
      mkdirSync(at('db'));
    },
    refusal: /is missing/,
  },
};

const LARGE_SET_UPS = Object.entries(SET_UPS)
  .filter(([, { alsoLarge }]) => alsoLarge)
  .map(([name, setUp]): [string, SetUp] => [
    `${name}, in a large store`,
    {
      ...setUp,
      damage(at) {
        setUp.damage?.(at);
        writeFileSync(at('generations/sparse'), '');
        truncateSync(at('generations/sparse'), 256 * 1024 * 1024);
      },
    },
  ]);

test('diagnose fails where a start refuses, and passes where it succeeds', async (t) => {
  using home = serverHome();
  const [seal, port] = [staticSeal(), await freePort()];
  const flagFor = (folder: string, more = '') => {
    const text = `storage "raft" { path = "DATA" }\ndisable_clustering = true\nlistener "tcp" { address = "127.0.0.1:PORT", tls_disable = true }\n${more}`;
    return `-config=${home.write('c.hcl', `${seal}\n${text.replaceAll('PORT', String(port)).replaceAll('DATA', folder)}`)}`;
  };
  const start = async (flag: string, refusal?: RegExp) => {
    await using server = new ServerProcess(home.path, [flag]);
    await server.says(/server started|Error starting|The configuration has/);
    if (server.output.includes('server started')) server.signal('SIGTERM');
    assert.equal(await server.exited, refusal ? 1 : 0, server.output);
    if (refusal) assert.match(server.output, refusal);
  };
  await start(flagFor('initialized', initialize('cubbyhole/a')));
  await start(flagFor('unfinished', initialize('none/a')), /request "a.b": status 404/);

  for (const [index, [name, { data, config, damage, refusal, isInvalid }]] of [
    ...Object.entries(SET_UPS),
    ...LARGE_SET_UPS,
  ].entries()) {
    await t.test(name, async () => {
      const folder = join(home.path, String(index));
      if (data) cpSync(join(home.path, data), folder, { recursive: true });
      else mkdirSync(folder);
      damage?.((pattern) => join(folder, globSync(pattern, { cwd: folder })[0] ?? pattern));
      const flag = flagFor(folder, config);
      const { status, stdout } = await runCli(['operator', 'diagnose', flag], { env: {} });
      await start(flag, refusal);
      // The listener without TLS is always a warning.
      assert.equal(status, isInvalid ? 4 : refusal ? 1 : 2, stdout);
      assert.match(stdout, refusal ?? /decrypts the stored root key/);
    });
  }
});
