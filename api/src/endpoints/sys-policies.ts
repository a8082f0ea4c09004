/** ACL policies, under their present and their old path, and password policies. */

import { declareSys, type Field } from '../endpoint.ts';
import { POLICY_SEMANTICS } from '../policy-semantics.ts';
import { FORWARDED_WRITE, SERVED_LOCALLY } from './placements.ts';

const NAME = {
  type: 'string',
  in: 'path',
  compared: 'policy',
  description: 'Name of the policy; names are lowercased.',
} as const satisfies Field;

const POLICY = {
  type: 'string',
  description: 'The rules, in HCL or JSON, plain or base64.',
} as const satisfies Field;

const SEMANTICS = {
  type: 'string',
  choices: POLICY_SEMANTICS,
  description:
    'Whose rules for lists and templates apply. A migration sets it, and a write without it keeps it.',
} as const satisfies Field;

const SETTINGS = {
  expiration: { type: 'string', description: 'When the policy expires, in RFC 3339 or Unix seconds.' },
  ttl: {
    type: 'duration',
    description:
      'Time until the policy expires, in place of "expiration". 0 sets none. A write without both keeps the expiration.',
  },
  cas: { type: 'int', description: 'Write only if this is the current version; -1 or 0 for a new policy.' },
  cas_required: { type: 'bool', description: 'Require "cas" in this write and the next one.' },
  allow_slashes_in_identity_templates: { type: 'bool', description: 'Let template values contain "/".' },
  allow_wildcards_in_identity_templates: {
    type: 'bool',
    description: 'Let template values contain "*" and "+", which then act as wildcards.',
  },
  semantics: SEMANTICS,
} as const satisfies Record<string, Field>;

export const sysPoliciesAcl = declareSys({
  path: 'policies/acl',
  inNamespaces: true,
  synopsis: 'Lists the ACL policies.',
  description: 'Lists every ACL policy that can be given to a token, "root" included.',
  operations: { list: { summary: 'List the ACL policies.', access: 'token', onStandbyNode: 'serve' } },
});

export const sysPoliciesAclName = declareSys({
  path: 'policies/acl/{name...}',
  inNamespaces: true,
  synopsis: 'Reads, writes and deletes an ACL policy.',
  description: `An ACL policy defines which paths may be used, and how:

  path "secret/data/team/*" {
    capabilities = ["create", "read", "update", "list"]
  }

A changed policy applies immediately to every token that has it. The policies "root", "response-wrapping" and
"control-group" cannot be changed, and "default" cannot be deleted.`,
  fields: { name: NAME, policy: POLICY, ...SETTINGS },
  operations: {
    read: { summary: 'Read an ACL policy.', access: 'token', onStandbyNode: 'serve' },
    update: { summary: 'Write an ACL policy.', access: 'token', ...FORWARDED_WRITE },
    patch: {
      summary: 'Change some fields of an ACL policy.',
      access: 'token',
      onPerformanceSecondary: 'forward',
    },
    delete: { summary: 'Delete an ACL policy.', access: 'token', ...FORWARDED_WRITE },
  },
});

export type PolicyCheck = {
  /** The capabilities, as sys/capabilities shows them. */
  readonly capabilities: readonly string[];
  /** The path of the rule that decides; null when none matches. */
  readonly rule: string | null;
  /** Whether that rule restricts parameters or response wrapping. */
  readonly constrained: boolean;
  /** The paths of the rules that were skipped, because they depend on an entity. */
  readonly templated_rules: readonly string[];
  /** The corrected path, if a path in a KV version 2 engine lacks `data/` or `metadata/`. */
  readonly suggested_path: string | null;
};

export const sysPoliciesCheck = declareSys({
  path: 'policies/check',
  inNamespaces: true,
  synopsis: 'Shows what the text of an ACL policy allows on a path.',
  description: `Evaluates the policy alone, and stores nothing. The response has the "capabilities", the "rule" that decides,
and whether it is "constrained" by parameters or wrapping TTLs. Rules with identity templates are skipped, and listed as
"templated_rules". For a path in a KV version 2 engine that lacks data/ or metadata/, it has a "suggested_path".`,
  fields: {
    policy: { ...POLICY, required: true },
    path: { type: 'string', required: true, description: 'The API path, with a trailing slash for a list.' },
    semantics: { ...SEMANTICS, description: 'Whose rules for lists apply.' },
  },
  operations: {
    update: { summary: 'Check an ACL policy against a path.', access: 'token', ...SERVED_LOCALLY },
  },
});

export const sysPolicy = declareSys({
  path: 'policy',
  inNamespaces: true,
  synopsis: 'Lists the ACL policies (old path).',
  description: 'Does what sys/policies/acl does, for older clients.',
  operations: {
    read: { summary: 'List the ACL policies.', access: 'token', onStandbyNode: 'serve' },
    list: { summary: 'List the ACL policies.', access: 'token', onStandbyNode: 'serve' },
  },
});

export const sysPolicyName = declareSys({
  path: 'policy/{name...}',
  inNamespaces: true,
  synopsis: 'Reads, writes and deletes an ACL policy (old path).',
  description: 'Does what sys/policies/acl/<name> does, for older clients. Shows the text as "rules".',
  fields: {
    name: NAME,
    policy: POLICY,
    rules: { ...POLICY, sameAs: 'policy', deprecated: true },
    ...SETTINGS,
  },
  operations: {
    read: { summary: 'Read an ACL policy.', access: 'token', onStandbyNode: 'serve' },
    update: { summary: 'Write an ACL policy.', access: 'token', ...FORWARDED_WRITE },
    delete: { summary: 'Delete an ACL policy.', access: 'token', ...FORWARDED_WRITE },
  },
});

export const sysPoliciesPassword = declareSys({
  path: 'policies/password',
  inNamespaces: true,
  synopsis: 'Lists the password policies.',
  description: 'Lists every password policy.',
  operations: { list: { summary: 'List the password policies.', access: 'token', onStandbyNode: 'serve' } },
});

const PASSWORD_NAME = {
  type: 'string',
  in: 'path',
  description: 'Name of the password policy.',
} as const satisfies Field;

export const sysPoliciesPasswordName = declareSys({
  path: 'policies/password/{name}',
  inNamespaces: true,
  synopsis: 'Reads, writes and deletes a password policy.',
  description: `A password policy defines the format of generated passwords:

  length = 20
  rule "charset" {
    charset = "abcdefghijklmnopqrstuvwxyz"
    min-chars = 1
  }

Passwords use the characters of all rules; each rule can require a minimum number of its own.`,
  fields: {
    name: PASSWORD_NAME,
    policy: { ...POLICY, required: true },
    entropy_source: {
      type: 'string',
      description: 'Empty or "platform": all entropy comes from the operating system.',
    },
  },
  operations: {
    read: { summary: 'Read a password policy.', access: 'token', onStandbyNode: 'serve' },
    update: { summary: 'Write a password policy.', access: 'token', ...FORWARDED_WRITE },
    delete: { summary: 'Delete a password policy.', access: 'token', ...FORWARDED_WRITE },
  },
});

export const sysPoliciesPasswordGenerate = declareSys({
  path: 'policies/password/{name}/generate',
  inNamespaces: true,
  synopsis: 'Generates a password.',
  description: 'Generates a password that follows the policy. It is not stored.',
  fields: { name: PASSWORD_NAME },
  operations: { read: { summary: 'Generate a password.', access: 'token', onStandbyNode: 'serve' } },
});
