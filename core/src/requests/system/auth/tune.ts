/** sys/auth/<path>/tune: settings of an auth method. */

import { sysAuthTune } from '@holdfast/api/endpoints/sys-auth';
import { withSubject } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { mountPath } from '../../../model/mounts/mount-path.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { serial } from '../../kernel/matrix/serial.ts';
import { subjectAt } from '../mount-subject.ts';
import { tune, tuning } from '../mounts/tune.ts';

type Call = SystemContext<typeof sysAuthTune>;

async function read({ tx, core, fields }: Call): Promise<Response> {
  return tuning(tx, core, `auth/${mountPath(fields.path)}`);
}

async function update(call: Call): Promise<Response> {
  return tune(call, `auth/${mountPath(call.fields.path)}`);
}

export const authTuneRoute = withSubject(
  systemRoute(sysAuthTune, { read, update: serial(update) }),
  ({ tx, fields }: Call) => subjectAt(tx, `auth/${mountPath(fields.path)}`),
);
