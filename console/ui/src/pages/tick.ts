import { type Signal, useSignal } from '@preact/signals';
import { call } from '../api';
import { ask, toast } from '../floats';
import { type Kids, h } from '../h';
import { useData } from '../live';
import { outcomes, state, tickMark } from '../marks';
import { button, facts, failed, input, link, runID, snippet } from '../parts';
import { complaint, sentence } from '../reasons';
import { mount, to } from '../router';
import { can } from '../session';
import { atWall, clock, date, goDuration, hms, local, ms, now, relative, span, weekday, zoneText } from '../time';
import { fine, tickKind } from '../ticks';
import type { Schedule, Tick, TickAnswer } from '../types';
import { type Key, t } from '../words';
import { kindOf } from './runrow';

const words: Record<string, Key> = {
  ran: 'Ran on time.',
  trial: 'Ran with the canary version.',
  late: 'Ran {d} late.',
  failed: 'The run failed.',
  live: 'The run is still in progress.',
  skipped: 'Skipped: an earlier run had not finished.',
  merged: 'Merged: another tick’s run covers this one.',
  missed: 'Missed: this tick did not run.',
  paused: 'Did not run: the schedule was paused.',
  blocked: 'Blocked: no node could evaluate the trigger.',
};

const explain = (id: string, at: number) => `schedules/${encodeURIComponent(id)}/explain?at=${new Date(at).toISOString()}`;

// A Shown schedule may have been deleted. It then has only what its history tells.
export type Shown = Schedule & { deleted?: number };

export const topicOf = (s: Shown) => (s.deleted ? '' : `schedule:${s.id}`);

// Chosen says what became of the tick that is chosen in the ledger.
export function Chosen({ schedule: s, zone, tick, at }: { schedule: Shown; zone: string; tick: Tick | undefined; at: number }) {
  const answer = useData<TickAnswer>(explain(s.id, at), topicOf(s), 30000).value;
  return card(s, zone, at, answer?.tick ?? tick, answer);
}

function card(s: Shown, zone: string, at: number, tick: Tick | undefined, answer?: TickAnswer, wholeDay = false) {
  const known = !!tick?.outcome;
  const kind = known ? tickKind(tick) : at > now.value && !wholeDay && !s.deleted ? 'soon' : '';
  // The scheduler's sentence says more than ours, and ours is there at once.
  const short = kind === 'soon' ? t('Due {d}.', { d: relative(at) }) : known ? t(words[kind]!, { d: span(goDuration(tick.late)) }) : '';
  const text = sentence(answer?.tick.reason ?? '') || short;
  const run = answer?.run;
  return h(
    'section.panel',
    { 'aria-live': 'polite' },
    h('div.panel-head', kind && tickMark(kind, 14, 16), h('h2.num', `${weekday(at, zone)} ${date(at, zone)}${wholeDay ? '' : `, ${shortTime(at, zone)}`} ${zoneText(zone, at)}`)),
    h(
      'div.panel-body.stack',
      h('p.answer', text || ' '),
      known &&
        facts(
          ['Outcome', t(outcomes[kind]!)],
          !!tick.decided && ['Recorded', h('span.num', clock(ms(tick.decided), zone))],
          !!tick.version && ['Version', [link(to('schedules', s.id, 'versions'), tick.version), tick.trial && ` ${t('canary')}`]],
          !!tick.run && [tick.outcome === 'ran' ? 'Run' : 'Blocked by', runID(tick.run)],
          !!run && ['State', state(kindOf(run))],
          !!tick.took && ['Duration', span(goDuration(tick.took))],
          !!tick.until && ['To', clock(ms(tick.until), zone)],
        ),
      known && !s.deleted && !fine(kind) && kind !== 'failed' && can('change_schedule') && h('div.row', button(t('Run this tick now'), () => backfill(s.id, at), { icon: 'play' })),
    ),
  );
}

const shortTime = (at: number, zone: string) => hms(at, zone).replace(/:00$/, '');

// dayCard explains each tick that a day had or lost. The only entry of a day without ticks is at its start.
function dayCard(s: Shown, zone: string, answer: TickAnswer) {
  const day = ms(answer.at);
  const ticks = answer.ticks ?? [];
  if (ticks.length < 2) return card(s, zone, ms(answer.tick.at), answer.tick, answer, !answer.tick.outcome && ms(answer.tick.at) === day);
  return h(
    'section.panel',
    { 'aria-live': 'polite' },
    h('div.panel-head', h('h2.num', `${weekday(day, zone)} ${date(day, zone)} ${zoneText(zone, day)}`)),
    h(
      'div.panel-body.stack',
      ticks.map(k =>
        h(
          'div.stack.tight',
          { key: k.at },
          h('div.row', !!k.outcome && tickMark(tickKind(k), 14, 16), h('b.num', shortTime(ms(k.at), zone))),
          h('p.muted', sentence(k.reason ?? '')),
        ),
      ),
      answer.truncated && h('p.small.faint', t('The day has more ticks. Enter a time to look one up.')),
    ),
  );
}

