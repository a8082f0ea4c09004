/** The limits of the system, with their units. Numbers without a source are our own choice. */

/** Largest request body in bytes (Vault's default max_request_size, 32 MiB). */
export const REQUEST_BODY_BYTES_MAX: number = 32 * 1024 * 1024;
/** Deepest nesting of a JSON body (Vault 1.20 limits JSON depth; CVE-2025-6203). */
export const JSON_DEPTH_MAX = 64;
/** Most fields and elements of a JSON body whose fields the endpoint declares. */
export const JSON_KEYS_MAX = 10_000;
/** Longest string in such a body, bytes. */
export const JSON_STRING_BYTES_MAX: number = 1024 * 1024;
/** Longest request path, bytes. */
export const PATH_BYTES_MAX = 4096;
/** Largest single stored entry, bytes (Vault's integrated storage default, 1 MiB). */
export const ENTRY_BYTES_MAX: number = 1024 * 1024;
/** The upper bound of `max_entry_size`: an entry shares its WAL entry with the other writes of its request. */
export const ENTRY_BYTES_CONFIGURED_MAX: number = 8 * 1024 * 1024;
/** Most operations in one WAL entry. */
export const RECORD_OPS_MAX = 4096;
/** Largest WAL entry, bytes. */
export const RECORD_BYTES_MAX: number = 16 * 1024 * 1024;
/** Most transactions in one durable commit. */
export const GROUP_COMMIT_TRANSACTIONS_MAX = 256;
/** How often a transaction is run again after a conflict before it runs alone. */
export const TRANSACTION_RETRIES_MAX = 8;
/** Largest frame on a replication link, bytes. */
export const FRAME_BYTES_MAX: number = 32 * 1024 * 1024;
/** Largest frame that a secondary sends, bytes: its first message, with a history of EPOCHS_MAX epochs. */
export const REQUEST_FRAME_BYTES_MAX: number = 8 * 1024 * 1024;
/** Interval of heartbeats on a replication link, ms. */
export const HEARTBEAT_MS = 1000;
/** How long idle replication may go without persisting its state, ms. On Raft each write syncs several files of every node. */
export const IDLE_SAVE_MS = 1_800_000;
/** A link that was silent for this long is dead, ms. */
export const LINK_SILENCE_MS_MAX = 10_000;
/** Most live secondaries of a primary. */
export const SECONDARIES_MAX = 128;
/** Longest HCL source (a policy, the configuration file), UTF-16 units. */
export const HCL_CHARACTERS_MAX: number = 4 * 1024 * 1024;
/** Deepest nesting of an HCL source. */
export const HCL_DEPTH_MAX = 64;
/**
 * Most fields and elements in a free-form JSON body, such as a batch to encrypt, and in one object or list of it. Vault allows
 * 10,000 in one; a field costs some 100 bytes of memory and 0.2 µs.
 */
export const JSON_FREE_FORM_FIELDS_MAX = 250_000;
export const JSON_FREE_FORM_CONTAINER_FIELDS_MAX = 25_000;
/**
 * Longest string in a free-form body, UTF-16 units. Its base64 is decoded in one step of some 10 ms. The ciphertext of 3 MiB
 * fits.
 */
