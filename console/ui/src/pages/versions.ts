import { call } from '../api';
import { ask, toast } from '../floats';
import { h } from '../h';
import { useData } from '../live';
import { button, facts, failed, snippet, waiting, when } from '../parts';
import { said } from '../reasons';
import { mount } from '../router';
import { can } from '../session';
import { ms } from '../time';
import type { Schedule, Version } from '../types';
import { say, t, word } from '../words';
import { type Shown, topicOf } from './tick';

type Change = { field: string; from: string; to: string };

export const diff = (changes: Change[]) =>
  h(
    'div.diff',
    changes.flatMap(c => [
      c.from && h('div.del', { key: `-${c.field}` }, h('span', word(c.field)), h('i', '−'), h('b', c.from)),
      c.to && h('div.add', { key: `+${c.field}` }, h('span', word(c.field)), h('i', '+'), h('b', c.to)),
    ]),
  );

// Versions are what the schedule was, is and tries to be: who changed what, and why.
export function Versions({ schedule: s, reload }: { schedule: Shown; reload: () => Promise<void> }) {
  const data = useData<{ versions: Version[] }>(`schedules/${encodeURIComponent(s.id)}/versions`, topicOf(s));
  const list = data.value?.versions;
  if (!list) return waiting(data);
  const trial = list.find(v => v.on_trial);
  const again = () => Promise.all([reload(), data.reload()]);
  return h(
    'div',
    { class: trial ? 'cols' : '' },
    h('ol.versions', list.map(v => version(s, v, again))),
    trial && h('aside', h(Trial, { schedule: s, trial, again })),
  );
}

const version = (s: Shown, v: Version, again: () => Promise<unknown>) =>
  h(
    'li.version',
    { key: v.version },
    h('div.vn', h('b', v.version), v.current ? h('span.chip', t('active')) : v.on_trial && h('span.chip.trial', t('canary'))),
    h(
      'div.stack.grow',
      h(
        'div.row.wrap.base',
        v.author ? h('span', h('b', v.author), ' ', h('span.faint', when(ms(v.at)))) : h('b', when(ms(v.at))),
        v.trial && h('span.faint', said(v.trial)),
        h('span.grow'),
        !s.deleted &&
          !v.current &&
          !v.on_trial &&
          can('change_schedule') &&
          button(t('Roll back …'), () => rollBack(s, v.version, again), { kind: 'tiny' }),
      ),
      v.note && h('p.muted', v.author ? `“${v.note}”` : said(v.note)),
      v.changes?.length ? diff(v.changes) : h('p.faint.small', say(v.says)),
    ),
  );

const rollBack = (s: Schedule, n: number, again: () => Promise<unknown>) =>
  ask(
    t('Roll back to version {n}?', { n }),
    t('This definition is saved as a new version, and the next tick is computed from the current time. It stays active until the declaration in code changes.'),
    t('Roll back'),
    async () => {
      try {
        const now = await call<Schedule>('POST', `schedules/${encodeURIComponent(s.id)}/rollback`, { version: n });
        toast(t('Version {n} is active', { n: now.version ?? 0 }));
        await again();
      } catch (err) {
        failed(err);
      }
    },
    false,
    snippet(`err := s.RollbackSchedule(ctx, ${JSON.stringify(s.id)}, ${n})`, `POST ${mount}api/v1/schedules/${encodeURIComponent(s.id)}/rollback\n\n${JSON.stringify({ version: n })}`),
  );

// Trial compares a version on trial with the one in force, by the ticks that each has run.
function Trial({ schedule: s, trial, again }: { schedule: Schedule; trial: Version; again: () => Promise<unknown> }) {
  const ran = (s.last ?? []).filter(k => k.trial);
  const bad = ran.filter(k => k.state === 'failed').length;
  const end = async (how: 'promote' | 'revert') => {
    try {
      await call('POST', `schedules/${encodeURIComponent(s.id)}/${how}`);
      toast(t(how === 'promote' ? 'Version {n} is active' : 'Version {n} reverted', { n: trial.version }));
      await again();
    } catch (err) {
      failed(err);
    }
  };
  return h(
    'section.panel',
    h('div.panel-head', h('h2', t('Version {n} is running as a canary', { n: trial.version }))),
    h(
      'div.panel-body.stack',
      facts(
        ['Recent canary ticks', h('b.num', ran.length)],
        ['Failures', h('b.num', { class: bad ? 'c-ruby' : '' }, bad)],
      ),
      can('change_schedule') && h('div.row', button(t('Promote'), () => end('promote'), { kind: 'primary' }), button(t('Revert'), () => end('revert'))),
    ),
  );
}
