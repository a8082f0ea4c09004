/**
 * Builds a release and installs each of its forms as a user would, outside of this repository: from npm, below /opt, with dpkg,
 * and as a container image. Runs as root on Debian or Ubuntu, because it creates separate systems to install in.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  chmodSync,
  chownSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { runLongForm } from '../../tests/hosts/long-form.ts';
import { until } from '../../tools/cluster/node.ts';
import { freePort } from '../../tools/cluster/ports.ts';
import { ROOT } from '../../tools/layers.ts';
import { needBareDebian, needPrograms } from '../../tools/need.ts';
import { AS_IN_REPOSITORY, FLAT } from '../manual.ts';
import { origin } from '../origin.ts';
import { bareEnvironment, ended, failOver, formCluster, type User } from '../testing/failover.ts';
import { buildImage, type Image } from '../testing/image.ts';
import { checkManual } from '../testing/installed-manual.ts';
import { NOBODY, npm, runProgram } from '../testing/programs.ts';
import { releaseIn } from '../testing/release.ts';

const { version } = origin();
const commit = runProgram('git', ['rev-parse', 'HEAD'], { cwd: ROOT }).trim();

/** The folder for everything that the tests write, with a subfolder for each. */
const WORK = mkdtempSync(join(tmpdir(), 'holdfast-packages-'));
const RELEASE = join(WORK, 'clone', 'release');

/** The exit code of lintian, which runs behind the other tests at the lowest priority. */
let linted: Promise<number | null>;

before(() => {
  chmodSync(WORK, 0o755);
  needPrograms('lintian');
  releaseIn(dirname(RELEASE));
  const lintian = ['lintian', '--allow-root', '--fail-on=error,warning', ...globSync(`${RELEASE}/*.deb`)];
  const linter = spawn('nice', ['-n', '19', ...lintian], { stdio: ['ignore', 2, 2] });
  linted = new Promise((resolve) => linter.once('exit', resolve));
});

after(() => rmSync(WORK, { recursive: true, force: true }));

function folderOf(name: string, { uid, gid }: User = NOBODY): string {
  const folder = join(WORK, name);
  mkdirSync(folder);
  chownSync(folder, uid, gid);
  return folder;
}

let built: Image | undefined;

function builtImage(): Image {
  built ??= buildImage(RELEASE, folderOf('images'));
  return built;
}

test('SHA256SUMS lists every file of the release', () => {
  const listed = readFileSync(join(RELEASE, 'SHA256SUMS'), 'utf8').trim().split('\n');
  const files = readdirSync(RELEASE).filter((name) => name !== 'SHA256SUMS');
  assert.deepEqual(
    listed,
    files.sort().map((name) => {
      const sum = createHash('sha256')
        .update(readFileSync(join(RELEASE, name)))
        .digest('hex');
      return `${sum}  ${name}`;
    }),
  );
});

test('npm installs the package for a user, and it runs where nothing can be written', async () => {
  const home = folderOf('npm');
  npm(home, ['install', '--global', `--prefix=${home}/prefix`, join(RELEASE, `holdfast-${version}.tgz`)]);
  runProgram('chmod', ['-R', 'a-w', `${home}/prefix`]);
  runProgram('chown', ['-R', 'root:root', `${home}/prefix`]);
  const program = `${home}/prefix/bin/holdfast`;
  checkManual(`${home}/prefix/lib/node_modules/holdfast`, AS_IN_REPOSITORY);
  assert.match(
    runProgram(program, ['version'], { ...NOBODY, cwd: '/' }),
    new RegExp(`^Holdfast v${version} .* from ${commit}`),
  );
  mkdirSync(`${home}/data`);
  await failOver({ command: [program], root: '', folder: `${home}/data`, user: NOBODY, as: NOBODY });
});

