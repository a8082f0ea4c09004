/** sys/capabilities: the capabilities of a token on given paths. */
import { declareSys, type Field } from '../endpoint.ts';
import { SERVED_LOCALLY } from './placements.ts';

const PATHS = {
  paths: { type: 'list', description: 'Paths to check.' },
  path: {
    type: 'list',
    description: 'Paths to check; the older name of "paths".',
    sameAs: 'paths',
    deprecated: true,
  },
} as const satisfies Readonly<Record<string, Field>>;

const RESPONSE_HELP = `The response has one list of capabilities for each path, and for a single path repeats it as
"capabilities". "deny" means no access, "root" means full access.`;

export const sysCapabilities = declareSys({
  path: 'capabilities',
  inNamespaces: true,
  synopsis: 'Shows what a token may do on paths.',
  description: RESPONSE_HELP,
  fields: {
    token: { type: 'string', pasted: true, description: 'The token in question.', sensitive: true },
    ...PATHS,
  },
  operations: {
    update: { summary: 'Show the capabilities of a token.', access: 'token', ...SERVED_LOCALLY },
  },
});

export const sysCapabilitiesSelf = declareSys({
  path: 'capabilities-self',
  inNamespaces: true,
  synopsis: 'Shows what the calling token may do on paths.',
  description: RESPONSE_HELP,
  fields: {
    token: {
      type: 'string',
      pasted: true,
      description: 'Ignored: it is the calling token.',
      sensitive: true,
      deprecated: true,
    },
    namespace: { type: 'string', default: '', description: 'A descendant namespace in which the paths are.' },
    ...PATHS,
  },
  operations: {
    update: { summary: 'Show the capabilities of the calling token.', access: 'token', ...SERVED_LOCALLY },
  },
});

export const sysCapabilitiesAccessor = declareSys({
  path: 'capabilities-accessor',
  inNamespaces: true,
  synopsis: 'Shows what the token behind an accessor may do on paths.',
  description: RESPONSE_HELP,
  fields: {
    accessor: { type: 'string', pasted: true, description: 'Accessor of the token in question.' },
    ...PATHS,
  },
  operations: {
    update: {
      summary: 'Show the capabilities of a token by its accessor.',
      access: 'token',
      ...SERVED_LOCALLY,
    },
  },
});
