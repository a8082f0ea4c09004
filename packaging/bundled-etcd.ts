/** The etcd that the packages include for Raft storage: built from the upstream Go module, at the version in `etcd/go.mod`. */
import { spawnSync } from 'node:child_process';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../tools/layers.ts';

export type GoModule = { readonly name: string; readonly version: string };

const MODULE = join(ROOT, 'packaging', 'etcd');

/** The versions of etcd and of Go that go.mod asks for. */
export function pinned(): { readonly etcd: string; readonly go: string } {
  const text = readFileSync(join(MODULE, 'go.mod'), 'utf8');
  const [, etcd = ''] = /go\.etcd\.io\/etcd\/server\/v3 v(\S+)/.exec(text) ?? [];
  const [, go = ''] = /^go (\d+\.\d+)/m.exec(text) ?? [];
  return { etcd, go };
}

/** Writes a static executable. The same Go version gives the same bytes. The first build takes about two minutes. */
export function buildEtcd(file: string): void {
  go('build', '-trimpath', '-buildvcs=false', '-ldflags=-s -w', '-o', file, '.');
}

/** Adds `libexec/etcd`, where a server looks for it, to an installation. */
export function installEtcd(installation: string): void {
  const folder = join(installation, 'libexec');
  mkdirSync(folder);
  buildEtcd(join(folder, 'etcd'));
  writeFileSync(join(folder, 'LICENCES.txt'), etcdLicences());
}

/** The modules that Go has recorded in the executable, and its standard library under the name that advisories use. */
export function modulesIn(executable: string): readonly GoModule[] {
  type Module = { readonly Path: string; readonly Version: string; readonly Replace?: Module };
  const info: { GoVersion: string; Deps: Module[] } = JSON.parse(go('version', '-m', '-json', executable));
  const modules = info.Deps.map((module) => module.Replace ?? module);
  return [
    { name: 'stdlib', version: info.GoVersion.replace(/^go(\S+).*/, 'v$1') },
    ...modules.map(({ Path, Version }) => ({ name: Path, version: Version })),
  ];
}

/** Name, version and licence texts of every module in the executable. */
function etcdLicences(): string {
  const listed = go(
    'list',
    '-deps',
    '-f',
    '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}\t{{.Dir}}{{end}}{{end}}',
    '.',
  );
  const modules = [...new Set(listed.split('\n').filter((line) => line !== ''))].sort();
  return [`Go standard library\t${go('env', 'GOROOT').trim()}`, ...modules]
    .map((line) => {
      const [name = '', folder = ''] = line.split('\t');
      const texts = globSync(['LICEN[SC]E*', 'NOTICE*'], { cwd: folder })
        .sort()
        .map((file) => readFileSync(join(folder, file), 'utf8').trim());
      return `${name}\n\n${texts.join('\n\n')}\n`;
    })
    .join(`\n${'-'.repeat(80)}\n\n`);
}

function go(...args: readonly string[]): string {
  const done = spawnSync('go', args, {
    cwd: MODULE,
    encoding: 'utf8',
    env: { ...process.env, CGO_ENABLED: '0' },
  });
  if (done.status === 0) return done.stdout;
  const why = done.error?.message ?? done.stderr.trim();
  throw new Error(`building etcd needs Go ${pinned().go} or newer on the PATH: ${why}`);
}
