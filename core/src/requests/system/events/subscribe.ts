/**
 * sys/events/subscribe/{type}: validates a request for event notifications. The HTTP server opens the subscription once the
 * response has been audited.
 */
import { sysEventsSubscribe } from '@holdfast/api/endpoints/sys-events';
import { assert } from '../../../base/assert.ts';
import { EMPTY } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { accessQuestion } from '../../kernel/authorization/access-question.ts';
import { type SystemHandler, systemRoute } from '../../kernel/core.ts';
import { cacheNeedsOf } from '../../kernel/events/caches.ts';

const PATTERN_CHARACTERS_MAX = 1024;
const NAMESPACE_PATTERNS_MAX = 64;

const read: SystemHandler<typeof sysEventsSubscribe> = async ({ core, request, caller, fields }) => {
  assert(caller !== undefined, 'a subscriber has a token');
  const type = fields.type.trim();
  if (type === '') throw badRequest('did not specify eventType to subscribe to');
  const namespaces = (fields.namespaces ?? []).map((given) => given.split('/').filter(Boolean).join('/'));
  if (namespaces.length > NAMESPACE_PATTERNS_MAX)
    throw badRequest(`a subscription has at most ${NAMESPACE_PATTERNS_MAX} namespace patterns`);
  if ([type, ...namespaces].some(({ length }) => length > PATTERN_CHARACTERS_MAX))
    throw badRequest(`an event type or namespace pattern has at most ${PATTERN_CHARACTERS_MAX} characters`);
  const open = core.events.admit(caller.token, {
    request,
    question: accessQuestion(sysEventsSubscribe, { type: fields.type }, request),
    type,
    namespaces,
    ...cacheNeedsOf(request, type, namespaces),
    filter: await core.events.parseFilter(fields.filter),
  });
  const encoding = fields.json ? 'json' : 'protobuf';
  return { raw: { contentType: 'application/json', bytes: EMPTY, subscription: { encoding, open } } };
};

export const eventsSubscribeRoute = systemRoute(sysEventsSubscribe, { read });
