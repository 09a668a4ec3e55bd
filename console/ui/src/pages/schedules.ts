import { confirmRunSchedule, pauseSchedule } from '../actions';
import { withValue } from '../filter';
import { type Kids, h } from '../h';
import { icon } from '../icons';
import { useData } from '../live';
import { legend, mark, strip } from '../marks';
import { button, empty, note, pageHead, pending, waiting, when } from '../parts';
import { sentence } from '../reasons';
import { route, site, to } from '../router';
import { can, has } from '../session';
import { clock, goDuration, hm, local, ms, now, relative, span } from '../time';
import { latest, tickKind } from '../ticks';
import { screenWidth, useWidth } from '../track';
import type { Finding, Forecast, Schedule, Schedules as SchedulePage } from '../types';
import { useSettled } from '../typing';
import { say, t, tn } from '../words';
import { openBulk } from './bulk';
import { scheduleFilterLine, scheduleFilterOf } from './schedulefilter';

const pageSize = 100;

const bulkButtons = [
  ['pause_schedules', 'Pause all …'],
  ['resume_schedules', 'Resume all …'],
  ['delete_schedules', 'Delete all …'],
] as const;

// Schedules shows one page of the matching schedules, and the upcoming load.
export function Schedules() {
  const filter = scheduleFilterOf(route.value.query);
  const after = route.value.query.get('after') ?? '';
  const query = new URLSearchParams(useSettled(String(after ? withValue(filter, 'after', after) : filter)));
  const scans = query.has('text'); // too expensive to repeat at every tick
  const data = useData<SchedulePage>(`schedules?${withValue(query, 'limit', String(pageSize))}`, scans ? '' : 'schedules', scans ? 15000 : 5000);
  const page = data.value;
  const filtered = !!String(filter);

  const create = can('change_schedule') && h('a.btn.primary', { href: to('schedules', 'new', 'edit') }, icon('plus'), t('New schedule'));
  if (page && !page.schedules.length && !String(query)) return [pageHead(t('Schedules'), null, create), has('hub') ? noneAtHub() : none()];
  const bulk = can('bulk') && can('change_schedule') ? bulkButtons.filter(([action]) => (filtered && !site) || action !== 'delete_schedules') : [];

  return h(
    'div',
    pageHead(
      t('Schedules'),
      h('p.muted', page ? summary(page, !query.has('after') && !page.next) : t('Loading')),
      bulk.map(([action, label]) => button(t(label), () => openBulk(action, filter), { key: action, kind: 'quiet' })),
      create,
    ),
    scheduleFilterLine(filter),
    !filtered && h(Load),
    page?.shared_findings?.map(sharedFinding),
    page ? table(page.schedules, data.reload) : waiting(data),
    h(
      'div.row.gap-above',
      after && h('a.btn.quiet', { href: to('schedules', filter) }, t('First page')),
      page?.next && h('a.btn', { href: to('schedules', withValue(filter, 'after', page.next)), onclick: () => scrollTo(0, 0) }, t('Next page')),
    ),
  );
}

// summary claims that nothing is wrong only if the page is the complete list.
function summary({ schedules, total }: SchedulePage, complete: boolean): string {
  const count = tn('{n} schedule.', '{n} schedules.', total ?? schedules.length);
  if (!complete) return `${total ? count : ''} ${t('{n} on this page.', { n: schedules.length })}`;
  const issues = schedules.filter(worth).length;
  return `${count} ${issues ? tn('{n} needs attention.', '{n} need attention.', issues) : t('No issues.')}`;
}

// table lists the schedules that need attention first.
function table(list: Schedule[], reload: () => void) {
  const rows = [...list.filter(worth), ...list.filter(s => !worth(s))];
  const kinds = new Set(rows.flatMap(s => (s.last ?? []).map(tickKind)));
  return h(
    'div',
    h(
      'table.table.plans',
      h(
        'thead',
        h(
          'tr',
          h('th', t('Schedule')),
          h('th.hide-s', t('Issues')),
          h('th', t('Recent ticks')),
          h('th.end', t('Next tick')),
          h('th.end.hide-s', t('Typical duration')),
          h('th.hide-s', h('span.sr', t('Actions'))),
        ),
      ),
      h('tbody', rows.map(s => h(Row, { key: s.id, schedule: s, reload }))),
    ),
    !rows.length && h('p.muted.gap-above', t('No matching schedules.')),
    h(
      'div.row.wrap.gap-above',
      legend([...['ran', 'late', 'failed', 'live', 'skipped', 'merged', 'missed', 'paused', 'blocked', 'trial'].filter(k => kinds.has(k)), 'soon']),
    ),
  );
}

