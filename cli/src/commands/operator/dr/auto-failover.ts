import { group } from '../../../command.ts';

export const autoFailover = group({
  name: 'operator dr auto-failover',
  synopsis: 'Manages automatic failover with a witness',
  help: `
Usage: {program} operator dr auto-failover <subcommand> [options]

  With a witness at a third site, a DR secondary can promote itself when the
  primary is lost. It is off by default. Both clusters need the same "witness"
  block in their configuration file.

  Record what would happen, without failing over:

      $ {program} operator dr auto-failover configure -mode=observe

  Turn it on, and check that it is armed:

      $ {program} operator dr auto-failover configure -mode=on
      $ {program} operator dr auto-failover status

  Pause it for maintenance:

      $ {program} operator dr auto-failover pause
      $ {program} operator dr auto-failover resume
`,
});
