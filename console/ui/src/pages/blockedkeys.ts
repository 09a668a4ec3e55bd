import { dialog, dialogBody, dialogFoot } from '../floats';
import { type Kids, h } from '../h';
import { useData } from '../live';
import { button, link, waiting } from '../parts';
import { said } from '../reasons';
import { to } from '../router';
import type { Queue } from '../types';
import { t, tn } from '../words';

/** Renders the number of an ordered queue's keys that wait behind a failing run, as a button that lists them. */
export function blockedKeys(q: Queue): Kids {
  const open = () => dialog(t('Blocked keys of {q}', { q: q.name }), close => h(BlockedKeys, { name: q.name, close }));
  return !!q.blocked_keys && h('div.small', h('button.link.over', { type: 'button', onclick: open }, tn('{n} key is blocked by a failing run', '{n} keys are blocked by failing runs', q.blocked_keys)));
}

function BlockedKeys({ name, close }: { name: string; close: () => void }) {
  const data = useData<Queue>(`queues/${encodeURIComponent(name)}`, 'queues', 3000);
  const keys = data.value?.blocked ?? [];
  const omitted = (data.value?.blocked_keys ?? 0) - keys.length;
  return [
    dialogBody(
      !data.value && waiting(data),
      data.value && h('p.muted', t(keys.length ? 'The next run of a key starts when the failing one succeeds, fails permanently or is canceled.' : 'No key is blocked.')),
      keys.map(k =>
        h(
          'div',
          { key: k.run },
          h('p.break', h('b.id', k.key), k.tenant && ` · ${k.tenant}`, ' · ', h('span', { onclick: close }, link(to('runs', k.run), `${k.task} ${k.run.slice(-8)}`, 'id')), ' · ', tn('{n} run behind it', '{n} runs behind it', k.waiting)),
          k.error && h('p.small.c-ruby.break', k.step && `${k.step}: `, said(k.error)),
        ),
      ),
      omitted > 0 && h('p.faint', t('Keys not listed: {n}', { n: omitted })),
    ),
    dialogFoot(button(t('Go back'), close, { kind: 'quiet' })),
  ];
}
