/** What a reader supplies: values for placeholders, the operands that a sentence leaves out, files, and answers to prompts. */

import { generateKeyPairSync } from 'node:crypto';
import { ON_CALL, ON_CALL_POLICY, ON_CALL_ROLE } from '@holdfast/api/operator-policies';
import { selfSigned } from '@holdfast/cli/testing/self-signed';
import { ANNS_TOKEN } from '@holdfast/core/backends/auth/github/testing/github';
import { CLIENT, signer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { passcodeOf } from '@holdfast/core/backends/engines/identity/mfa/testing/passcode';
import { examplesIn } from '@holdfast/server/deploy/testing/example';
import { generateKey } from 'openpgp';
import * as clusters from './clusters.ts';
import { activationToken, mount, OPERATION_TOKEN, PERFORMANCE, prepareWith, primary } from './clusters.ts';
import { callbackPort } from './logins.ts';
import { SSH_PUBLIC_KEY } from './machine.ts';
import { database, drill, loadedSnapshot, PASSWORD, unlockKey, userpass } from './preparations.ts';
import type { Site, World } from './world.ts';

type Table<Value> = readonly (readonly [RegExp, string | Value])[];

/** Appended to a mention that has only the command's name and flags. A DR operation token is never supplied. */
const OPERANDS: Table<never> = [
  [/^kv (put|patch)/, 'secret/app a=1'],
  [/^kv (undelete|destroy)/, '-versions=1 secret/app'],
  [/^kv list|^secrets (disable|tune)|^lease revoke.*-prefix/, 'secret/'],
  [/^kv |^token capabilities/, 'secret/app'],
  [/^events subscribe/, 'kv*'],
  [/^secrets move/, 'secret/ moved/'],
  [/^auth move/, 'auth/userpass/ auth/moved/'],
  [/^auth (tune|disable)/, 'userpass/'],
  [/^audit enable/, 'file file_path=stdout'],
  [/^audit disable/, 'file/'],
  [/^lease /, 'LEASE_ID'],
  [/^namespace create/, 'engineering'],
  [/^namespace (delete|lock|unlock)/, 'PATH'],
  [/^pki issue/, 'pki/issuer/root pki_int common_name=Issuing key_type=ec'],
  [/^pki list-intermediates/, 'pki/issuer/root'],
  [/^pki health-check/, 'pki'],
  [/^pki verify-sign/, 'pki/issuer/root pki_int/issuer/default'],
  [/^transit import/, 'transit/keys/my-key @key.pem type=rsa-2048'],
  [/^ssh( |$)/, '-mode=ca -role=admins alice@web1'],
  [/^operator diagnose$/, '-config=PATH'],
  [/^operator deploy generate/, 'deployment.hcl'],
  [/drill verify$/, 'drill.json'],
  [/^operator migrate$/, '-config=migrate.hcl'],
  [/^recover(?! -list)/, 'payments/'],
  [/backup configure/, '-to=/var/backups nightly'],
  [/source enable$/, '-source-address=https://vault:8200'],
  [/stranded.* (-drop|export)/, 'ID'],
  [/filter set/, '-mode=deny us eu-data/'],
  [/filter (show|delete)/, 'us'],
  [/raft join/, 'https://leader:8200'],
  [/raft (remove-peer|promote|demote)/, 'node1'],
  [/snapshot (save|inspect|load|restore(?! -status| -cancel))/, 'backup.snap'],
];

/** Replaced in this order, before anything is prepared. */
const NAMES: Table<never> = [
  [/\.\.\./g, '…'],
  [/ \[PATH\]/, ' PATH'],
  [/(?<=auto-failover configure -mode=)‹mode›/, 'on'],
  [/‹(type|mode)›/, 'dr'],
  [/‹run.workflow›/, 'failover'],
  // The next step of a summary. tests/production/proof/status.test.ts runs the other steps as they are printed.
  [/^(operator dr ‹name›|‹command›)$/, 'operator dr status -brief'],
  [/‹client.addressText›/, '$VAULT_ADDR'],
  [/(?<=username=)‹name›/, 'admin'],
  [/‹namespaceFlag.*?›|(?<=-init| dr| backup) …$/, ''],
  [/‹version›|(?<=-threshold=)…/, '1'],
  [/‹SUBCOMMAND.*›/, 'get secret/app'],
  [/‹argumentsOf.secret›|(?<=^(path-help|token capabilities|recover) .*)PATH/, 'secret/app'],
  [/(?<=^(kv enable-versioning|lease revoke) .*)(MOUNT|PATH)/, 'secret/'],
  [/(?<=^namespace .*)(PATH|NAME)/, 'engineering/payments'],
  [/(?<=^namespace delete )engineering\/payments/, '-namespace=engineering payments'],
  [/(?<=(backup|snapshot).*)(NAME|‹shellWord.name›)/, 'nightly'],
  [/(?<=database\/.*)NAME/, 'shop'],
  [/\bNAME\b|‹shellWord.name›/, 'app'],
  // It would print events until it is interrupted.
  [/(?<=^events subscribe )(-timeout=\S+ )?/, '-timeout=10ms '],
  // Neither this machine's port 8250 nor the token of its pod is touched.
  [/^login -method=oidc.*/, '$& listenaddress=127.0.0.1 port=PORT callbackport=8250'],
  [/^login -method=kubernetes.*/, '$& jwt=@pod.jwt'],
  [/(?<=-config=)PATH/, '/etc/holdfast/holdfast.hcl'],
  [/(?<=^ssh-helper -address=)\S+/, '$VAULT_ADDR'],
  [/^COMMAND/, 'status'],
  [/\bTYPE$/, 'userpass'],
  [/PARENT TEMPLATE MOUNT/, 'pki/issuer/root pki_int/issuer/default pki_int'],
  [/(?<=pki\/.*)(OTHER|ID)\b/, 'root'],
  [/(?<=key_ref=)KEY/, 'default'],
  [/(?<=-time=)(…|TIME)/, '2026-03-01T03:12:00Z'],
  [/(?<=-from=)…/, 's3://backups/prod'],
  [/(?<=-exclude=)PATH/, 'kv/'],
  [/(?<=filter .*)PATH…?/, 'eu-data/'],
  [/(?<=performance.*[ =])(ID|…)/, 'us'],
  [/(?<=revoke-secondary id=)(ID|…|‹id›)/, 'dublin'],
  [/(?<=secondary-token id=)…/, 'another'],
  [/‹shellWord.leader›/, 'https://leader:8200'],
  [/‹original›/, 'payments/'],
  [/‹first.existed_at› ‹paths›/, '2026-03-01T03:12:00Z payments/'],
  [/‹tls.caCert.*›/, 'ca.pem'],
  [/(?<=-dr-token=|dr_operation_token=)(…|\$\w+|[A-Z_]+\b)/, OPERATION_TOKEN],
];

/** Values that only the prepared servers know. */
const VALUES: Table<(world: World, site: Site) => Promise<string>> = [
  [
    /(?<=^unwrap .*)(hvs\.\w*…|[A-Z_]*TOKEN)/,
    (world, site) => prepareWith(world, site, 'token create -wrap-ttl=1h -field=wrapping_token'),
  ],
  [
    /(?<=performance\/secondary\/update-primary token=)TOKEN/,
    async (world) => activationToken(await world.once(primary), PERFORMANCE),
  ],
  [/(?<=(enable|update-primary).* token=)(…|TOKEN)/, drActivation],
  [/hvs\.\w*…|(?<=^token .* )TOKEN/, async (world) => (await world.once(childToken)).client_token],
  [/(?<=-accessor )(ACCESSOR|\w{8}-\S+)/, async (world) => (await world.once(childToken)).accessor],
  [/(?<=locked-users\/)ACCESSOR/, async (_, site) => (await site.read('sys/auth/userpass')).accessor],
  [/database\/creds\/\w+\/\w*…|\bLEASE_ID/, lease],
  [/(?<=role_id=)\w+…/, 'role-id'],
  [/AKIA…/, async (world) => (await world.once(awsKeys)).accessKeyId],
  [/\$CI_JOB_TOKEN/, jwt],
  [/\$ENTITY/, entity],
  [/(?<=phone:|code=|"phone": \[")123456/, passcode],
  [/(?<="mfa_request_id": ")…/, pendingLogin],
  [/(?<=port=)PORT/, async (world) => String(await world.once(callbackPort))],
  [/RECOVERY_KEY/, async (_, site) => site.keys[0] ?? ''],
  [/(?<=-unlock-key=)KEY/, (world) => world.once(unlockKey)],
  [/(?<=^operator import.* -source-address=)\S+/, async (world) => (await world.once(primary)).address],
  [/(?<=-snapshot-id=|unload )(\w*ID$|ID\b|‹id›)/, (world) => world.once(loadedSnapshot)],
  [
    /(?<=performance\/stranded\/)ID/,
    async (_, site) => (await site.read(`${PERFORMANCE}/stranded`)).sets[0].id,
  ],
  [/(?<=stranded.*[ =])(ID|122-9d10|‹id›)/, strandedSet],
  [/(?<=put-back -cas=)\w+/, conflict],
  [/(?<=url=)URL/, shown('operator dr backup list -format=json', /[^"]+\.snap/)],
  [/(?<=-public-key=)\S+/, async (world) => /MCow[^"]+/.exec(await world.once(drill))?.[0] ?? ''],
  [/REPORT_ID/, shown('operator dr report -list', /\d{8}T\d{9}Z\S*/)],
  [/(\d{8}T\d{9}Z|‹record.id›)$/, async (world) => /\d{8}T\d{9}Z/.exec(await world.once(drill))?.[0] ?? ''],
  [/VERIFICATION_NONCE/, verification],
  [/\bNONCE/, async (world) => lastReceived(world, 'nonce')],
  [/(?<=-init -otp=)…/, shown('operator generate-root -generate-otp', /.+/)],
  [/(?<=-decode=)(…|ENCODED|‹encoded›)/, async (world, site) => (await ceremony(world, site)).encoded],
  [/(?<=-otp=)(…|OTP|‹otp›|•+)/, async (world, site) => (await ceremony(world, site)).otp],
];

const CERTIFICATE = selfSigned();
const RSA_KEY = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({
  type: 'pkcs8',
  format: 'pem',
});

/** By the file's name and the script that uses it. */
const FILES: Table<(world: World) => Promise<string>> = [
  [/^token.txt .*-dr-token/s, OPERATION_TOKEN],
  [
    /^token.txt .*performance/,
    async (world) => activationToken(await world.once(clusters.performancePrimary), PERFORMANCE),
  ],
  [/^token.txt/, async (world) => (await world.once(primary)).token],
  [/^on-call-token /, onCallToken],
  [/^source-token.txt/, async ({ source }) => source.token.id],
  [/^activation.txt/, drActivation],
  [/^key.txt/, (world) => world.once(unlockKey)],
  [/^role-id /, 'role-id'],
  [/^(releaser.pub|SHA256SUMS) /, 'part of a release'],
  [/^(password|password.txt|secret-id) /, PASSWORD],
  [/^client-secret/, CLIENT.secret],
  [/^issuer.pem/, async (world) => (await world.once(issuer)).pem],
  [/^token.jwt/, jwt],
  [/^\S+\.csr /, (world) => signingRequest(world, 'requests')],
  [/^(signed|bundle).pem/, signedIntermediate],
  [/^\S*key.pem/, String(RSA_KEY)],
  [/^\S+\.pem/, CERTIFICATE.cert],
  [/^\S+\.pub /, SSH_PUBLIC_KEY],
  [
    /^\S+\.asc/,
    async () => (await generateKey({ userIDs: { name: 'Alice' }, date: new Date('2020-01-01') })).publicKey,
  ],
  [/^deployment\.hcl/, examplesIn('deploy.md')[0] ?? ''],
  [/^holdfast-\S+\.tar\.gz/, 'the archive'],
  [/^\S+\.hcl/, 'path "secret/*" { capabilities = ["read"] }'],
  [/^\S+\.sh /, '#!/bin/sh\n'],
  [/^data.json/, '{"a": "b"}'],
  [/^otpauth-url.txt/, 'otpauth://totp/Registrar:ann?secret=JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP'],
];

/** By the prompt, or by the command if it reads all of stdin. */
const ANSWERS: Table<(world: World, site: Site) => Promise<string>> = [
  [/secret_key=-/, async (world) => (await world.once(awsKeys)).secretAccessKey],
  [/^‹json›/, '{"a": "b"}'],
  [/^‹JSON.stringify.body/, async (world) => JSON.stringify({ token: await drActivation(world) })],
  [/"yes"/, 'yes'],
  [/\[y\/n\]/i, 'y'],
  [/passcode|methodID/i, passcode],
  [/password|secret.id|secret=-/i, PASSWORD],
  [/github/i, ANNS_TOKEN],
  [/operation token/i, OPERATION_TOKEN],
  [/key|share/i, async (_, site) => nextKey(site)],
  [/token/i, async (_, site) => site.token],
  [/to continue/, async (_, site) => site.name],
];

export function operandsOf(command: string): string | undefined {
  return OPERANDS.find(([pattern]) => pattern.test(command))?.[1];
}

export function withNames(command: string): string {
  return NAMES.reduce((text, [pattern, name]) => text.replace(pattern, name), command);
}

export async function withValues(world: World, site: Site, command: string): Promise<string> {
  let text = command;
  for (const [pattern, value] of VALUES)
    if (pattern.test(text))
      text = text.replace(pattern, typeof value === 'string' ? value : await value(world, site));
  return text;
}

export async function contentOf(world: World, file: string, script: string): Promise<string | undefined> {
  const value = FILES.find(([pattern]) => pattern.test(`${file} ${script}`))?.[1];
  return typeof value === 'function' ? value(world) : value;
}

export async function answerTo(world: World, site: Site, prompt: string): Promise<string> {
  const value = ANSWERS.find(([pattern]) => pattern.test(prompt))?.[1];
  if (value === undefined) throw new Error(`no answer to "${prompt}"`);
  return typeof value === 'string' ? value : value(world, site);
}

export async function childToken(world: World) {
  return (await (await world.once(primary)).write('auth/token/create', { ttl: '1h' })).auth;
}

function nextKey(site: Site): string {
  const [key = '', ...others] = site.keys;
  site.keys = [...others, key];
  return key;
}

function shown(command: string, pattern: RegExp) {
  return async (world: World, site: Site) => pattern.exec(await prepareWith(world, site, command))?.[0] ?? '';
}

/** What a reader copies from the output of an earlier command. */
function lastReceived({ responses }: World, field: string) {
  const found = [...responses.join().matchAll(new RegExp(`"${field}":("[^"]+"|\\[.+?\\])`, 'g'))];
  return JSON.parse(found.at(-1)?.[1] ?? '""');
}

async function verification(world: World, site: Site): Promise<string> {
  site.keys = lastReceived(world, 'keys');
  return lastReceived(world, 'verification_nonce');
}

async function ceremony(world: World, site: Site) {
  if (lastReceived(world, 'encoded_token') === '') {
    const command = `operator generate-root${site === (await world.once(primary)) ? '' : ' -dr-token'}`;
    await prepareWith(world, site, `${command} -init`);
    await prepareWith(world, site, `${command} -nonce=${lastReceived(world, 'nonce')} -`);
  }
  return { encoded: lastReceived(world, 'encoded_token'), otp: lastReceived(world, 'otp') };
}

async function drActivation(world: World): Promise<string> {
  return activationToken(await world.once(clusters.drPrimary));
}

async function conflict(world: World, site: Site): Promise<string> {
  await site.write('secret/data/db', { data: { password: 'later' } });
  return shown('operator dr put-back -prefix=secret/data/db', /(?<![\w-])[0-9a-f]{16}\b/)(world, site);
}

async function signingRequest(world: World, path: string): Promise<string> {
  await mount(path, 'pki')(world);
  const request = { common_name: 'www.example.com', key_type: 'ec' };
  return (await (await world.once(primary)).write(`${path}/intermediate/generate/internal`, request)).csr;
}

async function signedIntermediate(world: World): Promise<string> {
  const request = { csr: await signingRequest(world, 'pki'), common_name: 'Issuing', ttl: '24h' };
  return (await (await world.once(primary)).write('pki/root/sign-intermediate', request)).certificate;
}

async function lease(world: World, site: Site): Promise<string> {
  await world.once(database);
  return prepareWith(world, site, 'read -field=lease_id database/creds/readonly');
}

async function awsKeys({ aws }: World) {
  return aws.addUser('engine');
}

async function entity(world: World, site: Site): Promise<string> {
  await world.once(userpass);
  return (await site.write('auth/userpass/login/ann', { password: PASSWORD })).auth.entity_id;
}

async function pendingLogin(_world: World, site: Site): Promise<string> {
  const { auth } = await site.write('auth/userpass/login/ann', { password: PASSWORD });
  return auth.mfa_requirement.mfa_request_id;
}

async function passcode(world: World): Promise<string> {
  const { clock } = world.env;
  // A passcode works once.
  clock.setNow(clock.now() + 30_000);
  return passcodeOf(lastReceived(world, 'url'), clock.now());
}

function issuer({ env }: World) {
  return signer(env.crypto, 'ES256');
}

async function jwt(world: World): Promise<string> {
  const { pem, sign } = await world.once(issuer);
  const role = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'holdfast' };
  await mount('auth/jwt', 'jwt', { config: { jwt_validation_pubkeys: [pem] }, 'role/build': role })(world);
  const iat = Math.floor(world.env.clock.now() / 1000);
  return sign({ iss: 'https://ci.example.com', aud: 'holdfast', sub: 'project:shop', iat, exp: iat + 3600 });
}

async function strandedSet(world: World, site: Site): Promise<string> {
  const token = site.vault.core.nodeState() === 'dr-secondary' ? ` -dr-token=${OPERATION_TOKEN}` : '';
  return shown(`operator dr stranded${token}`, /^\d+-\w+/m)(world, site);
}

async function onCallToken(world: World): Promise<string> {
  const site = await world.once(primary);
  await site.write(`sys/policies/acl/${ON_CALL}`, { policy: ON_CALL_POLICY });
  await site.write(`auth/token/roles/${ON_CALL}`, ON_CALL_ROLE);
  return (await site.write(`auth/token/create/${ON_CALL}`)).auth.client_token;
}
