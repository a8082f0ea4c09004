/** The policy that would allow a request (-output-policy). */

/** Paths for which Vault asks for `sudo`, wherever no namespace or custom mount hides them. */
const SUDO_PATHS: readonly RegExp[] = [
  /^auth\/token\/accessors\/?$/,
  /^pki\/root(\/sign-self-issued)?$/,
  /^sys\/storage\/raft\/snapshot-dry-run$/,
  /^sys\/audit(\/.+)?$/,
  /^sys\/auth\/.+$/,
  /^sys\/config\/auditing\/request-headers(\/.+)?$/,
  /^sys\/config\/cors$/,
  /^sys\/config\/ui\/headers(\/.*)?$/,
  /^sys\/leases$/,
  /^sys\/leases\/lookup(\/.*)?$/,
  /^sys\/leases\/revoke-(force|prefix)\/.+$/,
  /^sys\/plugins\/(?:catalog|pins)\/.+$/,
  /^sys\/import\/.+$/,
  /^sys\/raw(\/.+)?$/,
  /^sys\/remount$/,
  /^sys\/replication\/(dr|performance)\/primary\/(enable|demote|disable|secondary-token|rejoin-token|revoke-secondary)$/,
  /^sys\/replication\/(dr|performance)\/secondary\/enable$/,
  /^sys\/replication\/((dr|performance)\/)?reindex$/,
  /^sys\/replication\/(dr|performance)\/(doctor|put-back|stranded)(\/.+)?$/,
  /^sys\/replication\/primary\/secondary-token$/,
  /^sys\/replication\/dr\/backup\/load$/,
  /^sys\/revoke-(force|prefix)\/.+$/,
  /^sys\/rotate$/,
  /^sys\/seal$/,
  /^sys\/step-down$/,
];

const CAPABILITIES: Readonly<Record<string, readonly string[]>> = {
  GET: ['read'],
  PUT: ['create', 'update'],
  POST: ['create', 'update'],
  PATCH: ['patch'],
  SCAN: ['scan'],
  RECOVER: ['recover'],
  DELETE: ['delete'],
};

/**
 * Appended for event subscriptions. The request does not say which paths' events are wanted, and without this rule a subscription
 * stays silent.
 */
const EVENTS_HINT = `# Events also need a rule for the paths that they concern, such as:
# path "secret/data/team/*" {
#   capabilities          = ["list", "subscribe"]
#   subscribe_event_types = ["kv*"]
# }`;

/** Returns the policy text for a request. `path` is below `/v1/`. */
export function samplePolicy(method: string, path: string, list: boolean): string {
  const capabilities = [...(list ? ['list'] : (CAPABILITIES[method] ?? []))];
  if (SUDO_PATHS.some((sudo) => sudo.test(path))) capabilities.push('sudo');
  const rule = `path "${path}" {\n  capabilities = [${capabilities.map((name) => `"${name}"`).join(', ')}]\n}`;
  return /(?:^|\/)sys\/events\/subscribe\//.test(path) ? `${rule}\n${EVENTS_HINT}` : rule;
}
