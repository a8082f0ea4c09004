/**
 * Token checks for endpoints that are authenticated or not depending on the configuration. Their handlers run the kernel's steps
 * themselves.
 */

import type { Endpoint } from '@holdfast/api';
import { Refusal } from '../../base/refusal.ts';
import { accessQuestion } from '../kernel/authorization/access-question.ts';
import type { SystemContext } from '../kernel/core.ts';
import { newPass, restartTransaction } from '../kernel/matrix/pass.ts';
import { STEPS } from '../kernel/matrix/steps.ts';

/** Groups of endpoints that can be opened to callers without a token. */
export type OpenableGroup = 'generate-root' | 'generate-operation-token' | 'rekey';

/** Throws Refusal 403 unless the request's token allows its operation on its path. Takes one use of the token. */
export async function requireToken({ core, request, mount }: SystemContext): Promise<void> {
  const target = {
    mount,
    route: { endpoint: { ...NOTHING, path: request.path }, handlers: {} },
    declaration: { summary: '', access: 'token' },
    parameters: {},
  } as const;
  await core.store.transact(async (tx) => {
    const pass = newPass(core, core.nodeState(), request, target);
    await restartTransaction(pass, tx);
    await STEPS.authenticate(pass);
    await STEPS.authorize(pass);
    await STEPS.spendUse(pass);
  });
}

const NOTHING: Endpoint = {
  backend: 'sys',
  path: '',
  synopsis: '',
  description: '',
  fields: {},
  operations: {},
};

/**
 * Authorizes a call of a key ceremony: anyone may call if the configuration opens the group, and otherwise only callers with a
 * token. A DR secondary accepts only batch DR operation tokens. On a sealed node, the ceremony itself decides the response.
 */
export async function requireUnlessOpen(context: SystemContext, group: OpenableGroup): Promise<void> {
  const { core, request } = context;
  if (core.config.unauthenticatedAccess.includes(group)) return;
  switch (core.nodeState()) {
    case 'uninitialized':
    case 'sealed':
      return;
    case 'dr-secondary':
      if (request.token === undefined) throw new Refusal(403, 'permission denied');
      await core.replication.authorizeDrOperation(request.token, request.path, request.body, {
        question: accessQuestion(NOTHING, {}, request),
        remoteAddress: request.remoteAddress,
        memory: core.memory,
      });
      return;
    case 'standby':
    case 'active':
    case 'fenced':
      await requireToken(context);
  }
}
