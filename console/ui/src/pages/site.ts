import { useSignal } from '@preact/signals';
import { call } from '../api';
import { dialog, dialogBody, dialogFoot, toast } from '../floats';
import { h } from '../h';
import { mark } from '../marks';
import { button, facts, failed, input, note, snippet, when } from '../parts';
import { sentence } from '../reasons';
import { mount } from '../router';
import { can } from '../session';
import { ms, span } from '../time';
import type { SiteSchedule, SiteStatus } from '../types';
import { num, t } from '../words';

/** Opens a dialog with a site's latest report. */
export function showSite(name: string, site: SiteStatus): void {
  dialog(t('Site {name}', { name }), close => h(SiteDetails, { name, site, close }));
}

function SiteDetails({ name, site, close }: { name: string; site: SiteStatus; close: () => void }) {
  const removing = useSignal(false);
  if (removing.value) return h(RemoveSite, { name, close });
  return [
    dialogBody(site.last_seen ? status(site) : h('p.muted', t('The site has not reported to the current leader.'))),
    dialogFoot(can('change_cluster') && button(t('Remove site'), () => (removing.value = true), { kind: 'quiet' }), button(t('Close'), close)),
  ];
}

function status(site: SiteStatus) {
  const offset = (site.clock_offset ?? 0) / 1e6;
  return [
    (site.problems ?? []).map(p => note('amber', 'warn', sentence(p.reason))),
    (site.alerts ?? []).map(text => note('amber', 'warn', text)),
    facts(
      ['Last contact', when(ms(site.last_seen))],
      ['Clock offset', Math.abs(offset) < 1 ? '± 0' : `${offset < 0 ? '−' : '+'}${span(offset)}`],
      !!site.file && ['Schedule file', h('span.id', `${site.file} ${site.file_version}`)],
    ),
    !!site.schedules?.length &&
      h('table.table', h('thead', h('tr', h('th', t('Schedule')), h('th', t('Runs')), h('th', t('Failed')))), h('tbody', site.schedules.map(scheduleRow))),
    !!site.omitted && h('p.muted', t('Schedules not shown: {n}', { n: num(site.omitted) })),
  ];
}

const scheduleRow = (s: SiteSchedule) =>
  h(
    'tr',
    { key: s.id },
    h(
      'td',
      h('div.row', s.retrying ? mark('retrying') : !!s.last_outcome && mark(s.last_outcome), h('span.id', s.id), s.paused && h('span.chip', t('paused'))),
      !!s.last_success && h('div.faint.small', t('Last success'), ' · ', when(ms(s.last_success))),
      !!s.last_failure && h('div.faint.small', when(ms(s.last_failure)), ' · ', s.last_error),
    ),
    h('td.num', num(s.runs)),
    h('td.num', num(s.failed)),
  );

function RemoveSite({ name, close }: { name: string; close: () => void }) {
  const typed = useSignal('');
  const path = `sites/${encodeURIComponent(name)}`;
  const remove = async () => {
    close();
    try {
      await call('DELETE', path);
      toast(t('{id} removed from the cluster', { id: name }));
    } catch (err) {
      failed(err);
    }
  };
  return [
    dialogBody(
      h('p', t('Removal is permanent. The runs that the site holds fail with an unknown outcome. If it reconnects, it cancels them and pauses the schedules from this hub.')),
      h('label.block', t('Type {id} to confirm', { id: name }), h('span.field', input(typed, { autofocus: true, spellcheck: false, class: 'mono' }))),
      snippet(`err := s.RemoveSite(ctx, ${JSON.stringify(name)})`, `DELETE ${mount}api/v1/${path}`),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' }), button(t('Remove site'), remove, { kind: 'danger primary', disabled: typed.value !== name })),
  ];
}
