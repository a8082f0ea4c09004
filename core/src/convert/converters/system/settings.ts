/** Settings of the whole server. */
import type { CorsRules } from '../../../requests/kernel/answer.ts';
import { CORS_KEY } from '../../../requests/system/config/cors.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { OPERATIONS_MAX, OPERATIONS_MIN, putRotationConfig } from '../../../storage/seal/rotation.ts';
import type { Item, Section } from '../../contract/converter.ts';

const CORS = 'config/cors';
const GROUP_POLICY = 'config/group-policy-application';

export const SETTING_SECTIONS: readonly Section[] = [
  { entries: 'sys/config/cors', path: () => CORS, convert: convertCors },
  { entries: 'sys/uiconfig', convert: convertUiHeaders },
  { entries: 'sys/uiconfig_plaintext', skipped: 'it is a copy of the UI headers for a sealed server' },
  { entries: 'core/keyring', path: () => 'rotate/config', convert: convertRotation },
  {
    entries: 'core/group-policy-application-mode',
    path: () => GROUP_POLICY,
    async convert(item) {
      await item.write(GROUP_POLICY, item.stored().rest());
    },
  },
];

/** The stored headers include the standard ones, which the endpoint would add again. */
async function convertCors(item: Item): Promise<void> {
  const stored = item.stored();
  const rules: CorsRules = {
    enabled: stored.number('enabled') === 1,
    allowedOrigins: stored.texts('allowed_origins'),
    allowedHeaders: stored.texts('allowed_headers'),
  };
  if (stored.flag('allow_credentials'))
    item.note(
      CORS,
      'restored without allow_credentials: browsers send no cookies or client certificates across origins',
    );
  if (rules.enabled) putJson(item.tx, CORS_KEY, rules);
}

async function convertUiHeaders(item: Item): Promise<void> {
  const headers = item.stored().object('headers');
  for (const name of headers.names()) {
    const [path, values] = [`config/ui/headers/${name}`, headers.texts(name)];
    await item.part(path, async () => {
      await item.write(path, { values });
    });
  }
}

/** Vault corrects the number of operations when it loads the keyring. */
async function convertRotation(item: Item): Promise<void> {
  const stored = item.stored().object('RotationConfig');
  const operations = stored.number('MaxOperations') || OPERATIONS_MAX;
  putRotationConfig(item.tx, {
    maxOperations: Math.max(OPERATIONS_MIN, Math.min(operations, OPERATIONS_MAX)),
    intervalMs: stored.ms('Interval'),
    enabled: !stored.flag('Disabled'),
  });
}
