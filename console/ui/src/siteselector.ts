import { useSignal } from '@preact/signals';
import { dialog, dialogBody } from './floats';
import { type Kids, h } from './h';
import { icon } from './icons';
import { useData } from './live';
import { input, link, pending } from './parts';
import { homeOf, route, site } from './router';
import { has } from './session';
import type { Sites, Worker } from './types';
import { num, t } from './words';

/** Reports whether the hub can forward requests to a site. */
export const canOpen = (w: Worker): boolean => !!w.connected && ['read', 'operate'].includes(w.site?.access ?? '');

export function accessLabel({ site: status }: Worker): string {
  if (!status?.last_seen) return '–';
  if (!status.access) return t('Needs an upgrade');
  return t(status.access === 'operate' ? 'Read and operate' : status.access === 'read' ? 'Read only' : 'No access');
}

/** Names the hub or site that the pages show, and switches to another. It also works while that site is offline. */
export function SiteSelector(): Kids {
  if (!site && !has('hub')) return null;
  const open = (): void => {
    dialog(t('Select a site'), () => h(SiteChoices));
  };
  return h(
    'div.site-bar',
    { class: site ? 'at-site' : '', role: 'group', 'aria-label': t('Site') },
    h('b.clip', site ? t('Site {name}', { name: site }) : t('Hub')),
    h('button.link', { type: 'button', onclick: open }, t('Select a site')),
    link(homeOf('', 'sites'), t('All sites'), site && 'hide-s'),
    site && link(homeOf('', samePage()), t('Return to the hub')),
  );
}

// samePage is the current list page, unless only a hub has it. A run or schedule may not exist elsewhere.
function samePage(): string {
  const page = route.value.path[0] ?? '';
  return ['sites', 'advisor'].includes(page) ? '' : page;
}

function SiteChoices(): Kids {
  const text = useSignal('');
  const query = new URLSearchParams({ limit: '10', as_of: '' });
  if (text.value.trim()) query.set('text', text.value.trim());
  const data = useData<Sites>(`sites?${query.toString()}`);
  const page = data.value;

  const openFirst = (ev: KeyboardEvent): void => {
    const first = page?.sites[0];
    if (ev.key === 'Enter' && !ev.isComposing && first && canOpen(first)) location.assign(homeOf(first.node, samePage()));
  };
  const choice = (w: Worker): Kids =>
    h(
      'div.row',
      { key: w.node },
      h('span.grow.clip', canOpen(w) ? link(homeOf(w.node, samePage()), w.node, 'id') : h('span.id.faint', w.node)),
      w.connected ? h('span.faint.small', accessLabel(w)) : h('span.c-ruby.small', t('Offline')),
    );
  return dialogBody(
    h('label.field', icon('search', 14), input(text, { type: 'search', autofocus: true, placeholder: t('Name or label'), 'aria-label': t('Search sites'), onkeydown: openFirst })),
    h(
      'div.site-choices',
      page ? page.sites.map(choice) : pending(data),
      page?.sites.length === 0 && h('p.muted', t('No sites match.')),
      page?.next && h('p.faint.small', t('{n} of {m} sites. Type to find others.', { n: num(page.sites.length), m: num(page.total ?? 0) })),
    ),
  );
}
