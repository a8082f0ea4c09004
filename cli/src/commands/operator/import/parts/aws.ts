/**
 * Imports the AWS secrets engine from a Vault or OpenBao server (the source). A section is the items of one kind. An import
 * changes nothing in AWS.
 */
import { awsLeaseConfig, awsRole, awsRootConfig, awsStaticRole } from '@holdfast/api/endpoints/aws';
import type { TreeMap } from '../../../../output/tree.ts';
import { pick, plus, without } from '../fields.ts';
import type { ImportContext, Item, Section } from '../section.ts';
import type { Listed } from '../settings.ts';
import {
  bodyOf,
  listedSection,
  namedSection,
  ROTATED_BY_SOURCE,
  restricting,
  singleSection,
} from '../settings.ts';

/** How Vault shows a role with the deprecated `policy`. */
const LEGACY_TYPES = 'iam_user,federation_token';

/**
 * Yields the import sections of an AWS secrets engine. The roles are imported only if the `restricting` sections were: without
 * its root configuration a role would use this server's own credentials.
 */
export function* aws(context: ImportContext): Iterable<Section> {
  yield restricting(singleSection(context, awsRootConfig, (shown) => rootOf(context, shown)));
  yield restricting(singleSection(context, awsLeaseConfig));
  yield listedSection(context, awsRole, roleOf);
  yield namedSection(context, awsStaticRole, async (role, name) => {
    const { source, report, mount } = context;
    report.note(`${mount}static-roles/${name}`, ROTATED_BY_SOURCE);
    const key = await source.read(`${mount}static-creds/${name}`);
    if (key === undefined)
      return report.leave(`${mount}static-roles/${name}`, 'its access key is not readable');
    return new Map([...role, ...pick(key, ['access_key', 'secret_key'])]);
  });
}

/**
 * Returns the root configuration to write, with automated rotation disabled: a rotation on either server would lock the other one
 * out.
 */
async function rootOf({ raw, report, mount }: ImportContext, shown: TreeMap): Promise<TreeMap> {
  const path = `${mount}config/root`;
  const isScheduled = Boolean(shown.get('rotation_period') || shown.get('rotation_schedule'));
  if (isScheduled)
    report.note(
      path,
      'automated rotation is disabled here; enable it when the source server has stopped rotating',
    );
  if (!shown.get('access_key'))
    report.note(path, 'there is no access key, so this server needs AWS credentials of its own');
  else if (raw === undefined)
    report.note(path, 'the secret key is not readable; write it to this path, or use -source-raw');
  return plus(shown, {
    secret_key: (await raw?.json('config/root'))?.get('secret_key'),
    disable_automated_rotation: isScheduled || undefined,
  });
}

async function roleOf(context: ImportContext, { path, shown: content }: Listed): Promise<Item | undefined> {
  const body = bodyOf(context, awsRole, path, content);
  if (content.get('credential_type') !== LEGACY_TYPES)
    return { content, write: () => context.target.write(path, body) };
  return {
    content,
    async write() {
      // Only the deprecated `policy` field gives a role both credential types. An empty policy grants nothing, so the role is
      // never without its limits.
      await context.target.write(path, { policy: '{}' });
      await context.target.write(path, without(body, ['credential_type']));
    },
  };
}