test('the archive runs where it is unpacked, without Node.js or etcd', async () => {
  const home = folderOf('archive');
  runProgram('tar', ['--extract', `--file=${archive()}`, `--directory=${home}`]);
  checkManual(`${home}/holdfast-${version}`, AS_IN_REPOSITORY);
  const program = `${home}/holdfast-${version}/bin/holdfast`;
  mkdirSync(`${home}/data`);
  const installed = { command: [program], root: '', folder: `${home}/data`, user: NOBODY, as: NOBODY };
  await failOver(installed);
  await formCluster(installed);
});

function archive(): string {
  return join(RELEASE, `holdfast-${version}-linux-${process.arch}.tar.gz`);
}

/** Creates a minimal Debian below `WORK`. `inside` runs a program in it. */
function bareSystem(name: string): {
  readonly root: string;
  readonly inside: (...words: string[]) => string;
} {
  const root = join(WORK, name);
  mkdirSync(root);
  runProgram('tar', ['--extract', `--file=${needBareDebian()}`, `--directory=${root}`]);
  const env = { ...bareEnvironment('/root'), DEBIAN_FRONTEND: 'noninteractive' };
  return { root, inside: (...words) => runProgram('chroot', [root, ...words], { env }) };
}

test('dpkg installs, upgrades, removes and purges the package, and the data stays', async () => {
  const { root, inside } = bareSystem('dpkg');
  const file = basename(globSync(`${RELEASE}/holdfast_*.deb`)[0] ?? '');
  runProgram('cp', [join(RELEASE, file), `${root}/tmp/`]);
  // The one dependency that a minimal Debian lacks.
  runProgram('apt-get', ['download', 'libatomic1'], { cwd: `${root}/tmp` });
  inside('sh', '-c', 'dpkg --install /tmp/libatomic1_*.deb');
  inside('dpkg', '--install', `/tmp/${file}`);
  const unit = readFileSync(`${root}/lib/systemd/system/holdfast.service`, 'utf8');
  for (const [, program = ''] of unit.matchAll(/^Exec\w+=(\S+)/gm)) inside('test', '-x', program);
  const uid = Number(inside('id', '-u', 'holdfast'));
  const user = { uid, gid: Number(inside('id', '-g', 'holdfast')) };
  for (const folder of ['/var/lib/holdfast', '/var/backups/holdfast']) {
    const { mode, uid: owner } = statSync(`${root}${folder}`);
    assert.deepEqual([mode & 0o777, owner], [0o700, uid], folder);
  }
  checkManual(`${root}/usr/share/doc/holdfast`, FLAT);
  for (const file of ['alerts.yml', 'grafana.json']) inside('test', '-s', `/usr/share/holdfast/${file}`);
  const command = ['chroot', '--userspec=holdfast:holdfast', root, '/usr/bin/holdfast'];
  mkdirSync(`${root}/srv/data`);
  await failOver({ command, root, folder: '/srv/data', user });
  await formCluster({ command, root, folder: '/srv/data', user });

  // The default settings are used, except for the port, which may be taken on this machine.
  const port = await freePort();
  const settings = `${root}/etc/holdfast/holdfast.hcl`;
  const own = readFileSync(settings, 'utf8')
    .replaceAll('8200', String(port))
    .replaceAll('8201', String(await freePort()));
  writeFileSync(settings, own);
  const server = spawn(
    command[0] ?? '',
    [...command.slice(1), 'server', '-config=/etc/holdfast/holdfast.hcl'],
    {
      env: bareEnvironment('/var/lib/holdfast'),
      stdio: 'inherit',
    },
  );
  try {
    await until('the server of the package answers', async () => {
      assert.equal(server.exitCode, null);
      return fetch(`http://127.0.0.1:${port}/v1/sys/init`).then(
        (answer) => answer.ok,
        () => false,
      );
    });
  } finally {
    await ended(server);
  }
  assert.ok(readdirSync(`${root}/var/lib/holdfast`).length > 0);

  inside('dpkg-deb', '--raw-extract', `/tmp/${file}`, '/tmp/next');
  const control = `${root}/tmp/next/DEBIAN/control`;
  writeFileSync(control, readFileSync(control, 'utf8').replace(/^Version: .*/m, '$&+next'));
  appendFileSync(`${root}/tmp/next/etc/holdfast/holdfast.hcl`, '# next\n');
  inside('dpkg-deb', '--root-owner-group', '-Znone', '--build', '/tmp/next', '/tmp/next.deb');
  inside('dpkg', '--force-confold', '--install', '/tmp/next.deb');
  assert.equal(readFileSync(settings, 'utf8'), own);
  assert.match(inside('dpkg-query', '--show', 'holdfast'), /\+next/);

  inside('dpkg', '--remove', 'holdfast');
  assert.equal(readFileSync(settings, 'utf8'), own);
  assert.match(inside('dpkg', '--purge', 'holdfast'), /\/var\/lib\/holdfast is not empty and stays/);
  assert.ok(!existsSync(settings));
  assert.ok(readdirSync(`${root}/var/lib/holdfast`).length > 0);
});

