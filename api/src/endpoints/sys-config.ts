/** Settings of the HTTP interface that are kept in the storage. */
import { declareSys } from '../endpoint.ts';
import { FORWARDED_WRITE } from './placements.ts';

export const sysConfigCors = declareSys({
  path: 'config/cors',
  synopsis: 'Configures CORS.',
  description: `Shows, sets or removes the rules of cross-origin requests. Origins are compared as they are; "*" alone
allows all.`,
  fields: {
    allowed_origins: { type: 'list', description: 'Origins such as "https://example.com", or "*" alone.' },
    allowed_headers: { type: 'list', description: 'Request headers to allow beyond the standard ones.' },
  },
  operations: {
    read: { summary: 'Show the rules of cross-origin requests.', access: 'sudo' },
    update: { summary: 'Allow cross-origin requests.', access: 'sudo', ...FORWARDED_WRITE },
    delete: { summary: 'Refuse cross-origin requests.', access: 'sudo', ...FORWARDED_WRITE },
  },
});

export const sysConfigGroupPolicyApplication = declareSys({
  path: 'config/group-policy-application',
  synopsis: 'Sets where the policies of groups apply.',
  description:
    'By default the policies of a group apply to its members from the same namespace and from its ancestors. In the mode "any" they apply to all.',
  fields: {
    group_policy_application_mode: { type: 'string', description: '"within_namespace_hierarchy" or "any".' },
  },
  operations: {
    read: { summary: 'Show the mode.', access: 'token' },
    update: { summary: 'Set the mode.', access: 'token', status: 204, onPerformanceSecondary: 'forward' },
  },
});

export const sysConfigUiHeaders = declareSys({
  path: 'config/ui/headers',
  synopsis: 'Lists the headers set for the Web UI.',
  description: 'Lists the names of the response headers that are set for the Web UI.',
  operations: { list: { summary: 'List header names.', access: 'sudo' } },
});

export const sysConfigUiHeader = declareSys({
  path: 'config/ui/headers/{header}',
  synopsis: 'A response header of the Web UI.',
  description: 'Shows, sets or removes a response header that the Web UI is served with.',
  fields: {
    header: { type: 'string', in: 'path', compared: 'caseless', description: 'Name of the header.' },
    values: { type: 'list', description: 'Values of the header.' },
    multivalue: {
      type: 'bool',
      in: 'query',
      default: false,
      description: 'Show all values instead of the first.',
    },
  },
  operations: {
    read: { summary: 'Show a header.', access: 'sudo' },
    update: { summary: 'Set a header.', access: 'sudo', onPerformanceSecondary: 'forward' },
    delete: { summary: 'Remove a header.', access: 'sudo', status: 204, onPerformanceSecondary: 'forward' },
  },
});
