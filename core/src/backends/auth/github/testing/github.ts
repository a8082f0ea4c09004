/** GitHub's REST API as far as logins use it. It has two entries on a page. */
import type { HttpReply, OutboundRequest } from '../../../../base/outside.ts';
import { reply } from '../../../../base/testing/outside.ts';

export type TestUser = {
  readonly login: string;
  /** IDs. */
  organizations: readonly number[];
  teams: readonly (readonly [organization: number, name: string])[];
};

export const ACME = 7;
export const RIVAL = 8;
export const ANNS_TOKEN = 'ghp_ann';

const PAGE = 2;

/** Ann is in "acme" and its teams "Site Ops" and "dev", and in the team "admins" of "rival". */
export function testGitHub(url: string) {
  const names = new Map([
    [ACME, 'acme'],
    [RIVAL, 'rival'],
  ]);
  const ann: TestUser = {
    login: 'Ann',
    organizations: [RIVAL, 9, ACME],
    teams: [
      [RIVAL, 'admins'],
      [ACME, 'dev'],
      [ACME, 'Site Ops'],
    ],
  };
  /** The users, by token. */
  const users = new Map([[ANNS_TOKEN, ann]]);
  const asked: OutboundRequest[] = [];
  const organization = (id: number) => ({ id, login: names.get(id) ?? `org-${id}` });

  function page(items: readonly unknown[], query: string): HttpReply {
    const number = Number(/\bpage=(\d+)/.exec(query)?.[1] ?? 1);
    const next = { link: `<${url}/elsewhere?page=${number + 1}>; rel="next"` };
    return reply(
      items.slice((number - 1) * PAGE, number * PAGE),
      200,
      items.length > number * PAGE ? next : {},
    );
  }

  return {
    url,
    names,
    ann,
    users,
    asked,
    async answer(question: OutboundRequest): Promise<HttpReply> {
      asked.push(question);
      const [path = '', query = ''] = question.url.slice(url.length).split('?');
      if (path.startsWith('/orgs/')) {
        const [id] = [...names].find(([, name]) => path.toLowerCase() === `/orgs/${name}`) ?? [];
        return id === undefined ? reply({ message: 'Not Found' }, 404) : reply(organization(id));
      }
      const user = users.get(question.headers?.['authorization']?.replace('Bearer ', '') ?? '');
      if (user === undefined) return reply({ message: 'Bad credentials' }, 401);
      if (path === '/user') return reply({ id: 1, login: user.login });
      if (path === '/user/orgs') return page(user.organizations.map(organization), query);
      const teams = user.teams.map(([id, name]) => ({
        name,
        slug: name.toLowerCase().replace(/\W+/g, '-'),
        organization: organization(id),
      }));
      return path === '/user/teams' ? page(teams, query) : reply({ message: 'Not Found' }, 404);
    },
  };
}
