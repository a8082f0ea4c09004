import type { Json } from '../model/logical/request.ts';
import type { Team } from './teams.ts';

/** Creates a role at `auth/approle`, and gives the body of its login. */
export async function appRole(team: Team, name: string, settings: Json = {}): Promise<Json> {
  await team.send('update', 'sys/auth/approle', { type: 'approle' });
  await team.write(`auth/approle/role/${name}`, settings);
  return {
    role_id: (await team.read(`auth/approle/role/${name}/role-id`)).text('data.role_id'),
    secret_id: (await team.write(`auth/approle/role/${name}/secret-id`)).text('data.secret_id'),
  };
}

/** The statuses of requests that are sent one after the other. */
export async function inTurn(
  count: number,
  send: () => Promise<{ readonly status: number }>,
): Promise<string> {
  const statuses: number[] = [];
  while (statuses.length < count) statuses.push((await send()).status);
  return statuses.join(' ');
}
