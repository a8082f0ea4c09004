/**
 * The listener, mount and audit settings of Vault 2.0.1 and OpenBao 2.7, and what becomes of each here. The names are from their
 * source code. tests/proof/hosts/vault-fields.test.ts looks for further listener settings in their programs.
 */

/** Settings by name, each with a value that asks for something. `a.b` is `b` inside the block or object `a`. */
type Examples = Readonly<Record<string, unknown>>;

export type Decisions = {
  /** By the test that shows their effect. */
  readonly obeyed: Readonly<Record<string, Examples>>;
  /** A release has accepted them, so they get a warning. */
  readonly warned: Examples;
  readonly refused: Examples;
};

const each = (names: string, value: unknown): Examples =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, value]));

export const TCP_LISTENER: Decisions = {
  obeyed: {
    'server/src/http/tls.system.test.ts': {
      address: '127.0.0.1:9000',
      tls_disable: true,
      tls_client_ca_file: 'other.pem',
      tls_min_version: 'tls13',
      tls_max_version: 'tls12',
      tls_cipher_suites: 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
      ...each('tls_require_and_verify_client_cert tls_disable_client_certs', true),
    },
    'tools/cluster/node.ts': {
      cluster_address: '127.0.0.1:9001',
      ...each('tls_cert_file tls_key_file', 'other.pem'),
    },
    'server/src/http/listener-settings.system.test.ts': {
      tls_auto_reload: true,
      tls_key_exchange_preferences: ['X25519'],
      ...each('tls_auto_reload_interval http_write_timeout http_idle_timeout', '10s'),
      role: 'metrics_only',
      'telemetry.metrics_path': '/metrics',
    },
    'server/src/http/edge.system.test.ts': {
      ...each(
        `max_request_size max_json_depth max_json_string_value_length max_json_object_entry_count
        max_json_array_element_count max_json_token max_request_json_strings max_token_header_size`,
        9,
      ),
      ...each('max_request_duration http_read_header_timeout http_read_timeout', '2s'),
      ...each(
        `require_request_header disable_replication_status_endpoints
        telemetry.unauthenticated_metrics_access telemetry.disallow_metrics telemetry.metrics_only`,
        true,
      ),
      custom_response_headers: { default: { 'X-A': ['a'] } },
    },
    'server/src/http/proxied-connections.system.test.ts': {
      proxy_protocol_behavior: 'use_always',
      proxy_protocol_authorized_addrs: '10.0.0.2',
    },
    'server/src/http/forwarded-for.system.test.ts': {
      x_forwarded_for_authorized_addrs: '10.0.0.2',
      x_forwarded_for_hop_skips: 1,
      ...each('x_forwarded_for_reject_not_present x_forwarded_for_reject_not_authorized', false),
      x_forwarded_for_client_cert_header: 'Other',
    },
    'server/src/http/certificate-header.test.ts': {
      ...each(
        'x_forwarded_for_client_cert_decoders x_forwarded_for_client_cert_header_decoders',
        'Envoy,PEM',
      ),
      x_forwarded_for_client_cert_keep_not_forwarded: true,
    },
    'tests/acceptance/hardened.test.ts': each('redact_addresses redact_cluster_name redact_version', true),
    'server/src/http/forward.system.test.ts': { chroot_namespace: 'red' },
  },
  warned: {
    ...each(
      `tls_acme_ca_directory tls_acme_ca_root tls_acme_cache_path tls_acme_challenge_host tls_acme_domains tls_acme_eab_key_id
      tls_acme_eab_mac_key tls_acme_email tls_acme_key_type tls_acme_test_ca_directory tls_acme_alpn_challenge_port
      tls_acme_http_challenge_port purpose cors_allowed_origins cors_allowed_headers`,
      'a',
    ),
    ...each(
      `tls_acme_disable_alpn_challenge tls_acme_disable_http_challenge tls_prefer_server_cipher_suites cors_enabled
      cors_allow_credentials disable_request_limiter x_forwarded_for_client_cert_keep_unauthorized
      profiling.unauthenticated_pprof_access inflight_requests_logging.unauthenticated_in_flight_requests_access`,
      true,
    ),
    ...each('agent_api proxy_api', { enable_quit: true }),
    max_request_json_memory: -1,
  },
  refused: each('disable_unauthed_rekey_endpoints disable_unauthed_generate_root_endpoints', true),
};

