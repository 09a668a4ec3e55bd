import { dialog, dialogBody, dialogFoot, dialogOpen, toast } from './floats';
import { h } from './h';
import { held } from './live';
import { openPalette } from './palette';
import { places } from './places';
import { keep, toggleTheme } from './prefs';
import { go, to } from './router';
import { usualZones } from './shell';
import { zone } from './time';
import { t, word } from './words';

const help = () =>
  dialog(t('Keyboard shortcuts'), close => [
    dialogBody(
      h(
        'dl.facts.keys',
        [
          ...places().map(p => [`g ${p.key}`, p.name]),
          ['/', 'Search'],
          ['j k', 'Next or previous row'],
          ['Enter', 'Open row'],
          ['x', 'Select row'],
          ['f', 'Filter'],
          ['r', 'Retry the open or selected runs'],
          ['p', 'Pause live updates'],
          ['z', 'Switch time zone'],
          ['d', 'Toggle dark mode'],
          ['Esc', 'Close'],
        ].flatMap(([k, v]) => [
          h('dt', { key: k }, k!.split(' ').map(x => [h('kbd', x), ' '])),
          h('dd', { key: v }, word(v!)),
        ]),
      ),
    ),
    dialogFoot(h('button.btn.primary', { type: 'button', onclick: close }, t('Close'))),
  ]);

let g = 0; // when g was pressed

const rows = () => [...document.querySelectorAll<HTMLElement>('main .table a.go')];

function step(by: number) {
  const all = rows();
  const row = document.activeElement?.closest('tr');
  const at = all.findIndex(a => a.closest('tr') === row);
  const next = all[Math.max(0, Math.min(all.length - 1, at + by))];
  next?.focus();
  next?.scrollIntoView({ block: 'nearest' });
}

const acts: Record<string, () => void> = {
  g: () => {
    g = Date.now();
  },
  '/': openPalette,
  '?': help,
  r: () => document.querySelector<HTMLElement>('main [data-key=r]')?.click(),
  j: () => step(1),
  k: () => step(-1),
  x: () => document.activeElement?.closest('tr')?.querySelector<HTMLElement>('input[type=checkbox]')?.click(),
  f: () => document.getElementById('filter')?.focus(),
  d: toggleTheme,
  p: () => {
    held.value = !held.value;
  },
  z: () => {
    const all = usualZones();
    const next = all[(all.indexOf(zone()) + 1) % all.length]!;
    keep('zone', next);
    toast(next.replace('_', ' '));
  },
};

export function listen() {
  addEventListener('keydown', ev => {
    if ((ev.ctrlKey || ev.metaKey) && ev.key.toLowerCase() === 'k') {
      ev.preventDefault();
      openPalette();
      return;
    }
    const writing = (ev.target as Element).matches?.('input:not([type=checkbox], [type=radio]), textarea, select');
    if (ev.ctrlKey || ev.metaKey || ev.altKey || writing || dialogOpen()) return;

    const place = places().find(p => p.key === ev.key);
    if (Date.now() - g < 900 && place) {
      g = 0;
      go(to(place.path));
      return;
    }
    const act = acts[ev.key];
    if (!act) return;
    ev.preventDefault();
    act();
  });
}