function backfill(id: string, at: number) {
  const span = { from: new Date(at).toISOString(), to: new Date(at + 1).toISOString() };
  const run = async () => {
    try {
      await call('POST', `schedules/${encodeURIComponent(id)}/backfill`, span);
      toast(t('Tick backfilled'));
    } catch (err) {
      failed(err);
    }
  };
  ask(
    t('Run this tick now?'),
    t('The run starts now with the tick’s original scheduled time. The history keeps both outcomes.'),
    t('Enqueue'),
    run,
    false,
    snippet(
      `at := time.UnixMilli(${at})\nn, err := s.Backfill(ctx, ${JSON.stringify(id)}, at, at.Add(time.Millisecond), 0)`,
      `POST ${mount}api/v1/schedules/${encodeURIComponent(id)}/backfill\n\n${JSON.stringify(span)}`,
    ),
  );
}

// Asked answers the question with which people come at night: why did it run, or not, at …?
// The question is a moment, or a date such as "2026-10-19".
export function Asked({ schedule: s, zone, at }: { schedule: Shown; zone: string; at: Signal<number | string> }) {
  const text = useSignal('');
  const wrong = useSignal(false);
  const question = at.value;
  const path = typeof question === 'string' ? `schedules/${encodeURIComponent(s.id)}/explain?date=${question}` : question ? explain(s.id, question) : null;
  const data = useData<TickAnswer>(path, topicOf(s), 30000);
  const answer = data.value;
  const submit = (ev: Event) => {
    ev.preventDefault();
    at.value = readDate(text.value, zone) || readTime(text.value, zone);
    wrong.value = !at.value;
  };
  return [
    h(
      'form.stack.tight',
      { key: 'ask', onsubmit: submit },
      h(
        'label.block',
        t('Look up a tick by date or time'),
        h('span.field', input(text, { placeholder: '2026-10-19 02:45', 'aria-invalid': String(wrong.value) }), h('button.btn.tiny.quiet', { type: 'submit' }, t('Look up'))),
        wrong.value && h('small.c-ruby', t('Enter a date or time, such as 2026-10-19, 02:45 or both')),
      ),
    ),
    !!question &&
      h(
        'div',
        { key: 'answer' },
        data.problem ? h('p.c-ruby', complaint(data.problem)) : typeof question === 'number' ? card(s, zone, question, answer?.tick, answer) : answer && dayCard(s, zone, answer),
      ),
  ] as Kids;
}

// readDate reads "10-19" and "2026-10-19". It returns the latter form, or '' for any other text.
function readDate(text: string, zone: string): string {
  const m = text.normalize('NFKC').trim().match(/^(?:(\d{4})-)?(\d{1,2})-(\d{1,2})$/);
  if (!m) return '';
  const year = m[1] ? Number(m[1]) : local(now.peek(), zone).year;
  const day = new Date(Date.UTC(year, Number(m[2]) - 1, Number(m[3])));
  const exists = day.getUTCFullYear() === year && day.getUTCMonth() + 1 === Number(m[2]) && day.getUTCDate() === Number(m[3]);
  return exists ? day.toISOString().slice(0, 10) : '';
}

// readTime reads "02:45", "10-19 02:45" and "2026-10-19 02:45:30" by the clocks of a zone. A time alone is the last one that has been.
export function readTime(text: string, zone: string): number {
  const m = text.normalize('NFKC').trim().match(/^(?:(?:(\d{4})-)?(\d{1,2})-(\d{1,2})[ T]+)?(\d{1,2}):([0-5]\d)(?::([0-5]\d))?(?: ?(Z|UTC|([+-])(0\d|1[0-4])(?::?([0-5]\d))?))?$/i);
  if (!m) return 0;
  const today = local(now.peek(), zone);
  const [year, month, day, hour, minute, second] = m.slice(1).map(x => (x === undefined ? undefined : Number(x)));
  const digits = Date.UTC(year ?? today.year, month === undefined ? today.month : month - 1, day ?? today.date, hour, minute, second ?? 0);
  // Date.UTC carries out-of-range fields over, which would turn November 31 into December 1.
  const date = new Date(digits);
  if (date.getUTCHours() !== hour || date.getUTCFullYear() !== (year ?? today.year)) return 0;
  if (day !== undefined && (date.getUTCDate() !== day || date.getUTCMonth() + 1 !== month)) return 0;
  // A UTC offset needs the full date, since "09:00-10:00" looks like a range.
  if (m[7]) return year ? digits - (m[8] === '-' ? -1 : 1) * (Number(m[9] ?? 0) * 60 + Number(m[10] ?? 0)) * 6e4 : 0;
  const at = atWall(digits, zone);
  return day === undefined && at > now.peek() ? atWall(digits - 864e5, zone) : at;
}