/** Besides those of a TCP listener. */
export const UNIX_LISTENER: Decisions = {
  obeyed: {
    'server/src/http/tls.system.test.ts': { socket_mode: '600' },
    'server/src/http/listener-settings.system.test.ts': each('socket_user socket_group', '0'),
  },
  warned: { proxy_protocol_behavior: 'use_always', proxy_protocol_authorized_addrs: '10.0.0.2' },
  refused: {},
};

/** As a built-in auth method is enabled. A tune has the same names without `config.`. */
export const MOUNT: Decisions = {
  obeyed: {
    'core/src/requests/system/mount-settings.test.ts': {
      type: 'userpass',
      description: 'a',
      ...each('config.default_lease_ttl config.max_lease_ttl', '1h'),
      ...each('config.audit_non_hmac_request_keys config.audit_non_hmac_response_keys', ['a']),
      'config.listing_visibility': 'unauth',
      'config.token_type': 'batch',
    },
    'core/src/requests/system/unsupported-whole.test.ts': {
      'config.user_lockout_config': { lockout_threshold: 2 },
    },
    'core/src/requests/system/plugins/external.test.ts': {
      ...each('plugin_name config.plugin_name', 'userpass'),
      ...each('plugin_version config.plugin_version', ''),
    },
    'core/src/requests/kernel/forwarding/local-mounts.slow.test.ts': { local: true },
  },
  warned: {
    ...each('seal_wrap external_entropy_access config.force_no_cache config.override_pinned_version', true),
    // An external plugin gets these three: core/src/scenarios/plugin-mounts.slow.test.ts.
    ...each('config.passthrough_request_headers config.allowed_response_headers', ['X-A']),
    'options.leased_passthrough': 'true',
  },
  refused: {
    ...each('config.allowed_managed_keys config.delegated_auth_accessors', ['a']),
    'config.identity_token_key': 'a',
    'config.trim_request_trailing_slashes': true,
  },
};

/** Options by the type of their device. OpenBao's type `http` and its `audit` stanza are refused as a whole. */
export const AUDIT_DEVICE: Readonly<Record<string, Decisions>> = {
  file: {
    obeyed: {
      'core/src/model/audit/audit.test.ts': {
        ...each('log_raw elide_list_responses skip_test', 'true'),
        hmac_accessor: 'false',
        format: 'json',
      },
      'core/src/model/audit/selection.test.ts': {
        filter: 'operation == "read"',
        fallback: 'true',
        exclude: '[{"fields":["/request/data"]}]',
      },
      'server/src/audit/file.system.test.ts': { ...each('file_path path', 'log'), mode: '0640' },
    },
    warned: each('uri headers', 'a'),
    refused: { prefix: 'a', format: 'jsonx' },
  },
  socket: {
    obeyed: {
      'server/src/audit/sockets/sockets.system.test.ts': {
        address: 'a:1',
        socket_type: 'udp',
        write_timeout: '1s',
      },
    },
    warned: {},
    refused: {},
  },
  syslog: {
    obeyed: { 'server/src/audit/sockets/sockets.system.test.ts': { facility: 'LOCAL3', tag: 'a' } },
    warned: {},
    refused: {},
  },
};

/** Without the blocks that they stand in. */
export function namesIn({ obeyed, warned, refused }: Decisions): readonly string[] {
  return [...Object.values(obeyed), warned, refused].flatMap(Object.keys).flatMap((name) => name.split('.'));
}
