/** sys/internal: discovery endpoints for the CLI and the Web UI. */
import { declareSys } from '../endpoint.ts';

export const sysInternalUiMounts = declareSys({
  path: 'internal/ui/mounts',
  inNamespaces: true,
  synopsis: 'Mounts that the caller can see.',
  description: `Shows the secrets engines and auth methods that the caller's policies reach. Without a token only mounts
whose listing_visibility is "unauth" are shown, with little about them.`,
  operations: {
    read: {
      summary: 'List the mounts that the caller can see.',
      access: 'unauthenticated',
      refusesEndedToken: true,
      onStandbyNode: 'serve',
    },
  },
});

export const sysInternalUiMount = declareSys({
  path: 'internal/ui/mounts/{path...}',
  inNamespaces: true,
  synopsis: 'The mount that serves a path.',
  description: `Shows the mount below which a path lies, for a caller whose policies reach anything below that mount.
Clients ask it to learn which version of kv they talk to.`,
  fields: { path: { type: 'string', in: 'path', description: 'Any path, for example "secret/app".' } },
  operations: {
    read: {
      summary: 'Show the mount that serves a path.',
      access: 'unauthenticated',
      refusesEndedToken: true,
      onStandbyNode: 'serve',
    },
  },
});

export const sysInternalUiNamespaces = declareSys({
  path: 'internal/ui/namespaces',
  inNamespaces: true,
  synopsis: 'Namespaces that the caller can see.',
  description: 'Lists the descendants in which the caller has any capability.',
  operations: { read: { summary: 'List namespaces.', access: 'unauthenticated', refusesEndedToken: true } },
});

export const sysInternalUiResultantAcl = declareSys({
  path: 'internal/ui/resultant-acl',
  inNamespaces: true,
  synopsis: 'The combined ACL of the caller.',
  description: 'Shows the rules that follow from all policies of the calling token.',
  fields: {
    namespace: {
      type: 'string',
      in: 'query',
      default: '',
      description: 'A descendant namespace: show the rules that apply there.',
    },
  },
  operations: { read: { summary: "Show the caller's rules.", access: 'token', onStandbyNode: 'serve' } },
});

export const sysInternalUiFeatureFlags = declareSys({
  path: 'internal/ui/feature-flags',
  inNamespaces: true,
  synopsis: 'Features that a user interface may ask for.',
  description: 'Lists the names of enabled features. There are none.',
  operations: {
    read: {
      summary: 'List feature flags.',
      access: 'unauthenticated',
      states: ['uninitialized', 'sealed', 'active', 'dr-secondary', 'fenced'],
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysInternalSpecsOpenapi = declareSys({
  path: 'internal/specs/openapi',
  inNamespaces: true,
  synopsis: 'The OpenAPI document of this server.',
  description: 'Describes, as OpenAPI 3, every endpoint below the mounts that the caller can see.',
  fields: {
    generic_mount_paths: {
      type: 'bool',
      in: 'query',
      default: false,
      description: 'Whether paths of mounts are shown as parameters, for code generators.',
    },
  },
  operations: { read: { summary: 'Read the OpenAPI document.', access: 'unauthenticated' } },
});
