/** Debian packages: `holdfast`, and `vault-is-holdfast` for machines where `vault` shall be Holdfast. */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { load, topLevel } from '@holdfast/cli/commands/registry';
import { completionScript } from '@holdfast/cli/completion/scripts';
import { ROOT } from '../tools/layers.ts';
import { installEtcd } from './bundled-etcd.ts';
import { FLAT, installManual, manualFiles } from './manual.ts';
import type { Origin } from './origin.ts';
import { installProgram, readableByAll } from './tree.ts';

const SOURCES = join(ROOT, 'packaging', 'debian');

/** Debian's architecture names. */
const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' };

const SCRIPTS = ['postinst', 'prerm', 'postrm'];

type TemplateValues = Readonly<Record<string, string>>;

/** Writes both packages into `out`; `work` is an empty folder. */
export async function makeDebianPackages(out: string, work: string, origin: Origin): Promise<void> {
  const architecture = ARCHITECTURES[process.arch];
  if (architecture === undefined) throw new Error(`Debian has no name for the processor ${process.arch}`);
  const facts: TemplateValues = {
    version: origin.version,
    architecture,
    date: origin.buildDate.slice(0, 10),
    changed: new Date(origin.buildDate).toUTCString().replace('GMT', '+0000'),
    commands: await commandList(),
  };
  const root = join(work, 'holdfast');
  installCommand(root);
  installSettings(root);
  installDocuments(root, 'holdfast', facts);
  build(root, 'holdfast', facts, origin, out);

  const alias = join(work, 'vault-is-holdfast');
  mkdirSync(join(alias, 'usr', 'bin'), { recursive: true });
  symlinkSync('../lib/holdfast/bin/vault', join(alias, 'usr', 'bin', 'vault'));
  mkdirSync(join(alias, 'usr', 'share', 'man', 'man1'), { recursive: true });
  symlinkSync('holdfast.1.gz', join(alias, 'usr', 'share', 'man', 'man1', 'vault.1.gz'));
  put(alias, 'usr/share/bash-completion/completions/vault', `${completionScript('bash', 'vault')}\n`);
  installDocuments(alias, 'vault-is-holdfast', facts);
  build(alias, 'vault-is-holdfast', facts, origin, out);
}

function installCommand(root: string): void {
  const installation = join(root, 'usr', 'lib', 'holdfast');
  installProgram(installation);
  installEtcd(installation);
  mkdirSync(join(root, 'usr', 'bin'), { recursive: true });
  symlinkSync('../lib/holdfast/bin/holdfast', join(root, 'usr', 'bin', 'holdfast'));
}

function installSettings(root: string): void {
  put(root, 'etc/holdfast/holdfast.hcl', source('holdfast.hcl'));
  put(root, 'etc/holdfast/holdfast.env', source('holdfast.env'));
  put(root, 'etc/logrotate.d/holdfast', source('logrotate'));
  put(root, 'lib/systemd/system/holdfast.service', source('holdfast.service'));
  const fish = completionScript('fish', 'holdfast');
  put(root, 'usr/share/bash-completion/completions/holdfast', `${completionScript('bash', 'holdfast')}\n`);
  put(root, 'usr/share/fish/vendor_completions.d/holdfast.fish', `${fish}\n`);
  // The shell loads this file at the first completion, so the file must also perform that completion.
  const zsh = `#compdef holdfast\n${completionScript('zsh', 'holdfast')}\n_bash_complete -o default -C holdfast\n`;
  put(root, 'usr/share/zsh/vendor-completions/_holdfast', zsh);
}

function installDocuments(root: string, name: string, facts: TemplateValues): void {
  const folder = `usr/share/doc/${name}`;
  put(root, `${folder}/copyright`, source('copyright'));
  put(
    root,
    `${folder}/changelog.gz`,
    gzipSync(fillTemplate(source('changelog'), { ...facts, name }), { level: 9 }),
  );
  if (name !== 'holdfast') return;
  put(root, `${folder}/README.Debian`, source('README.Debian'));
  // Debian has the licence in "copyright".
  const pages = manualFiles().filter((path) => path !== 'LICENSE');
  installManual(join(root, folder), FLAT, pages);
  // A system may be set to drop /usr/share/doc, so what Prometheus and Grafana load is also outside it.
  for (const file of ['alerts.yml', 'grafana.json']) {
    put(root, `usr/share/holdfast/${file}`, readFileSync(join(ROOT, 'docs', file)));
  }
  put(
    root,
    'usr/share/man/man1/holdfast.1.gz',
    gzipSync(fillTemplate(source('holdfast.1'), facts), { level: 9 }),
  );
  put(root, 'usr/share/lintian/overrides/holdfast', source('lintian-overrides'));
}

/** Builds the package from the staged tree `root`, with `debian/NAME.control` and the files next to it. */
function build(root: string, name: string, facts: TemplateValues, { buildDate }: Origin, out: string): void {
  readableByAll(root);
  const kibibytes = String(Math.ceil(sizeOf(root) / 1024));
  put(root, 'DEBIAN/control', fillTemplate(source(`${name}.control`), { ...facts, kibibytes }));
  if (name === 'holdfast') {
    put(root, 'DEBIAN/conffiles', source('conffiles'));
    for (const script of SCRIPTS) put(root, `DEBIAN/${script}`, source(script));
  }
  const sums = execFileSync(
    'sh',
    ['-c', 'find usr lib -type f 2>/dev/null | LC_ALL=C sort | xargs -d "\\n" md5sum'],
    {
      cwd: root,
    },
  );
  put(root, 'DEBIAN/md5sums', sums);
  readableByAll(join(root, 'DEBIAN'));
  if (name === 'holdfast') for (const script of SCRIPTS) chmodSync(join(root, 'DEBIAN', script), 0o755);
  const seconds = Date.parse(buildDate) / 1000;
  for (const entry of readdirSync(root, { recursive: true, withFileTypes: true })) {
    if (entry.isFile()) utimesSync(join(entry.parentPath, entry.name), seconds, seconds);
  }
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zxz', '-z1', '--build', root, out], {
    stdio: ['ignore', 'ignore', 'inherit'],
    // dpkg-deb gives no file a later time than this, folders and links included.
    env: { ...process.env, SOURCE_DATE_EPOCH: String(seconds) },
  });
}

/** The commands with a line on each, as the man page lists them. */
async function commandList(): Promise<string> {
  const listed: string[] = [];
  for (const name of topLevel()) {
    const { synopsis, hidden } = await load(name);
    if (!hidden) listed.push(`.TP\n.B ${name.replaceAll('-', '\\-')}\n${synopsis}.`);
  }
  return listed.join('\n');
}

function source(name: string): string {
  return readFileSync(join(SOURCES, name), 'utf8');
}

/** Replaces each `{name}` placeholder with its value. */
export function fillTemplate(text: string, facts: TemplateValues): string {
  return text.replace(/\{(\w+)\}/g, (whole, name: string) => facts[name] ?? whole);
}

function put(root: string, path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content);
}

function sizeOf(root: string): number {
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).size, 0);
}
