import { useEffect, useErrorBoundary } from 'preact/hooks';
import { lost } from './api';
import { Warnings } from './warnings';
import { Floats, openMenu } from './floats';
import { type Kids, h } from './h';
import { icon } from './icons';
import { held, useData } from './live';
import { Operations } from './pages/bulk';
import { openPalette } from './palette';
import { link, skeleton, trouble } from './parts';
import { places } from './places';
import { keep, prefs } from './prefs';
import { asOf, homeOf, mount, route, seenAt, site, to } from './router';
import { meta, open, refusal } from './session';
import { SiteSelector } from './siteselector';
import { date, hm, hms, minuteOf, ms, now, serverZone, weekday, zone, zoneText } from './time';
import { Track } from './track';
import type { Pulse } from './types';
import { Wheel } from './wheel';
import { num, t, tn } from './words';

// The shell is what all pages have: the header with its wheel and menu, the minute track, and what floats.

export const usualZones = () => [
  ...new Set([serverZone.value, Intl.DateTimeFormat().resolvedOptions().timeZone, 'UTC', 'Asia/Shanghai', 'Europe/Berlin', 'America/New_York']),
];

const choice = (on: boolean, act: () => void, text: Kids) =>
  h('button', { type: 'button', role: 'menuitemradio', 'aria-checked': String(on), onclick: act }, text);

const zoneMenu = () => [
  h('div.group', t('Time zone')),
  usualZones().map(z => choice(zone() === z, () => keep('zone', z), h('span', z.replace('_', ' '), ' ', h('span.faint', `${hm(now.peek(), z)} ${zoneText(z)}`)))),
  h('div.group', t('Time format')),
  choice(!prefs.abs.value, () => keep('abs', false), t('Relative (3 m ago)')),
  choice(prefs.abs.value, () => keep('abs', true), t('Absolute (03:09:44)')),
];

const settingsMenu = () => [
  h('div.group', t('Language')),
  choice(prefs.lang.value === 'en', () => keep('lang', 'en'), 'English'),
  choice(prefs.lang.value === 'zh', () => keep('lang', 'zh'), '中文'),
  h('div.group', t('Theme')),
  ['auto', 'light', 'dark'].map((v, i) => choice(prefs.theme.value === v, () => keep('theme', v), t((['System', 'Light', 'Dark'] as const)[i]!))),
  h('div.group', t('Density')),
  ['normal', 'compact'].map((v, i) => choice(prefs.density.value === v, () => keep('density', v), t((['Comfortable', 'Compact'] as const)[i]!))),
];

// Waiting is how many proposals nobody has decided about.
function Waiting() {
  const list = useData<{ list?: { state: string }[] }>('advisor/proposals?state=open', '', 60000).value?.list;
  const n = list?.filter(p => p.state === 'open').length ?? 0;
  return n > 0 && h('span.count', { 'aria-label': tn('{n} proposal awaiting review', '{n} proposals awaiting review', n) }, num(n));
}

const here = () => route.value.path[0] ?? '';

function Clock() {
  return h('span', hms(now.value));
}

function Connection() {
  const then = ms(asOf());
  if (then)
    return h('div.offline', { role: 'status' }, t('Historical view as of {day} {time}.', { day: `${weekday(then)} ${date(then)}`, time: hm(then) }), ' ', link(seenAt(0), t('Return to live view')), ' ', !site && link(`${mount}api/v1/export?from=${asOf()}`, t('Export')));
  if (held.value)
    return h('div.offline', { role: 'status' }, t('Live updates are paused.'), ' ', h('button.link', { type: 'button', onclick: () => (held.value = false) }, t('Resume')));
  // A single lost answer is no news: the next one may come.
  if (!lost.value || now.value - lost.value < 3000) return null;
  return h('div.offline', { role: 'status' }, t('Disconnected. Showing data from {at}.', { at: hms(lost.value) }));
}

const Header = () =>
  h(
    'header.header',
    meta.value?.unauthenticated && h('div.unauthenticated', { role: 'note' }, t('This console has no authentication. A proxy or tunnel on this machine would open it to anyone.')),
    h(SiteSelector),
    h(Connection),
    h(Warnings),
    h(
      'div.bar',
      h('a.brand', { href: homeOf(site) }, h(Wheel), h('b', 'Escapement'), meta.value?.title && h('span.clip', meta.value.title)),
      h(
        'nav.nav',
        { 'aria-label': t('Pages') },
        places().map(p => h('a', { key: p.path, href: to(p.path), 'aria-current': p.path === here() ? 'page' : undefined }, t(p.name), p.path === 'advisor' && h(Waiting))),
      ),
      h(
        'div.tools',
        h(
          'button.find',
          { type: 'button', onclick: openPalette, 'aria-keyshortcuts': 'Control+K' },
          icon('search', 14),
          h('span', t('Search')),
          h('kbd', 'Ctrl K'),
        ),
        h(
          'button.clock',
          { type: 'button', onclick: (ev: Event) => openMenu(ev.currentTarget, zoneMenu), 'data-tip': `${t('Display time zone')}\n${zone()}` },
          h(Clock),
          h('small', zoneText()),
        ),
        h(
          'button.btn.quiet.icon.hide-s',
          { type: 'button', 'aria-label': t('Settings'), onclick: (ev: Event) => openMenu(ev.currentTarget, settingsMenu) },
          icon('gear', 17),
        ),
      ),
    ),
    h('div.track-line', (route.value.path[1] || !['', 'runs'].includes(here())) && h('div.track', h(HeaderTrack))),
  );

