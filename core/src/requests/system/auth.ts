/** sys/auth and sys/auth/<path>: auth methods. */
import { sysAuth, sysAuthMount, sysAuthTune } from '@holdfast/api/endpoints/sys-auth';
import { badRequest } from '../../base/refusal.ts';
import { withSubject } from '../../model/logical/context.ts';
import { NO_CONTENT, type Response } from '../../model/logical/request.ts';
import { removeMount } from '../../model/mounts/lifecycle.ts';
import { mountPath } from '../../model/mounts/mount-path.ts';
import { runningPlugin } from '../../model/mounts/plugin-choice.ts';
import { mountAt } from '../../model/mounts/table.ts';
import { type SystemContext, systemRoute } from '../kernel/core.ts';
import { serial } from '../kernel/matrix/serial.ts';
import { mountDeps } from '../kernel/mounts/deps.ts';
import { changingMount } from './mount-change.ts';
import { mountInfo } from './mount-info.ts';
import { mountListing } from './mount-listing.ts';
import { subjectAt, subjectInTable } from './mount-subject.ts';
import { tune, tuning } from './mounts/tune.ts';
import { planEnabling } from './mounts.ts';

type Call = SystemContext<typeof sysAuthMount>;

const readTable = mountListing<typeof sysAuth>(() => ({ tables: 'auth', shown: mountInfo }));

async function read({ tx, fields }: Call): Promise<Response> {
  const path = mountPath(fields.path);
  const mount = await mountAt(tx, 'auth', path);
  if (mount === undefined) throw badRequest(`No auth engine at ${path}`);
  return { data: mountInfo(mount, await runningPlugin(tx, mount)), topLevel: true };
}

const update = changingMount((call: Call) => planEnabling(call, 'auth'));

async function remove({ tx, fields, core }: Call): Promise<Response> {
  await removeMount(tx, mountDeps(core), 'auth', fields.path);
  return NO_CONTENT;
}

export const authRoute = systemRoute(sysAuth, { read: readTable });
export const authMountRoute = withSubject(
  systemRoute(sysAuthMount, {
    read,
    update,
    delete: serial(remove),
  }),
  subjectInTable('auth'),
);

type TuneCall = SystemContext<typeof sysAuthTune>;

async function readTuning({ tx, core, fields }: TuneCall): Promise<Response> {
  return tuning(tx, core, `auth/${mountPath(fields.path)}`);
}

const changeTuning = changingMount((call: TuneCall) => tune(call, `auth/${mountPath(call.fields.path)}`));

/** sys/auth/<path>/tune: settings of an auth method. */
export const authTuneRoute = withSubject(
  systemRoute(sysAuthTune, { read: readTuning, update: changeTuning }),
  ({ tx, fields }: TuneCall) => subjectAt(tx, `auth/${mountPath(fields.path)}`),
);
