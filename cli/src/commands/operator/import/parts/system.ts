/**
 * Imports the settings below sys/ from a Vault or OpenBao server (the source), and reports what no import can copy. A section is
 * the items of one kind.
 */
import { ABSENT_PATHS, findAbsent, notInHoldfast } from '@holdfast/api/absent';
import { sysConfigCors } from '@holdfast/api/endpoints/sys-config';
import { sysQuotasConfig, sysQuotasLeaseCount, sysQuotasRateLimit } from '@holdfast/api/endpoints/sys-quotas';
import { mapOf, type TreeMap } from '../../../../output/tree.ts';
import { pick, plus, without } from '../fields.ts';
import { type ImportContext, isExcluded, type Run, type Section, type Sections } from '../section.ts';
import type { Server } from '../server.ts';
import { namedSection, singleSection } from '../settings.ts';

/** List endpoints of features that Holdfast lacks. */
const LACKING: readonly string[] = [
  'sys/policies/egp',
  'sys/policies/rgp',
  'sys/mfa/method',
  'identity/mfa/method/duo',
  'identity/mfa/method/okta',
  'identity/mfa/method/pingid',
];

const NEW_SALT =
  'the device gets a new salt, so its hashes differ; searching earlier audit logs needs sys/audit-hash of the source server';

/** Returns the sections of server-wide settings. They are imported only from one root namespace to the other. */
export function settingsOf({ source, target, report }: Run): Sections {
  if (source.namespace === '') return target.namespace === '' ? serverSettings : leaveServerSettings;
  report.note(
    'sys/',
    'audit devices and other server settings stay on the source server, as do the quotas, groups, login MFA and Sentinel policies of ancestor namespaces',
  );
  return () => [];
}

function* leaveServerSettings(context: ImportContext): Iterable<Section> {
  const reason = 'it applies to the whole server, so it is not imported into a namespace';
  for (const section of serverSettings(context)) {
    // Every server has a quota configuration.
    if (section.kind === sysQuotasConfig.path) continue;
    yield { ...section, load: async (name) => context.report.leave(`sys/${section.folder}${name}`, reason) };
  }
}

function* serverSettings(context: ImportContext): Iterable<Section> {
  const cors = singleSection(context, sysConfigCors, (config) => without(config, ['enabled']));
  yield {
    ...cors,
    names: async () => ((await context.source.read('sys/config/cors'))?.get('enabled') ? cors.names() : []),
  };
  yield uiHeaders(context);
  yield auditedHeaders(context);
  yield auditDevices(context);
  yield singleSection(context, sysQuotasConfig);
}

/** The quotas that a namespace sets itself. Their paths are relative to it. */
export function* quotas(context: ImportContext): Iterable<Section> {
  yield namedSection(context, sysQuotasRateLimit);
  yield namedSection(context, sysQuotasLeaseCount, (quota) => without(quota, ['counter']));
}

/** Notes in the report that tokens and leases stay on the source. */
export function reportCredentials({ report }: Run): void {
  report.note(
    'auth/token/accessors',
    'tokens and their cubbyholes stay on the source server; clients must log in again',
  );
  report.note(
    'sys/leases',
    'leases stay on the source server; keep it running until they expire, or revoke them',
  );
}

/** Reports the source's items of features that Holdfast lacks as not imported. */
export async function reportUnsupported(run: Run): Promise<void> {
  const { source, report } = run;
  for (const path of LACKING) {
    const absent = findAbsent(ABSENT_PATHS, path, '/');
    if (absent === undefined || isExcluded(run, path)) continue;
    for (const name of (await report.attempt(`${path}/`, () => source.list(path))) ?? [])
      report.leave(`${path}/${name}`, notInHoldfast(absent));
  }
}

function uiHeaders({ source, target }: ImportContext): Section {
  const folder = 'config/ui/headers/';
  return {
    folder,
    names: () => source.list(`sys/${folder}`),
    async load(name) {
      const content = await source.read(`sys/${folder}${name}`, { multivalue: 'true' });
      return content && { content, write: () => target.write(`sys/${folder}${name}`, content) };
    },
  };
}

function auditedHeaders(context: ImportContext): Section {
  const folder = 'config/auditing/request-headers/';
  const rows = async (server: Server) => mapOf((await server.read(`sys/${folder}`))?.get('headers'));
  return {
    ...inOneRead(context, folder, rows),
    async load(name) {
      const content = mapOf((await rows(context.source)).get(name));
      return { content, write: () => context.target.write(`sys/${folder}${name}`, content) };
    },
  };
}

function auditDevices(context: ImportContext): Section {
  const rows = async (server: Server) => mapOf(await server.read('sys/audit'));
  return {
    ...inOneRead(context, 'audit/', rows),
    async load(name) {
      const path = `sys/audit/${name}`;
      const content = mapOf((await rows(context.source)).get(name));
      context.report.note(path, NEW_SALT);
      const options = mapOf(content.get('options'));
      const dropped = ['format', 'prefix'].filter(
        (option) => options.has(option) && (option !== 'format' || options.get(option) !== 'json'),
      );
      for (const option of dropped)
        context.report.note(
          path,
          `imported without the option ${option}: it logs each entry as a line of JSON`,
        );
      const body = plus(pick(content, ['type', 'description', 'local']), {
        options: without(options, dropped),
      });
      return {
        content,
        async write(present) {
          if (present !== undefined) await context.target.delete(path);
          await context.target.write(path, body);
        },
      };
    },
  };
}

/** Returns a section for items that have no list and no read of their own, and that all come from one response. */
function inOneRead(
  { source, target }: ImportContext,
  folder: string,
  rows: (server: Server) => Promise<TreeMap>,
): Omit<Section, 'load'> {
  return {
    folder,
    names: async () => [...(await rows(source)).keys()],
    async present(name) {
      const row = (await rows(target)).get(name);
      return row === undefined ? undefined : mapOf(row);
    },
  };
}
