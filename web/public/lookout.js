/** The worker of src/cluster/lookout.ts: asks each address, and gives null for one without an answer. */
const ANSWER_MS_MAX = 3000;

async function ask(url) {
  const answer = await fetch(url, {
    credentials: 'omit',
    redirect: 'error',
    signal: AbortSignal.timeout(ANSWER_MS_MAX),
  });
  return (await answer.json()).data;
}

self.onmessage = async ({ data: urls }) =>
  postMessage(await Promise.all(urls.map((url) => url && ask(url).catch(() => null))));
