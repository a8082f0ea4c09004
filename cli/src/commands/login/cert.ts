/** Logging in with a TLS client certificate. */

import type { LoginMethod } from './methods.ts';
import { logIn } from './send-login.ts';

export const certMethod: LoginMethod = {
  help: `
Usage: {program} login -method=cert [CONFIG K=V...]

  Logs in with a TLS client certificate. Set the certificate and its key with
  -client-cert and -client-key, or with VAULT_CLIENT_CERT and
  VAULT_CLIENT_KEY.

      $ {program} login -method=cert -client-cert=cert.pem -client-key=key.pem

Configuration:

  name=<string>
      The role. The default is the first role that trusts the certificate.
`,
  login: ({ client, config, mount }) =>
    logIn(client, `auth/${mount}/login`, { name: config.get('name') ?? '' }),
};