test('the container image is built from its recipe and used like that of Vault', async () => {
  const image = builtImage();
  const { root, user } = image;
  checkManual(`${root}/opt/holdfast-${version}`, AS_IN_REPOSITORY);
  assert.match(readFileSync(`${root}/etc/ssl/certs/ca-certificates.crt`, 'utf8'), /BEGIN CERTIFICATE/);
  const as = ['chroot', `--userspec=${user.uid}:${user.gid}`, root];
  const installed = { command: [...as, ...image.entrypoint, 'vault'], root, folder: '/vault/file', user };
  await failOver(installed);
  await formCluster(installed);

  const [port, otherPort] = [await freePort(), await freePort()];
  const settings = {
    listener: { tcp: { address: `127.0.0.1:${otherPort}`, tls_disable: 1 } },
    storage: { inmem: {} },
  };
  for (const { args, variables, answersAt } of [
    // What `docker run` does without arguments, and what compose files and Helm values say.
    {
      args: image.defaultArguments,
      variables: { VAULT_DEV_LISTEN_ADDRESS: `127.0.0.1:${port}`, VAULT_DEV_ROOT_TOKEN_ID: 'root' },
      answersAt: port,
    },
    {
      args: [...image.defaultArguments, '-dev-tls', '-dev-tls-cert-dir=/vault/logs'],
      variables: { VAULT_DEV_LISTEN_ADDRESS: `127.0.0.1:${port}` },
      answersAt: port,
    },
    {
      args: ['server'],
      variables: { VAULT_LOCAL_CONFIG: JSON.stringify(settings), SKIP_SETCAP: 'true' },
      answersAt: otherPort,
    },
  ]) {
    const env = { ...image.variables, ...variables };
    const isWell = () =>
      spawnSync(as[0] ?? '', [...as.slice(1), '/bin/sh', '-c', image.healthCheck], {
        env: { ...env, VAULT_ADDR: `http://127.0.0.1:${answersAt}` },
      }).status === 0;
    assert.ok(!isWell(), 'the health check of a container whose server does not run');
    const server = spawn(as[0] ?? '', [...as.slice(1), ...image.entrypoint, ...args], {
      env,
      stdio: 'inherit',
    });
    try {
      await until(`"${args.join(' ')}" answers`, async () => {
        assert.equal(server.exitCode, null);
        return fetch(`http://127.0.0.1:${answersAt}/v1/sys/init`).then(
          (answer) => answer.status === (args.includes('-dev-tls') ? 400 : 200),
          () => false,
        );
      });
      assert.ok(isWell(), 'the health check of a running container');
    } finally {
      await ended(server);
    }
  }
});

test('the archive, the package and the image run a generated deployment under systemd', (t) => {
  const file = (pattern: string) => globSync(pattern, { cwd: RELEASE })[0] ?? assert.fail(pattern);
  const forms = { archive: file('holdfast-*.tar.gz'), deb: file('holdfast_*.deb'), image: builtImage().root };
  return runLongForm(t, { folder: RELEASE, ...forms });
});

test('lintian finds no mistake in the Debian packages', async () => {
  assert.equal(globSync(`${RELEASE}/*.deb`).length, 2);
  // Its exit code is 2 when it has an error or a warning to report.
  assert.equal(await linted, 0);
});
