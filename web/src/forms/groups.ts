/** A group of related fields in a long form. Fields are grouped by name patterns, so a newly declared field finds its group. Pure. */
export type FieldGroup = {
  readonly title: string;
  readonly names: readonly string[];
  /** Collapsed at first. */
  readonly folded: boolean;
};

const GROUPS: readonly { readonly title: string; readonly fits: RegExp; readonly folded?: true }[] = [
  { title: 'Connection', fits: /^(?:url|starttls|insecure_tls|certificate|binddn|bindpass|schema)$/ },
  { title: 'Finding users', fits: /^(?:user(?:dn|attr|filter)|upndomain|discoverdn|username_as_alias)$/ },
  {
    title: 'Finding groups',
    fits: /^(?:group(?:dn|attr|filter)|use_token_groups|anonymous_group_search|max_page_size)$/,
  },
  { title: 'Login constraints', fits: /^(?:bound_(?!issuer)|allowed_(?!redirect)|required_)/ },
  { title: 'AWS endpoints', fits: /^(?:(?:iam_|sts_)?endpoint|sts_region|use_sts_.*|max_retries)$/ },
  { title: 'EC2 logins', fits: /^(?:role_tag|allow_instance_migration|disallow_reauthentication)$/ },
  { title: 'Secret IDs', fits: /secret_id/ },
  { title: 'OpenID Connect', fits: /^(?:oidc_|allowed_redirect_uris$|max_age$)/ },
  { title: 'Issuer keys (without OpenID Connect)', fits: /^jw(?:ks|t)_/ },
  { title: 'Logins', fits: /^(?:bound_issuer|default_role)$/ },
  { title: 'Tokens', fits: /^token_(?:policies|ttl|max_ttl)$/ },
  { title: 'More token settings', fits: /^token_(?!reviewer)|^alias_metadata$/, folded: true },
  { title: 'Revoked certificates (OCSP)', fits: /^ocsp_/, folded: true },
  {
    title: 'More connection settings',
    fits: /^client_tls_|^tls_m.._version$|^(?:connection|request)_timeout$/,
    folded: true,
  },
  {
    title: 'Password rotation',
    fits: /^rotation_|_rotation$|^password_policy$|^credential_type$/,
    folded: true,
  },
  { title: 'Clock skew', fits: /_leeway$/, folded: true },
  {
    title: 'More options',
    fits: /_hash$|^local_|^verbose_|^provider_config$|^namespace_|_json_pointer$|^disable_|^use_|^enable_|^case_|^dereference_/,
    folded: true,
  },
];

/** A group of one field gets no title, unless it is collapsed. */
const GROUP_MIN = 2;

/** Groups the field names. Those in no group are shown above all groups. */
export function groupsOf(names: readonly string[]): readonly FieldGroup[] {
  const found = GROUPS.map(({ title, folded = false }, at) => ({
    title,
    folded,
    names: names.filter((name) => GROUPS.findIndex((group) => group.fits.test(name)) === at),
  }));
  return found.filter((group) => group.names.length >= (group.folded ? 1 : GROUP_MIN));
}
