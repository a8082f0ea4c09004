/** Login MFA: methods, the secrets of entities, and the enforcements that require a passcode at login. */
import { declareIn, declareSys } from '../endpoint.ts';

const declare = declareIn('identity');

const METHOD_IN_PATH = {
  method_id: { type: 'string', uuid: true, in: 'path', description: 'ID of the MFA method.' },
} as const;

const METHOD_ID = {
  method_id: { type: 'string', uuid: true, pasted: true, description: 'Required. ID of the MFA method.' },
} as const;

const ENTITY_ID = {
  entity_id: { type: 'string', uuid: true, pasted: true, description: 'Required. ID of the entity.' },
} as const;

const REQUEST_ID = {
  mfa_request_id: {
    type: 'string',
    uuid: true,
    pasted: true,
    sensitive: true,
    description: 'Required. From the mfa_requirement of the login response.',
  },
} as const;

const TOTP_FIELDS = {
  method_name: { type: 'string', name: true, description: 'A unique name that a login may give for the ID.' },
  issuer: {
    type: 'string',
    description: 'Required. The name that authenticator apps show beside the passcode.',
  },
  period: { type: 'duration', default: '30s', description: 'How long one passcode lasts.' },
  algorithm: {
    type: 'string',
    default: 'SHA1',
    choices: ['SHA1', 'SHA256', 'SHA512'],
    description: 'The hash of the HMAC. Some authenticator apps support only SHA1.',
  },
  digits: { type: 'int', default: 6, description: 'Length of a passcode: 6 or 8.' },
  skew: {
    type: 'int',
    default: 1,
    description: 'Periods before and after now whose passcodes are valid too: 0 or 1.',
  },
  key_size: { type: 'int', default: 20, description: 'Bytes of a generated secret.' },
  qr_size: { type: 'int', default: 200, description: 'Width of the QR code in pixels. 0 leaves it out.' },
  max_validation_attempts: {
    type: 'int',
    default: 5,
    description: 'After this many wrong passcodes in a row, the user must wait for one period.',
  },
  enable_self_enrollment: {
    type: 'bool',
    default: false,
    description: 'A user without a secret gets one at the next login, with the first factor alone.',
  },
} as const;

export const mfaMethods = declare({
  path: 'mfa/method',
  synopsis: 'Lists the MFA methods.',
  description: 'Lists the MFA methods of every type, with their settings.',
  operations: { list: { summary: 'List the MFA methods.', access: 'token' } },
});

export const mfaMethod = declare({
  path: 'mfa/method/{method_id}',
  synopsis: 'Shows an MFA method of any type.',
  description: 'Shows the settings of an MFA method.',
  fields: { ...METHOD_IN_PATH },
  operations: { read: { summary: 'Show an MFA method.', access: 'token' } },
});

export const mfaTotpMethods = declare({
  path: 'mfa/method/totp',
  synopsis: 'Creates and lists TOTP methods.',
  description: 'A write creates a method, or replaces the settings of the one that has method_name.',
  fields: { ...TOTP_FIELDS },
  operations: {
    update: { summary: 'Create a TOTP method.', access: 'token' },
    list: { summary: 'List the TOTP methods.', access: 'token' },
  },
});

export const mfaTotpMethod = declare({
  path: 'mfa/method/totp/{method_id}',
  synopsis: 'Shows, changes and deletes a TOTP method.',
  description: `A write replaces all settings but the name. Existing secrets keep their period, algorithm, digits and skew.
A method cannot be deleted while an enforcement uses it.`,
  fields: { ...METHOD_IN_PATH, ...TOTP_FIELDS },
  operations: {
    read: { summary: 'Show a TOTP method.', access: 'token' },
    update: { summary: 'Change a TOTP method.', access: 'token', status: 204 },
    delete: { summary: 'Delete a TOTP method.', access: 'token', status: 204 },
  },
});