export const JSON_FREE_FORM_STRING_MAX: number = 4 * 1024 * 1024 + 1024;
/** Most fields and elements of a stored document: V8 enumerates the keys of an object in one step, of some 5 ms. */
export const DOCUMENT_FIELDS_MAX = 15_000;
/** Longest TTL or period, ms: the largest whole seconds of Go's time.Duration (about 292 years). */
export const DURATION_MS_MAX = 9_223_372_036_000;
/** Longest token or JWT a client may present, bytes (batch tokens and JWTs carry their content). */
export const TOKEN_TEXT_BYTES_MAX: number = 8 * 1024;
/** Deepest chain of parents of a token: every lookup walks it. */
export const TOKEN_DEPTH_MAX = 128;
/** Most rows that one step of token or lease cleanup removes. It is below RECORD_OPS_MAX by the rows of one token. */
export const REVOCATION_ROWS_MAX = 2000;
/** Most rows a request itself removes when it revokes; the expiry job does the rest. */
export const REVOCATION_INLINE_ROWS_MAX = 64;
/** How long an unfinished key ceremony keeps its valid shares after the last one was submitted, ms. */
export const COLLECTED_SHARES_MS_MAX: number = 24 * 60 * 60 * 1000;
/** Invalid shares that one address may submit per window before it is refused with 429. */
export const WRONG_SHARES_PER_ADDRESS_MAX = 30;
/** Invalid shares per window from all addresses together. */
export const WRONG_SHARES_MAX = 300;
/** Key ceremonies that one address may start per window. It may cancel as many without their nonce. */
export const ATTEMPTS_PER_ADDRESS_MAX = 10;
/** The limit on such starts and cancellations for all addresses together. */
export const ATTEMPTS_MAX = 60;
/** Window of the limits above, ms. */
export const CEREMONY_WINDOW_MS: number = 60 * 1000;
/** Addresses that each of these limits tracks. Beyond that, only the limit for all addresses applies. */
export const CEREMONY_ADDRESSES_MAX = 1024;
/** How often the revocation of a secret is tried before its lease is irrevocable (Vault: 6). */
export const LEASE_REVOKE_ATTEMPTS_MAX = 6;
/** Tokens, and leases, that are counted for the gauges; counting more would read the disk for too long. */
export const USAGE_ROWS_MAX = 1_000_000;
/** Most epochs in a cluster's history: a promotion a day for a century is less. */
export const EPOCHS_MAX = 50_000;
/** Most cluster addresses that one side announces. */
export const SECONDARY_ADDRESSES_MAX = 16;
/** Most WAL entries and bytes in one shipped batch; a single larger entry is sent alone. Each side handles a frame in one step. */
export const SHIP_RECORDS_MAX = 4096;
export const SHIP_BYTES_MAX: number = 256 * 1024;
/**
 * Limits on the backlog that a DR secondary has stored but not yet applied, in key writes and in bytes. A promotion waits for all
 * of it.
 */
export const INBOX_OPS_MAX = 400_000;
export const INBOX_BYTES_MAX: number = 256 * 1024 * 1024;
/** Most trie nodes in one request of a Merkle sync, and most pairs in one leaf. */
export const TRIE_NODES_MAX = 256;
export const TRIE_LEAF_MAX = 65_536;
/** Digits of a key hash. */
export const TRIE_PATH_MAX = 64;
/** Longest text in a frame of a replication link, and longest storage key in one, bytes. */
export const FRAME_TEXT_BYTES_MAX = 1024;
export const FRAME_KEY_BYTES_MAX = 65_535;
/** Most entries in one response of a Merkle sync. It is also limited by `SHIP_BYTES_MAX`. */
export const FETCH_KEYS_MAX = 4096;
/** Subtries of at most this many entries are fetched whole when the secondary has nothing there. */
export const FETCH_RANGE_ENTRIES_MAX = 4096;
/** Most outstanding requests of one Merkle sync. */
export const SYNC_REQUESTS_MAX = 4;
/** Rounds of comparison after which a sync that does not converge stops (R16). */
export const SYNC_ROUNDS_MAX = 8;
/** Bytes and entries of WAL that a primary retains for live secondaries before it lets one fall behind (R19). */
export const LOG_RETAINED_BYTES_MAX: number = 1024 * 1024 * 1024;
export const LOG_RETAINED_RECORDS_MAX = 1_000_000;
/** WAL entries that are retained even when every secondary has them, so that short gaps never need a Merkle sync. */
export const LOG_RETAINED_RECORDS_MIN = 10_000;
/** A secondary that was not seen for this long no longer prevents WAL truncation, ms. */
export const SECONDARY_ABSENT_MS_MAX: number = 24 * 60 * 60 * 1000;
/** Waits between attempts to reach the primary, ms: doubled from the first to the last. */
export const RECONNECT_MS_MIN = 100;
export const RECONNECT_MS_MAX = 1000;
/** Wait before reconnecting to a primary that refused the connection, ms. */
export const RECONNECT_REFUSED_MS = 5000;
/** Interval between attempts to notify a former primary of its successor, ms; several may be in flight. */
export const ANNOUNCE_MS = 500;
export const ANNOUNCEMENTS_MAX = 10;
/**
 * Longest wait of a primary's startup check for its secondaries, ms. Above RECONNECT_MS_MAX and
 * ANNOUNCE_MS by the time that connecting takes between distant sites.
 */
export const STARTUP_CHECK_MS_MAX = 2000;
/**
 * A primary that was paused for this long (a stopped process, a suspended or migrated machine) checks with its secondaries as
 * after a start, ms. Three heartbeats.
 */
