import assert from 'node:assert/strict';
import { test } from 'node:test';
import { constraintNames, hasToken, mfaWorld, requestIdOf, TOTP } from '../../../../testing/backends/mfa.ts';
import { overwrite, waitingRestrictions } from '../../../../testing/put-back.ts';
import { Regions } from '../../../../testing/regions.ts';
import { PERFORMANCE, Sites } from '../../../../testing/sites.ts';

test('a promoted secondary completes a pending login, and knows the used passcodes and the failed attempts', async () => {
  const { sites, a, b } = await Sites.pair();
  const { code, addUser, enforce, logIn, validate } = await mfaWorld(sites, a);
  const [ann, bob] = [await addUser('ann'), await addUser('bob')];
  await enforce('all');
  const [used, pending] = [code(ann.url), requestIdOf(await logIn('ann'))];
  assert.ok(hasToken(await logIn('ann', `phone:${used}`)));
  for (const guess of '12345') await logIn('bob', `phone:${guess}`);
  await sites.part(a, b);
  await sites.settle(b.operate('promote'));
  assert.equal((await validate(pending, { phone: [used] }, b)).status, 403);
  assert.ok(hasToken(await validate(pending, { phone: [code(ann.url, 1)] }, b)));
  assert.equal((await logIn('bob', `phone:${code(bob.url)}`, b)).status, 403);
});

test('a lost enforcement and a used passcode are applied at the rejoin, and a membership and a self-enrollment are put back', async () => {
  const { sites, a, b } = await Sites.pair();
  const { code, addMethod, addRole, addUser, enforce, logIn, validate } = await mfaWorld(sites, a);
  const [ann, cem] = [await addUser('ann'), await addUser('cem')];
  await addRole('bob');
  const bob = (await logIn('bob')).text('auth.entity_id');
  const group = (await a.write('identity/group', { member_entity_ids: ann.entity })).text('data.id');
  await enforce('group', { identity_group_ids: group });
  await sites.part(a, b);

  await a.write(`identity/group/id/${group}`, { member_entity_ids: [ann.entity, cem.entity] });
  const open = await addMethod({ enable_self_enrollment: true });
  await enforce('bob', { identity_entity_ids: bob, mfa_method_ids: open });
  const mfa_request_id = requestIdOf(await logIn('bob'));
  const url = (await a.write(`${TOTP}/self-enroll`, { mfa_request_id, mfa_method_id: open })).text(
    'data.url',
  );
  assert.ok(hasToken(await validate(mfa_request_id, { [open]: [code(url)] })));
  const used = code(ann.url, 1);
  assert.ok(hasToken(await logIn('ann', `phone:${used}`)));
  await logIn('ann');
  await sites.settle(b.operate('promote'));
  assert.ok(hasToken(await logIn('bob', undefined, b)));
  await sites.rejoin(b, a);

  const waiting = await waitingRestrictions(b);
  assert.deepEqual(waiting, [`identity/group/id/${group}`, `identity/entity/id/${bob}/mfa/${open}`]);
  await sites.settle(overwrite(b, waiting));
  assert.deepEqual(constraintNames(await logIn('cem', undefined, b)), ['group']);
  assert.deepEqual(constraintNames(await logIn('bob', undefined, b)), ['bob']);
  assert.ok(hasToken(await logIn('bob', `${open}:${code(url, 1)}`, b)));
  assert.equal((await logIn('ann', `phone:${used}`, b)).status, 403);
});

test('a lost first enforcement is applied again, and starts the feature', async () => {
  const { sites, a, b } = await Sites.pair();
  const { addUser, enforce, logIn } = await mfaWorld(sites, a);
  await addUser('ann');
  await sites.part(a, b);
  await enforce('all');
  await sites.settle(b.operate('promote'));
  await sites.rejoin(b, a);
  await sites.env.clock.advance(1000);
  assert.deepEqual(constraintNames(await logIn('ann', undefined, b)), ['all']);
});

test('a performance secondary enforces MFA on its own and on forwarded logins, and enrolls through the primary', async () => {
  const regions = new Regions();
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  const { method, code, addRole, addUser, enforce, logIn, validate } = await mfaWorld(regions, a);
  const ann = await addUser('ann');
  await addRole('bob');
  // The primary counts the uses of a secret ID, so it runs this login.
  await a.write('auth/approle/role/counted', { role_id: 'counted', secret_id_num_uses: 9 });
  const secret_id = (await a.write('auth/approle/role/counted/secret-id')).text('data.secret_id');
  await enforce('all');
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  const write = (...request: Parameters<typeof b.write>) => regions.settle(b.write(...request));
  await write(`${TOTP}/${method}`, { issuer: 'Acme', qr_size: 0, enable_self_enrollment: true });

  const counted = (headers = {}) =>
    regions.settle(
      b.send('update', 'auth/approle/login', { role_id: 'counted', secret_id }, '', undefined, headers),
    );
  for (const first of [await logIn('bob', undefined, b), await counted()]) {
    const mfa_request_id = requestIdOf(first);
    const url = (await write(`${TOTP}/self-enroll`, { mfa_request_id, mfa_method_id: method })).text(
      'data.url',
    );
    assert.equal((await validate(mfa_request_id, { phone: [code(url)] }, a)).status, 400);
    const entity_id = (await validate(mfa_request_id, { phone: [code(url)] }, b)).text('auth.entity_id');
    assert.match(
      (await a.write(`${TOTP}/admin-generate`, { method_id: method, entity_id })).text('warnings'),
      /already/,
    );
  }
  assert.equal((await counted({ 'x-vault-mfa': 'phone:1' })).status, 403);

  await regions.inStep(a, b);
  regions.network.cut(a.address, b.address);
  assert.ok(hasToken(await logIn('ann', `phone:${code(ann.url)}`, b)));
  assert.equal((await logIn('ann', `phone:${code(ann.url)}`, b)).status, 403);
  assert.ok(
    hasToken(await validate(requestIdOf(await logIn('ann', undefined, b)), { phone: [code(ann.url, 1)] }, b)),
  );
});