export const mfaGenerate = declare({
  path: 'mfa/method/totp/generate',
  synopsis: "Generates a TOTP secret for the caller's entity.",
  description: 'The response shows the secret once, as a URL and a QR code. An existing secret is kept.',
  fields: { ...METHOD_ID },
  operations: { update: { summary: 'Generate your own TOTP secret.', access: 'token' } },
});

export const mfaAdminGenerate = declare({
  path: 'mfa/method/totp/admin-generate',
  synopsis: 'Generates a TOTP secret for any entity.',
  description: 'The response shows the secret once, as a URL and a QR code. An existing secret is kept.',
  fields: { ...METHOD_ID, ...ENTITY_ID },
  operations: { update: { summary: 'Generate the TOTP secret of an entity.', access: 'token' } },
});

export const mfaAdminDestroy = declare({
  path: 'mfa/method/totp/admin-destroy',
  synopsis: 'Deletes the TOTP secret of an entity.',
  description: 'Use it when a device is lost. A new secret can be generated afterwards.',
  fields: { ...METHOD_ID, ...ENTITY_ID },
  operations: { update: { summary: 'Delete the TOTP secret of an entity.', access: 'token', status: 204 } },
});

export const mfaSelfEnroll = declare({
  path: 'mfa/method/totp/self-enroll',
  synopsis: 'Generates a TOTP secret during a login.',
  description: `For a method with enable_self_enrollment, and a user without a secret. The entity gets the secret when
sys/mfa/validate accepts a passcode of it.`,
  fields: {
    ...REQUEST_ID,
    mfa_method_id: {
      type: 'string',
      uuid: true,
      pasted: true,
      description: 'Required. ID of the MFA method.',
    },
  },
  operations: {
    update: {
      summary: 'Enroll in a TOTP method during a login.',
      access: 'unauthenticated',
      onPerformanceSecondary: 'local',
    },
  },
});

export const mfaEnforcements = declare({
  path: 'mfa/login-enforcement',
  synopsis: 'Lists the login enforcements.',
  description: 'Lists the login enforcements, with their settings.',
  operations: { list: { summary: 'List the login enforcements.', access: 'token' } },
});

export const mfaEnforcement = declare({
  path: 'mfa/login-enforcement/{name}',
  synopsis: 'Requires a second factor for logins.',
  description: `An enforcement applies to a login that matches any of its accessors, types, groups or entities. The login needs
a passcode of one of its methods. A write keeps the lists that it does not give.`,
  fields: {
    name: { type: 'string', in: 'path', identifier: true, description: 'Name of the enforcement.' },
    mfa_method_ids: {
      type: 'list',
      uuid: true,
      description: 'Required. IDs of the MFA methods. A passcode of any one of them is enough.',
    },
    auth_method_accessors: { type: 'list', description: 'Applies to logins at these auth mounts.' },
    auth_method_types: { type: 'list', description: 'Applies to logins at every auth mount of these types.' },
    identity_group_ids: {
      type: 'list',
      uuid: true,
      description: 'Applies to the members of these groups, and of their member groups.',
    },
    identity_entity_ids: { type: 'list', uuid: true, description: 'Applies to these entities.' },
  },
  operations: {
    read: { summary: 'Show a login enforcement.', access: 'token' },
    update: { summary: 'Create or change a login enforcement.', access: 'token', status: 204 },
    delete: { summary: 'Delete a login enforcement.', access: 'token', status: 204 },
  },
});

export const sysMfaValidate = declareSys({
  path: 'mfa/validate',
  inNamespaces: true,
  synopsis: 'Completes a login that requires MFA.',
  description: 'Send it within five minutes, to the cluster that answered the login. It returns the token.',
  fields: {
    ...REQUEST_ID,
    mfa_payload: {
      type: 'map',
      sensitive: true,
      description: 'For the ID or name of each method, a list with its passcode.',
    },
  },
  operations: {
    update: { summary: 'Complete a login with MFA.', access: 'login', onPerformanceSecondary: 'local' },
  },
});
