/** <mount>/config: settings for every secret of the mount. */

import { kvV2Config } from '@holdfast/api/endpoints/kv-v2';
import { route } from '../../../model/logical/context.ts';
import { shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { loadSettings, SETTINGS_FIELDS, storeSettings } from './settings.ts';

export const kvV2ConfigRoute = route(kvV2Config, {
  read: async ({ view }) => ({ data: shownFields(SETTINGS_FIELDS, await loadSettings(view)) }),
  async update(call) {
    const { view, given } = call;
    if (given.size > 0) storeSettings(view, withGiven(SETTINGS_FIELDS, await loadSettings(view), call));
    return NO_CONTENT;
  },
});
