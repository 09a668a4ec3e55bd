package console

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
)

// preview returns a trigger's description and next ticks. Validation errors are
// part of a successful response, since editors call it as the user types.
func (h *tickHTTPHandler) preview(q *apiRequest, in triggerPreviewInput) (TriggerPreview, error) {
	from := in.Body.From
	if from.IsZero() {
		from = time.Now()
	}

	if in.Body.needsZone() {
		in.Body.Zone = internals.Node(h.sched).Zone()
	}
	trigger, err := in.Body.build()
	if err != nil {
		return invalidTriggerPreview(err), nil
	}
	next, err := trigger.Next(from, clampOrDefault(in.Body.N, 5, 100))
	if err != nil {
		return invalidTriggerPreview(err), nil
	}

	needsSchedule := in.Body.period() != "" && in.Body.Cron != ""
	if in.Body.Schedule != "" && (needsSchedule || in.Body.From.IsZero()) {
		switch edited, err := h.ticksAfterEdit(q, &in.Body); {
		case err == nil:
			next = edited
		case errors.Is(err, scheduler.ErrInvalid):
			return invalidTriggerPreview(err), nil
		case needsSchedule || !errors.Is(err, scheduler.ErrNotFound) && !errors.Is(err, errForbidden):
			return TriggerPreview{}, err
		}
	}

	out := TriggerPreview{Says: describeTrigger(trigger), Next: next}
	if len(next) > 0 {
		out.Zone = next[0].Location().String()
	}
	for _, f := range trigger.Lint(from) {
		out.Findings = append(out.Findings, newFinding(f))
	}
	return out, nil
}

// ticksAfterEdit returns the ticks of the schedule that in names, if it were updated with the
// fields of in. They also depend on its earlier ticks, and on the fields that it keeps.
func (h *tickHTTPHandler) ticksAfterEdit(q *apiRequest, in *triggerPreviewRequest) ([]time.Time, error) {
	target, err := (&schedulePathParams{ID: in.Schedule}).load(q, h.sched)
	if err := cmp.Or(q.authorize(Read, target), err); err != nil {
		return nil, err
	}

	edit := in.triggerFields
	if edit.HashKey == in.Schedule { // the default
		edit.HashKey = ""
	}
	fields, err := encodeJSON(edit)
	if err != nil {
		return nil, err
	}
	ticks, err := internals.Reconciler(h.sched).TicksAfterChange(q.ctx(), in.Schedule, fields, clampOrDefault(in.N, 5, 100))
	return ticks, internals.Error(err, "preview schedule %q", in.Schedule)
}

func invalidTriggerPreview(err error) TriggerPreview {
	fault := &Fault{Text: err.Error()}
	if e, ok := errors.AsType[*cron.SyntaxError](err); ok {
		fault.Text, fault.Hint, fault.Field, fault.Pos = e.Msg, e.Hint, e.Field.String(), &e.Pos
	}
	if e, ok := errors.AsType[*cron.ZoneError](err); ok {
		fault.Text, fault.Hint, fault.Field = e.Msg, e.Hint, "zone"
	}
	return TriggerPreview{Fault: fault}
}

// needsZone reports whether t is a cron expression without a time zone, to which
// the scheduler's default zone applies.
func (t *triggerFields) needsZone() bool {
	if t.Zone != "" || strings.HasPrefix(strings.TrimSpace(t.Cron), "@every") {
		return false
	}
	expr := strings.TrimSpace(t.Cron)
	return expr != "" && !strings.HasPrefix(expr, "TZ=") && !strings.HasPrefix(expr, "CRON_TZ=")
}

func (t *triggerFields) period() string { return *cmp.Or(t.OncePer, new(string)) }

func (t *triggerFields) build() (scheduler.Trigger, error) {
	var trigger scheduler.Trigger
	durations := make(map[string]time.Duration)
	for field, text := range map[string]string{"every": t.Every, "after": t.After, "jitter": t.Jitter} {
		if text == "" {
			continue
		}
		d, err := parseDuration(field, text)
		if err != nil {
			return trigger, err
		}
		durations[field] = d
	}

	switch {
	case t.Cron != "":
		trigger = scheduler.Cron(t.Cron)
	case t.Every != "":
		trigger = scheduler.Every(durations["every"])
	case t.After != "":
		trigger = scheduler.After(durations["after"])
	case len(t.Times) > 0:
		trigger = scheduler.Times(t.Times...)
	default:
		return trigger, invalid("a trigger requires one of the fields cron, every, after or times")
	}
	return t.applyOptions(trigger, durations["jitter"])
}

var dstPolicies = map[string]cron.DSTPolicy{
	"run-once": scheduler.DSTRunOnce, "skip": scheduler.DSTSkip, "shift": scheduler.DSTShift, "both": scheduler.DSTBoth,
}

var periodOptions = map[string]scheduler.TriggerOption{
	"day": scheduler.OncePerDay(), "week": scheduler.OncePerWeek(), "month": scheduler.OncePerMonth(),
}

func (t *triggerFields) applyOptions(trigger scheduler.Trigger, jitter time.Duration) (scheduler.Trigger, error) {
	if t.Zone != "" {
		trigger = trigger.With(scheduler.Zone(t.Zone))
	}
	if t.Dialect != "" {
		d, err := cron.ParseDialect(t.Dialect)
		if err != nil {
			return trigger, invalid("dialect: %w", err)
		}
		trigger = trigger.With(scheduler.Dialect(d))
	}

	if t.DST != "" {
		policy, ok := dstPolicies[t.DST]
		if !ok {
			return trigger, invalid("dst must be run-once, skip, shift or both, got %q", t.DST)
		}
		trigger = trigger.With(scheduler.DST(policy))
	}

	if t.HashKey != "" {
		trigger = trigger.With(scheduler.HashKey(t.HashKey))
	}
	if jitter != 0 {
		trigger = trigger.With(scheduler.Jitter(jitter))
	}
	if !t.Start.IsZero() || !t.End.IsZero() {
		trigger = trigger.With(scheduler.Between(t.Start, t.End))
	}

	if period := t.period(); period != "" {
		option, ok := periodOptions[period]
		if !ok {
			return trigger, invalid("once_per must be day, week or month, got %q", period)
		}
		trigger = trigger.With(option)
	}
	return trigger, nil
}

func newFinding(f scheduler.Finding) Finding {
	return Finding{Schedule: f.Schedule, Rule: string(f.Rule), Severity: f.Severity.String(), Text: f.Text}
}
