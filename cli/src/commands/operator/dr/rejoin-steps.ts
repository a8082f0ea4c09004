/** The commands that rejoin a replaced primary as a secondary. */
import type { TlsNames } from '../../../client/tls-files.ts';

/**
 * Returns the instructions as text. `tls` has the CA settings that this command needed to trust the API; the server needs the
 * same for the API of the new primary.
 */
export function rejoinSteps(program: string, tls: TlsNames): string {
  const hasCustomCa = [tls.caCert, tls.caCertBytes, tls.caPath].some((name) => name !== '');
  const caArgument = hasCustomCa ? ` \\\n           ca_file="${tls.caCert || '/path/ca.pem'}"` : '';
  const note = hasCustomCa
    ? '\n\n     ca_file is a path on this server: the CA certificate for the API of the new primary.'
    : '';
  return `To rejoin this cluster as a DR secondary of the new primary:

       ${program} operator dr follow

Or step by step:

  1. Here, with the keys of this cluster:
       token=$(${program} operator dr token)
       ${program} write sys/replication/dr/primary/demote dr_operation_token="$token"
  2. On the new primary, as an administrator:
       ${program} write sys/replication/dr/primary/secondary-token id="..."
  3. Here, with the wrapping token of step 2:
       ${program} write sys/replication/dr/secondary/update-primary \\
           dr_operation_token="$token" token="..."${caArgument}${note}`;
}
