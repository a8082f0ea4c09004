/** Users are locked out, listed and unlocked as in OpenBao, except for a list of differences, each with its reason. */
import { test } from 'node:test';
import { type Compared, compareResponses } from './beside.ts';

const PLAINER = 'the sentence names the cause instead of the program that read it';
const SECRET = 'an answer of its own would tell that nobody has the name';

const wrong = (times: number, user: string): readonly Compared[] =>
  Array.from({ length: times }, () => `as: POST auth/userpass/login/${user} {"password":"wrong"}`);

test('lockout gets the same responses as in OpenBao', (t) =>
  compareResponses(t, [
    'GET sys/locked-users',
    'POST sys/auth/userpass {"type":"userpass"}',
    'POST auth/userpass/users/ann {"password":"right"}',
    ...wrong(4, 'ann'),
    'as: POST auth/userpass/login/ann {"password":"right"}',
    ...wrong(6, 'Ann'),
    'as: POST auth/userpass/login/ann {"password":"right"}',
    ...wrong(5, 'nobody'),
    ['as: POST auth/userpass/login/nobody {"password":"wrong"}', SECRET],
    'accessor=data.accessor GET sys/auth/userpass',
    'POST sys/locked-users/$accessor/unlock/nobody {}',
    'GET sys/locked-users',
    'GET sys/locked-users?mount_accessor=$accessor',
    'GET sys/locked-users?mount_accessor=none',
    'POST sys/locked-users/$accessor/unlock/ann {}',
    'POST sys/locked-users/none/unlock/ann {}',
    'as: POST auth/userpass/login/ann {"password":"right"}',
    'GET sys/auth/userpass/tune',
    'POST sys/auth/userpass/tune {"user_lockout_config":{"lockout_threshold":"2","lockout_duration":"10m"}}',
    'GET sys/auth/userpass/tune',
    'GET sys/auth/userpass',
    ...wrong(3, 'ann'),
    'POST sys/auth/userpass/tune {"user_lockout_config":{"lockout_disable":true,"lockout_duration":"system"}}',
    'GET sys/auth/userpass/tune',
    ...wrong(3, 'ann'),
    'as: POST auth/userpass/login/ann {"password":"right"}',
    'POST sys/auth/userpass/tune {"user_lockout_config":{"lockout_threshold":7}}',
    ['POST sys/auth/userpass/tune {"user_lockout_config":{"lockout_threshold":"x"}}', PLAINER],
    ['POST sys/auth/userpass/tune {"user_lockout_config":{"lockout_disable":"x"}}', PLAINER],
    'POST sys/auth/token/tune {"user_lockout_config":{"lockout_threshold":"7"}}',
    'POST sys/auth/approle {"type":"approle"}',
    'POST auth/approle/role/app {"role_id":"App"}',
    'id=data.secret_id POST auth/approle/role/app/secret-id {}',
    ...Array.from({ length: 6 }, () => 'as: POST auth/approle/login {"role_id":"App","secret_id":"x"}'),
    'as: POST auth/approle/login {"role_id":"App","secret_id":"$id"}',
    ...Array.from({ length: 6 }, () => 'as: POST auth/approle/login {"role_id":"none","secret_id":"x"}'),
    'accessor=data.accessor GET sys/auth/approle',
    'GET sys/locked-users?mount_accessor=$accessor',
    'POST sys/locked-users/$accessor/unlock/App {}',
    'as: POST auth/approle/login {"role_id":"App","secret_id":"$id"}',
  ]));
