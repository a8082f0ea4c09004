/** Takes a snapshot that came as the body of a request. */
import { badRequest } from '../../../../base/refusal.ts';
import type { Request, Response } from '../../../../model/logical/request.ts';
import type { Core } from '../../../kernel/core.ts';

export async function restoreFrom(core: Core, { upload }: Request, force: boolean): Promise<Response> {
  if (upload === undefined) throw badRequest('the body of the request must be a snapshot');
  return core.replication.restore({ file: upload, force, seal: (behind) => core.seal.seal(behind) });
}
