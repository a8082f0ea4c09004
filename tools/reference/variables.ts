/** The environment variables of the command line that belong to no flag. A test compares them with the sources. */
export const VARIABLES: readonly (readonly [names: string, meaning: string])[] = [
  ['VAULT_TOKEN', 'The token to use. Takes precedence over the one that `login` stored.'],
  ['VAULT_TOKEN_PATH', 'File in which `login` stores the token. The default is `~/.vault-token`.'],
  ['VAULT_CONFIG_PATH', 'File that may name a `token_helper`. The default is `~/.vault`.'],
  ['VAULT_CACERT_BYTES', 'CA certificates to trust, as PEM text.'],
  ['VAULT_HEADERS', 'A JSON object of headers to add to each request, like `-header`.'],
  ['VAULT_CLIENT_TIMEOUT', 'Time limit of a request. The default is `60s`.'],
  ['VAULT_MAX_RETRIES', 'How often a failed request is retried. The default is 0.'],
  [
    'VAULT_PROXY_ADDR VAULT_HTTP_PROXY',
    'Proxy for all requests. Overrides the standard proxy variables, including `NO_PROXY`.',
  ],
  ['HTTPS_PROXY HTTP_PROXY NO_PROXY', 'The standard proxy settings, also in lowercase.'],
  ['VAULT_CLI_NO_COLOR NO_COLOR', 'Any value disables colors.'],
  ['VAULT_AUTH_GITHUB_TOKEN', 'Personal access token for a GitHub login.'],
  ['VAULT_LDAP_PASSWORD', 'Password for an LDAP login.'],
  ['LOGNAME USER', 'Default username for an LDAP login.'],
  ['VAULT_SOURCE_TOKEN', 'Token for the source cluster of an import or a warm standby.'],
  [
    'AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AWS_REGION AWS_DEFAULT_REGION',
    'Credentials and region for an AWS login, and for backup commands that name an S3 bucket.',
  ],
  ['AWS_ACCESS_KEY AWS_SECRET_KEY', 'Legacy names of the credentials, for an AWS login only.'],
  ['AWS_ENDPOINT_URL_S3 AWS_ENDPOINT_URL', 'S3 endpoint for backup commands that name a bucket.'],
  ['XDG_CACHE_HOME', 'Parent of the `holdfast` cache directory. The default is `~/.cache`.'],
];
