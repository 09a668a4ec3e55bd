import { useSignal } from '@preact/signals';
import { type Kids, h } from '../h';
import { icon } from '../icons';
import { useData } from '../live';
import { button, input, link, pageHead, waiting, when } from '../parts';
import { sentence } from '../reasons';
import { homeOf, route } from '../router';
import { accessLabel, canOpen } from '../siteselector';
import { ms } from '../time';
import type { Sites as SitePage, Worker } from '../types';
import { num, t, tn } from '../words';
import { showSite } from './site';

const pageSize = 50;

/** Lists a hub's sites by name, a page at a time. */
export function Sites(): Kids {
  const text = useSignal('');
  const attention = useSignal(route.value.query.has('attention'));
  const query = new URLSearchParams({ limit: String(pageSize) });
  if (text.value.trim()) query.set('text', text.value.trim());
  if (attention.value) query.set('attention', 'true');

  // The cursors of the pages so far, which a new filter discards.
  const filter = query.toString();
  const trail = useSignal<{ filter: string; cursors: string[] }>({ filter, cursors: [] });
  const cursors = trail.value.filter === filter ? trail.value.cursors : [];
  const turnTo = (next: string[]) => (): void => {
    trail.value = { filter, cursors: next };
    scrollTo(0, 0);
  };
  const after = cursors.at(-1);
  if (after) query.set('after', after);

  const data = useData<SitePage>(`sites?${query.toString()}`);
  const page = data.value;
  const tab = (value: boolean, label: string): Kids =>
    h('button', { type: 'button', 'aria-pressed': String(attention.value === value), onclick: () => (attention.value = value) }, label);
  return h(
    'div',
    pageHead(t('Sites'), null),
    h(
      'div.row.wrap.gap-below',
      h('label.field', icon('search', 14), input(text, { type: 'search', placeholder: t('Name or label'), 'aria-label': t('Search sites') })),
      h('div.seg', tab(false, t('All')), tab(true, t('Needs attention'))),
      page && h('span.faint.small', { role: 'status' }, tn('{n} site', '{n} sites', page.total ?? 0)),
    ),
    !page && waiting(data),
    page?.sites.length === 0 && h('p.muted', t('No sites match.')),
    page && page.sites.length > 0 && siteTable(page.sites),
    h(
      'div.row.gap-above',
      cursors.length > 0 && button(t('Previous sites'), turnTo(cursors.slice(0, -1)), { kind: 'quiet' }),
      page?.next && button(t('Next sites'), turnTo([...cursors, page.next]), { kind: 'quiet' }),
    ),
  );
}

const siteTable = (sites: Worker[]): Kids =>
  h(
    'table.table.sites',
    h('thead', h('tr', h('th', t('Site')), h('th', t('State')), h('th.hide-s', t('Runs held')), h('th.hide-s', t('Last contact')), h('th.hide-s', t('Hub access')), h('th', h('span.sr', t('Details'))))),
    h('tbody', sites.map(siteRow)),
  );

function siteRow(w: Worker): Kids {
  const status = w.site ?? {};
  const problems = [...(status.problems ?? []).map(p => sentence(p.reason)), ...(status.alerts ?? [])];
  const labels = Object.entries(w.labels ?? {}).filter(([key]) => key !== 'site');
  const details = (): void => {
    showSite(w.node, status);
  };
  return h(
    'tr',
    { key: w.node },
    h('td', canOpen(w) ? link(homeOf(w.node), w.node, 'id') : h('span.id', w.node), labels.length > 0 && h('div.faint.small', labels.map(pair => pair.join('=')).join(' · '))),
    h(
      'td',
      w.connected ? t('Online') : h('span.c-ruby', t('Offline')),
      problems.length > 0 && [h('span.c-ruby', ' · ', tn('1 problem', '{n} problems', problems.length)), h('div.faint.small', problems[0])],
    ),
    h('td.num.hide-s', num(w.runs ?? 0)),
    h('td.hide-s', when(ms(status.last_seen))),
    h('td.hide-s', accessLabel(w)),
    h('td.end', h('button.link.small', { type: 'button', onclick: details }, t('Details'))),
  );
}