const minute = 6e4;

// bars puts the minutes of a pulse under their beginnings.
export const bars = (pulse: Pulse | undefined) =>
  new Map((pulse?.minutes ?? []).map((m, i) => [Math.floor(ms(pulse!.from) / minute + i) * minute, { n: m.n, bad: m.failed ?? 0, failedEarlier: m.failed_earlier ?? 0, failedAttempts: m.failed_attempts ?? 0 }]));
const coming = (pulse: Pulse | undefined) => new Map((pulse?.soon ?? []).map(x => [Math.floor(ms(x.at) / minute) * minute, x.n]));

// usePulse asks what the last hour was like, minute by minute.
export const usePulse = (filter = new URLSearchParams()) => useData<Pulse>(`pulse?${new URLSearchParams([...filter, ['minutes', '60']])}`, '', 4000).value;

const HeaderTrack = () => h(Pulsing, { size: 22, pulse: usePulse() });

// Pulsing is the minute track of the whole scheduler.
export function Pulsing({ size, pulse }: { size: number; pulse: Pulse | undefined }) {
  return h(Track, {
    size,
    minutes: bars(pulse),
    soon: coming(pulse),
    label: t('Runs per minute in the last hour, and upcoming ticks'),
    say: (n: number) => tn('{n} run', '{n} runs', n),
    open: (at: number) => to('runs', minuteOf(at)),
  });
}

// On a phone four places are at the thumb, and the others behind a fifth.
const TabBar = () => {
  const near = places().filter(p => ['', 'runs', 'schedules', 'queues'].includes(p.path));
  const far = places().filter(p => !near.includes(p));
  return h(
    'nav.tabbar',
    { 'aria-label': t('Pages') },
    near.map(p => h('a', { key: p.path, href: to(p.path), 'aria-current': p.path === here() ? 'page' : undefined }, icon(p.icon, 19), t(p.name))),
    h(
      'button',
      {
        type: 'button',
        onclick: (ev: Event) => openMenu(ev.currentTarget, () => [far.map(p => h('a', { href: to(p.path) }, icon(p.icon), t(p.name))), settingsMenu()]),
      },
      icon('more', 19),
      t('More'),
    ),
  );
};

export function Shell({ page }: { page: () => Kids }) {
  useEffect(() => {
    void open();
    const again = setInterval(open, 60000);
    return () => clearInterval(again);
  }, [asOf()]);

  const address = route.value.path.join('/');
  useEffect(() => {
    scrollTo(0, 0);
    title();
  }, [address]);
  // The title follows the page's heading, which may come with its data.
  const title = () => {
    const heading = document.querySelector('main h1:not(.sr)')?.textContent;
    document.title = `${heading ? `${heading} · ` : ''}${site || meta.peek()?.title || 'Escapement'}`;
    if (heading) document.body.dataset.ready = route.peek().path.join('/') || 'overview'; // for tests
  };
  useEffect(() => {
    const watch = new MutationObserver(title);
    watch.observe(document.querySelector('main')!, { childList: true, subtree: true, characterData: true });
    return () => watch.disconnect();
  }, []);

  return h(
    'div.shell',
    h(
      'a.skip',
      {
        href: '#main',
        onclick: (ev: Event) => {
          ev.preventDefault();
          document.getElementById('main')!.focus();
        },
      },
      t('Skip to content'),
    ),
    h(Header),
    h('main', { id: 'main', tabIndex: -1 }, meta.value ? h(Guarded, { key: address, page }) : refusal.value ? trouble(refusal.value, open) : h(Late)),
    h(Operations),
    h(TabBar),
    h(Floats),
  );
}

// Guarded keeps a fault of one page from taking the others with it.
function Guarded({ page }: { page: () => Kids }) {
  const [fault, again] = useErrorBoundary(console.error);
  return fault ? trouble(fault as Error, again) : page();
}

// Late shows the skeleton only where there is something to wait for.
function Late() {
  return h('div.late', skeleton());
}
