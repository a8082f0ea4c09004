/** The software bill of materials of a release, in CycloneDX 1.6. It has no random serial number and no time but the commit's. */
import type { GoModule } from './bundled-etcd.ts';
import { NODE_PACKAGE, type NpmPackage } from './dependencies.ts';
import type { Origin } from './origin.ts';

type Component = {
  readonly type: 'application' | 'library' | 'platform';
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly cpe?: string;
  readonly licenses?: readonly [{ readonly expression: string }];
};

const ETCD_MODULE = 'go.etcd.io/etcd/server/v3';

export function sbom(origin: Origin, packages: readonly NpmPackage[], modules: readonly GoModule[]): string {
  const holdfast = program('application', 'holdfast', origin.version, 'Apache-2.0');
  const node = runtime('platform', 'node', versionOf(NODE_PACKAGE, packages), 'MIT', 'nodejs:node.js');
  const etcdVersion = versionOf(ETCD_MODULE, modules).replace(/^v/, '');
  const etcd = runtime('application', 'etcd', etcdVersion, 'Apache-2.0', 'etcd:etcd');
  const [ofNpm, ofGo] = [distinct(packages.map(npmComponent)), distinct(modules.map(goComponent))];
  const referable = (component: Component) => ({ 'bom-ref': component.purl, ...component });
  const needs = (user: Component, used: readonly Component[]) => ({
    ref: user.purl,
    dependsOn: used.map(({ purl }) => purl),
  });
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      timestamp: origin.buildDate,
      component: { ...referable(holdfast), properties: [{ name: 'holdfast:commit', value: origin.commit }] },
    },
    components: [node, etcd, ...ofNpm, ...ofGo].map(referable),
    dependencies: [needs(holdfast, [node, etcd, ...ofNpm]), needs(etcd, ofGo)],
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}

function program(type: Component['type'], name: string, version: string, expression: string): Component {
  return { type, name, version, purl: purlOf('generic', name, version), licenses: [{ expression }] };
}

/** Scanners find the advisories of whole programs by their CPE name. */
function runtime(
  type: Component['type'],
  name: string,
  version: string,
  license: string,
  product: string,
): Component {
  return { ...program(type, name, version, license), cpe: `cpe:2.3:a:${product}:${version}:*:*:*:*:*:*:*` };
}

function npmComponent({ name, version, license }: NpmPackage): Component {
  const purl = purlOf('npm', name, version);
  return { type: 'library', name, version, purl, ...(license && { licenses: [{ expression: license }] }) };
}

function goComponent({ name, version }: GoModule): Component {
  return { type: 'library', name, version, purl: purlOf('golang', name, version) };
}

function purlOf(type: string, name: string, version: string): string {
  return `pkg:${type}/${name.split('/').map(encodeURIComponent).join('/')}@${encodeURIComponent(version)}`;
}

/** npm may install one version of a package in several folders. */
function distinct(components: readonly Component[]): readonly Component[] {
  const byPurl = new Map(components.map((component) => [component.purl, component]));
  return [...byPurl.values()].sort((a, b) => (a.purl < b.purl ? -1 : 1));
}

function versionOf(name: string, among: readonly (NpmPackage | GoModule)[]): string {
  const found = among.find((one) => one.name === name);
  if (found === undefined) throw new Error(`the release lacks ${name}`);
  return found.version;
}
