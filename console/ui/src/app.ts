import { effect } from '@preact/signals';
import { render } from 'preact';
import { type Kids, h } from './h';
import { listen } from './keys';
import { Advisor } from './pages/advisor';
import { Audit, Settings } from './pages/audit';
import { Cluster } from './pages/cluster';
import { Editor } from './pages/editor';
import { Overview } from './pages/overview';
import { Queues } from './pages/queues';
import { Run } from './pages/run';
import { Runs } from './pages/runs';
import { Schedule } from './pages/schedule';
import { Schedules } from './pages/schedules';
import { Sites } from './pages/sites';
import { Workflow } from './pages/workflow';
import { Workflows } from './pages/workflows';
import { missing, pageHead } from './parts';
import { route } from './router';
import { Shell } from './shell';
import { language, t } from './words';

// page chooses what the address names.
function page(): Kids {
  const [place, id, more] = route.value.path;
  switch (place) {
    case '':
      return h(Overview);
    case 'runs':
      return id ? h(Run, { id, key: id }) : h(Runs);
    case 'schedules':
      return id === 'new' ? h(NewSchedule) : id ? h(Schedule, { id, key: id }) : h(Schedules);
    case 'workflows':
      return id && more ? h(Workflow, { name: id, id: more, key: more }) : h(Workflows);
    case 'queues':
      return h(Queues);
    case 'advisor':
      return h(Advisor);
    case 'audit':
      return id === 'settings' ? h(Settings) : h(Audit, { key: route.value.query.get('target') });
    case 'cluster':
      return h(Cluster);
    case 'sites':
      return h(Sites);
    default:
      return missing();
  }
}

const NewSchedule = () => [pageHead(t('New schedule'), null), h(Editor, {})];

listen();
await language();
effect(() => void language()); // it may be changed
const root = document.createElement('div');
document.body.append(root);
render(h(Shell, { page }), root);
