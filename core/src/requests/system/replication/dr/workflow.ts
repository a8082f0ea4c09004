/** The handlers that the DR workflows (failover, switchover, failback and follow) share. */

import {
  sysReplicationDrFailback,
  sysReplicationDrFailover,
} from '@holdfast/api/endpoints/sys-replication-failover';
import type { Workflow } from '@holdfast/api/failover';
import { accessQuestion } from '../../../kernel/authorization/access-question.ts';
import type { SystemContext } from '../../../kernel/core.ts';
import { connectOptions } from '../connect-options.ts';
import { checkListener } from '../status.ts';
import { checkExactParameters } from './exact-parameters.ts';

/** An endpoint declaration with the fields of all workflows. */
const ANY_WORKFLOW = {
  ...sysReplicationDrFailback,
  fields: { ...sysReplicationDrFailback.fields, ...sysReplicationDrFailover.fields },
};

type Fields = SystemContext<typeof ANY_WORKFLOW>['fields'];
type Call = Pick<SystemContext, 'core' | 'request' | 'caller'> & { readonly fields: Partial<Fields> };

const UNSET = {
  cluster: '',
  force: false,
  without_witness: false,
  primary_cluster_addr: '',
  primary_token: '',
  id: '',
  primary_api_addr: '',
  ca_file: '',
  ca_path: '',
  ca_cert: '',
  client_cert_pem: '',
  client_key_pem: '',
};

/** Builds the handlers of one workflow. A read or a dry run returns its plan, and any other write runs it. */
export function workflowHandlers(workflow: Workflow) {
  const plan = async ({ core, fields }: Call) => ({
    data: await core.replication.workflows.plan(workflow, fields.cluster ?? ''),
  });
  return {
    async read(call: Call) {
      await checkListener(call);
      return plan(call);
    },
    update: async (call: Call) => (call.fields.dry_run ? plan(call) : { data: await run(workflow, call) }),
  };
}

/**
 * Describes who started an operation, for its report. Reports can be read without a token, so `orderedBy` has only the token type
 * and the request ID. `holder` is the token's display name, if it has one.
 */
export function originOf({ caller, request }: Pick<Call, 'caller' | 'request'>): {
  readonly orderedBy: string;
  readonly holder: string | undefined;
} {
  const name = caller?.token.displayName;
  return {
    orderedBy: `${caller === undefined ? 'the DR operation token' : `a ${caller.token.type} token`}, in request ${request.id}`,
    holder: name === 'token' ? undefined : name,
  };
}

function run(workflow: Workflow, call: Call) {
  const { core, request } = call;
  checkExactParameters(workflow, ANY_WORKFLOW, request);
  const fields = { ...UNSET, ...call.fields };
  const { token, path, body, remoteAddress } = request;
  return core.replication.workflows.run({
    workflow,
    cluster: fields.cluster,
    force: fields.force,
    withoutWitness: fields.without_witness,
    primaryClusterAddr: fields.primary_cluster_addr,
    primaryToken: fields.primary_token,
    connect: connectOptions(fields, fields.token),
    id: fields.id,
    ...originOf(call),
    authorize: () =>
      core.replication.authorizeDrOperation(token, path, body, {
        remoteAddress,
        question: accessQuestion(ANY_WORKFLOW, {}, request),
      }),
  });
}