const worth = (s: Schedule) => !!s.since || !s.paused && (!!s.findings?.some(f => !f.shared || f.severity !== 'note') || ['skipped', 'missed', 'blocked', 'failed'].includes(latest(s).kind));

// concern says what is worth a look: what its last ticks suffered, or what is probably not meant.
function concern(s: Schedule): Kids {
  const { kind, n } = latest(s);
  const say = (name: string, text: Kids, cls = '') => h('span.row.top', name && mark(name), h('span', { class: cls }, text));
  if (s.since) return say('warn', t(s.since === 'deleted' ? 'Since deleted' : 'Since modified'));
  if (s.paused) return say('', t('This schedule is paused. Its ticks do not run.'), 'faint');
  switch (kind) {
    case 'skipped':
      return say('warn', tn('{n} tick skipped: an earlier run has not finished', '{n} ticks skipped: an earlier run has not finished', n));
    case 'missed':
      return say('warn', tn('{n} tick missed', '{n} ticks missed', n));
    case 'blocked':
      return say('failed', t('Trigger unavailable'));
    case 'failed':
      return say('failed', tn('Last run failed', 'Last {n} runs failed', n));
  }
  const finding = s.findings?.find(f => !f.shared && f.severity !== 'note') ?? s.findings?.find(f => !f.shared || f.severity !== 'note');
  return finding && say(findingMark(finding), finding.shared ? t('Shared issue: {rule}', { rule: finding.rule }) : [sentence(finding.text), ' ', age(finding.computed_at)]);
}

const findingMark = (f: Finding): string => (f.severity === 'fault' ? 'failed' : f.severity === 'warning' ? 'warn' : 'note');

// sharedFinding describes once what many rows would otherwise repeat.
function sharedFinding(f: Finding): Kids {
  const id = f.schedule ?? '';
  return h(
    'div.gap-below',
    { key: `${f.rule} ${f.text}` },
    note(
      f.severity === 'fault' ? 'ruby' : f.severity === 'warning' ? 'amber' : '',
      findingMark(f),
      h('span.chip', f.rule),
      ' ',
      h('b', t('Shared by {n} schedules on this page.', { n: f.schedules ?? 0 })),
      ' ',
      t('For example:'),
      ' ',
      h('a.id', { href: to('schedules', id) }, id),
      h('div', sentence(f.text), ' ', age(f.computed_at)),
    ),
  );
}

function Row({ schedule: s, reload }: { schedule: Schedule; reload: () => void }) {
  const narrow = screenWidth.value < 860;
  const room = screenWidth.value < 1180 ? 16 : screenWidth.value < 1400 ? 26 : 40;
  const next = ms(s.next);
  const kinds = (s.last ?? []).map(tickKind);
  const soon = s.soon?.length ?? 0;
  return h(
    'tr',
    h(
      'td',
      h(
        'a.go.stack.none',
        { href: to('schedules', s.id) },
        h('span.row', h('b.id.clip', s.id), s.trial && h('span.chip.trial', t('canary: version {n}', { n: s.trial })), s.paused && h('span.chip', t('Paused'))),
        s.tenant && h('span.small.muted.clip', `${t('Tenant')} · ${s.tenant}`),
        narrow ? h('span.small', concern(s) ?? h('span.faint', say(s.says_in_full ?? s.says))) : h('span.faint.clip', say(s.says_in_full ?? s.says)),
      ),
    ),
    h('td.small.hide-s', concern(s)),
    h('td', narrow ? strip(kinds.slice(-14), Math.min(soon, 3), { w: 5, room: 14, ahead: 3 }) : strip(kinds.slice(-room), Math.min(soon, 6), { room, ahead: 6 })),
    h('td.end', next && !s.paused ? h('div.stack.none', when(next, false), h('span.faint.num.nowrap.hide-s', clock(next).replace(/(:\d\d):\d\d /, '$1 '))) : h('span.faint', t(s.paused ? 'paused' : 'none'))),
    h('td.end.num.hide-s', s.took ? span(goDuration(s.took)) : h('span.faint', '–')),
    h(
      'td.end.hide-s',
      h(
        'span.row.over.acts',
        can('enqueue') && button(t('Run now …'), () => confirmRunSchedule(s, reload), { kind: 'tiny quiet', 'aria-label': t('Run now: {id}', { id: s.id }) }),
        can('change_schedule') &&
          button(t(s.paused ? 'Resume' : 'Pause'), () => pauseSchedule(s.id, !s.paused).then(reload), {
            kind: s.paused ? 'tiny' : 'tiny quiet',
            'aria-label': t(s.paused ? 'Resume {id}' : 'Pause {id}', { id: s.id }),
          }),
      ),
    ),
  );
}