export const PROCESS_PAUSE_MS: number = 3 * HEARTBEAT_MS;
/** Timeout for connecting and for the first response, ms. */
export const CONNECT_MS_MAX = 5000;
/** Most bytes of values in one page of an export of stranded writes; a single larger WAL entry is sent alone. */
export const STRANDED_EXPORT_BYTES_MAX: number = 4 * 1024 * 1024;
/** Longest wait of a demotion for secondaries to receive the last WAL entries, ms. */
export const DEMOTE_DRAIN_MS_MAX = 5000;
/** Longest wait of a switchover for long requests, and the least that a planned stop leaves to calls that began during it, ms. */
export const REQUESTS_DRAIN_MS_MAX = 5000;
/** Longest wait of a planned stop for calls that may have changed an external system, ms. */
export const CALLS_DRAIN_MS_MAX = 30_000;
/** Links that one primary serves at the same time. */
export const LINKS_MAX = 256;
/** Most links with the same certificate: a link, the one it replaces, and those of an activation attempt. */
export const LINKS_PER_CERTIFICATE_MAX = 4;
/** Most unauthenticated connections on the cluster port; one more closes the oldest. */
export const HANDSHAKES_MAX = 512;
/** Memory for the policies that were written or compiled last, with their texts. */
export const POLICY_TEXT_CACHE_BYTES_MAX: number = 6 * 1024 * 1024;
/** Writes that the ledger remembers to find conflicts; a transaction older than all of them runs again. */
export const RECENT_WRITES_MAX = 32_768;
/** Newest WAL entries kept in memory for followers that are close behind, bytes. */
export const LOG_TAIL_BYTES_MAX: number = 8 * 1024 * 1024;
/** The size of that WAL tail on a node's own disk, where lost entries are never rewritten from memory. */
export const LOG_TAIL_OWN_DISK_BYTES_MAX: number = 1024 * 1024;
/** Rows deleted in one commit when old data is cleared away. */
export const SWEEP_ROWS_MAX = 1024;
/** Entries that one `fetch` of the ledger reads at the same time. */
export const FETCH_PARALLEL_MAX = 64;
/** Largest head of an HTTP request (request line and headers), bytes. */
export const HTTP_HEAD_BYTES_MAX: number = 64 * 1024;
/** Most headers of an HTTP request. Vault Proxy adds two to its subscription at each attempt to reconnect. */
export const HTTP_HEADERS_MAX = 2000;
/** Largest form-encoded body, bytes: it is parsed in one step. */
export const HTTP_FORM_BYTES_MAX: number = 1024 * 1024;
/** Most parameters of a query string. */
export const HTTP_QUERY_PARAMETERS_MAX = 256;
/** Most open client connections of one listener. */
export const HTTP_CONNECTIONS_MAX = 4096;
/** Requests that tenants share on the main thread, and on all request workers together. */
export const MAIN_REQUESTS_MAX = 3584;
export const WORKER_REQUESTS_MAX = 2048;
/** Main-thread requests that may be waiting for an external system or for slow work. One path gets over 1,000. */
export const CALLS_MAX = 3072;
/** Most requests that a node with one listener handles at the same time; more get 503. */
export const HTTP_REQUESTS_IN_FLIGHT_MAX: number = MAIN_REQUESTS_MAX + WORKER_REQUESTS_MAX;
/** Most forwarded requests whose bodies the active node awaits. A further one ends the oldest. */
export const FORWARDED_BODIES_MAX = 1024;
/** Largest body on a listener without `max_request_size`, and of a call to a performance primary, bytes. */
export const HTTP_BODIES_BYTES_MAX: number = 256 * 1024 * 1024;
/** Most memory for the bodies, reads and unsent responses of all requests (charge.ts), bytes. */
export const REQUEST_MEMORY_BYTES_MAX: number = 2 * 1024 * 1024 * 1024;
/** How long requests in flight may continue after a shutdown begins, ms. */
export const SHUTDOWN_MS_MAX = 10_000;
/** Largest file of the web interface, bytes. */
export const UI_FILE_BYTES_MAX: number = 8 * 1024 * 1024;
/** Most files of the web interface. */
export const UI_FILES_MAX = 2000;
/** Most entity IDs in one request. The members of a group share one WAL entry, with 39 bytes each. */
export const ENTITY_IDS_MAX = 200_000;
/** Most groups that an entity may belong to, including through nested groups. */
export const GROUPS_OF_ENTITY_MAX = 1000;
/** Lengths a password policy may ask for, characters (Vault's bounds). */
export const PASSWORD_LENGTH_MIN = 4;
export const PASSWORD_LENGTH_MAX = 100;
/** Most rules of a password policy, and most characters of one rule. */
export const PASSWORD_RULES_MAX = 100;
export const PASSWORD_CHARSET_MAX = 2000;
/** Most paths in one capabilities request. */
export const CAPABILITY_PATHS_MAX = 1000;
/** Most rows that a token's revocation removes inline when one transaction revokes many tokens. */
export const REVOCATION_BULK_ROWS_MAX = 8;
/** Most leases that revoke-prefix ends in one transaction; each touches at most about 20 rows. */
export const REVOCATION_LEASES_INLINE_MAX = 100;
/** Most revocations of prefixes that may be under way at a time: every token lookup reads their list. */
export const REVOKED_PREFIXES_MAX = 128;
/** Memory of an audit device for the cached token fields of its entries: some 3,000 tokens. */
export const AUDIT_TOKENS_BYTES_MAX: number = 6 * 1024 * 1024;
/** Memory for the barrier's cache of plaintext entries: 12,000 secrets of 300 bytes with their histories. */
export const BARRIER_CACHE_BYTES_MAX: number = 24 * 1024 * 1024;
/** Memory for the barrier's cache of listings: 100,000 short names. */
export const LISTING_CACHE_BYTES_MAX: number = 6 * 1024 * 1024;
/** Memory for what is derived from entries: compiled policies, groups, and the rights of callers. */
export const DERIVED_CACHE_BYTES_MAX: number = 80 * 1024 * 1024;
/** Cost of bcrypt for stored passwords (Go's default, about 70 ms). */
export const PASSWORD_HASH_COST = 10;
/** Longest password, bytes: bcrypt reads no more. */
export const PASSWORD_BYTES_MAX = 72;
/** Longest user name, bytes. */
export const USER_NAME_BYTES_MAX = 512;
/** Longest role id and secret id of AppRole, bytes (Vault's limit). */
export const CREDENTIAL_BYTES_MAX = 4096;
/** Most user names whose failed logins are counted. */
export const LOCKOUT_NAMES_MAX = 20_000;
/** Most audit devices. */
export const AUDIT_DEVICES_MAX = 16;
/** Most request headers that audit lines may show. */
export const AUDITED_HEADERS_MAX = 64;
/** Pause before an audit device that could not be opened is tried again, ms. */
export const AUDIT_REOPEN_MS = 1000;
/** How often a failing audit device is logged again, ms. */
export const AUDIT_REMINDER_MS = 60_000;
/** Lines that may wait for one audit device; more are refused. */
export const AUDIT_LINES_WAITING_MAX = 10_000;
/** How long a node holds the leader lease after acquiring or renewing it, ms: a dead node is replaced in under 2 s. */
export const LEASE_MS = 1500;
/**
 * The leader lease on Raft storage, ms, multiplied by `performance_multiplier`: it outlasts a pause of 2 s, and a dead node is
 * replaced within 3 s.
 */
export const RAFT_LEASE_MS = 2500;
/** How often the active node renews the leader lease, ms: two renewals may fail. */
export const LEASE_RENEW_MS = 400;
/** Bounds of a standby node's random pause between attempts to acquire the leader lease, ms. */
export const LEASE_TRY_MS_MIN = 100;
export const LEASE_TRY_MS_MAX = 250;
/** How often a node sends its heartbeat and checks for changes that the active node made to the cluster, ms. */
export const NODE_ECHO_MS = 1000;
/** How often a node checks that its database is reachable, ms. */
export const STORAGE_CHECK_MS = 500;
/** How long a node waits after a step-down before it competes for the leader lease again, ms. */
export const STEP_DOWN_MS = 2000;
/** Longest wait of a request for an active node, ms: a takeover takes 2 s. */
export const ACTIVE_NODE_WAIT_MS_MAX = 5000;
/** Memory for a node's latest unreplicated writes (below own/), which it writes again if its database loses them, bytes. */
export const OWN_MEMORY_BYTES_MAX: number = 1024 * 1024;
