import { group } from '../command.ts';

export const namespace = group({
  name: 'namespace',
  synopsis: 'Interact with namespaces',
  help: `
Usage: {program} namespace <subcommand> [options] [args]

  Manages namespaces, which have their own mounts, policies, tokens and
  identities. Names are relative to -namespace or VAULT_NAMESPACE.

      $ {program} namespace create engineering
      $ {program} namespace create -namespace=engineering payments
      $ {program} namespace list -namespace=engineering
`,
});
