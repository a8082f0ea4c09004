/** The entry point of the Web UI. */
import './styles/tokens.css';
import './styles/base.css';
import './styles/layout.css';
import './styles/components.css';
import './styles/shell.css';
import './styles/narrow.css';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { App } from './app.tsx';
import { watchCluster } from './cluster/watch.ts';
import { followHistory } from './leaving/history.ts';
import { refetchStylesheet } from './load-with-retry.ts';
import { fetchPages } from './routes.tsx';
import { resumeSession } from './session/login.ts';
import { joinTabs, watchTabs } from './session/sharing.ts';
import { applyTheme } from './session/theme.ts';

applyTheme();
const container = document.getElementById('root');
if (container === null) throw new Error('index.html has no #root');
followHistory();
document.addEventListener('error', refetchStylesheet, true);
// Prefetch pages while the server's state is being read. Most visitors have to log in next.
fetchPages('connecting');
createRoot(container).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
watchTabs();
// The session is resumed before the cluster is polled, or the login page would flash.
await resumeSession();
await joinTabs();
watchCluster();