// age tells when a shared result was computed, once that is over two minutes ago.
const age = (at?: string) => !!at && now.value - ms(at) > 12e4 && h('span.muted', t('Computed {d}', { d: relative(ms(at)) }));

const step = 6e5;
const steps = 144;

// Load is the day to come by ten minutes, with its hottest minute in words.
function Load() {
  const { ref, width } = useWidth();
  const forecast = useData<Forecast>('forecast', '', 60000);
  const f = forecast.value;
  const H = 46;
  const from = Math.floor(now.value / step) * step;
  const n = new Array<number>(steps).fill(0);
  for (const c of f?.counts ?? []) {
    const i = Math.floor((ms(c.time) - from) / step);
    if (i >= 0 && i < steps) n[i]! += c.n;
  }
  const top = Math.max(...n, 1);
  const w = width / steps;
  const most = f?.most;
  // A minute is hot if it stands out from the others of its day.
  const others = (f?.counts ?? []).reduce((sum, c) => sum + c.n, 0) / 1440;
  const hot = most && (most.schedules ?? 0) > 4 && most.n > 2 * others ? Math.floor((ms(most.time) - from) / step) : -1;

  return h(
    'section.coming',
    h('div.section-head.row.gap-below', h('h2', t('Next 24 hours')), age(f?.computed_at)),
    h(
      'div',
      { ref, style: { height: `${H + 20}px` } },
      !f && pending(forecast, { height: `${H}px` }),
      f &&
        width > 0 &&
        h(
          'svg.strip',
          { width, height: H + 20, viewBox: `0 0 ${width} ${H + 20}`, role: 'img', 'aria-label': t('Ticks in the next 24 hours') },
          n.map(
            (v, i) =>
              v > 0 &&
              h('rect', {
                key: i,
                class: i === hot ? 't-late' : 't-soon',
                x: i * w + w * 0.3,
                y: H - Math.max((v / top) * (H - 16), 1.5),
                width: Math.max(w * 0.4, 1.5),
                height: Math.max((v / top) * (H - 16), 1.5),
                'data-tip': `${hm(from + i * step)}\n${tn('{n} tick', '{n} ticks', v)}`,
              }),
          ),
          h('line.grid', { x1: 0, x2: width, y1: H + 0.5, y2: H + 0.5 }),
          n.map((_, i) => {
            const p = local(from + i * step);
            return p.minute === 0 && p.hour % (width < 700 ? 6 : 3) === 0 && i > 3 && i < 140
              ? h('text', { key: i, x: i * w + w / 2, y: H + 15, 'text-anchor': 'middle' }, hm(from + i * step))
              : null;
          }),
          hot >= 0 &&
            h(
              'text.hot',
              { x: hot * w + (hot > 72 ? -8 : w + 8), y: 12, 'text-anchor': hot > 72 ? 'end' : 'start' },
              t('{at}: {n} schedules in one minute', { at: hm(ms(most!.time)), n: most!.schedules ?? 0 }),
            ),
        ),
    ),
  );
}

const noneAtHub = (): Kids =>
  h('div.empty', h('h2', t('The hub has no schedules of its own')), h('p', t('Each site runs and lists its own schedules.')), h('a.btn', { href: to('sites') }, t('View sites')));

const none = () =>
  empty(
    t('No schedules yet'),
    t('A schedule creates recurring runs. Declare one in code or in a file to see the outcome of every tick here.'),
    'scheduler.WithSchedule("digest", scheduler.Cron("0 9 * * MON-FRI"),\n\tSendEmail.With(Email{To: "team@example.com"}), scheduler.Zone("Asia/Shanghai"))',
    'POST api/v1/schedules\n\n{"id": "digest", "cron": "0 9 * * MON-FRI", "zone": "Asia/Shanghai",\n "name": "email.send", "payload": {"To": "team@example.com"}}',
  );
