import { group } from '../../command.ts';

export const deploy = group({
  name: 'operator deploy',
  synopsis: 'Generates and starts a production deployment',
  help: `
Usage: {program} operator deploy <subcommand> [options] [args]

  Builds a DR pair of two Raft clusters from one description, which names the
  sites, their hosts, the seal and the backup destination. "generate" writes
  the files for each host. After you have started the servers, "up" configures
  them over the API. Neither logs in to a host.
`,
});
