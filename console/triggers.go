package console

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
)

// preview reads a trigger as a person writes it: a fault is an answer, not an error.
func (a *api) preview(_ *request, in triggerInput) (TriggerPreview, error) {
	from := in.Body.From
	if from.IsZero() {
		from = time.Now()
	}

	if in.Body.needsZone() {
		in.Body.Zone = behind.Zone(a.s)
	}
	when, err := in.Body.when()
	if err == nil {
		var next []time.Time
		if next, err = when.Next(from, between(in.Body.N, 5, 100)); err == nil {
			out := TriggerPreview{Says: says(when), Next: next}
			if len(next) > 0 {
				out.Zone = next[0].Location().String()
			}
			for _, f := range when.Lint(from) {
				out.Findings = append(out.Findings, finding(f))
			}
			return out, nil
		}
	}

	fault := &Fault{Text: err.Error()}
	if e := new(cron.SyntaxError); errors.As(err, &e) {
		fault.Text, fault.Hint, fault.Field, fault.Pos = e.Msg, e.Hint, e.Field.String(), &e.Pos
	}
	if e := new(cron.ZoneError); errors.As(err, &e) {
		fault.Text, fault.Hint, fault.Field = e.Msg, e.Hint, "zone"
	}
	return TriggerPreview{Fault: fault}, nil
}

// needsZone reports whether t is a cron expression that specifies no time zone,
// so that a schedule would evaluate it in the scheduler's.
func (t *trigger) needsZone() bool {
	if t.Zone != "" || strings.HasPrefix(strings.TrimSpace(t.Cron), "@every") {
		return false
	}
	dialect, _ := cron.ParseDialect(t.Dialect) // reported when the trigger is built
	expr, err := cron.Parse(t.Cron, cron.WithDialect(dialect), cron.WithHashKey("preview"))
	return err == nil && expr.AST().Zone == ""
}

// when makes the trigger that the fields describe.
func (t *trigger) when() (scheduler.Trigger, error) {
	var when scheduler.Trigger
	durations := make(map[string]time.Duration)
	for field, text := range map[string]string{"every": t.Every, "after": t.After, "jitter": t.Jitter} {
		if text == "" {
			continue
		}
		d, err := time.ParseDuration(text)
		if err != nil {
			return when, invalid("read %s: %q is not a duration such as 90s or 1h30m", field, text)
		}
		durations[field] = d
	}

	switch {
	case t.Cron != "":
		when = scheduler.Cron(t.Cron)
	case t.Every != "":
		when = scheduler.Every(durations["every"])
	case t.After != "":
		when = scheduler.After(durations["after"])
	case len(t.Times) > 0:
		when = scheduler.Times(t.Times...)
	default:
		return when, invalid("one of cron, every, after and times says when")
	}
	return t.with(when, durations["jitter"])
}

// policies are the words for what happens when the clocks change.
var policies = map[string]cron.DSTPolicy{
	"run-once": scheduler.DSTRunOnce, "skip": scheduler.DSTSkip, "shift": scheduler.DSTShift, "both": scheduler.DSTBoth,
}

// with adds the options that are set.
func (t *trigger) with(when scheduler.Trigger, jitter time.Duration) (scheduler.Trigger, error) {
	if t.Zone != "" {
		when = when.With(scheduler.Zone(t.Zone))
	}
	if t.Dialect != "" {
		d, err := cron.ParseDialect(t.Dialect)
		if err != nil {
			return when, invalid("read dialect: %w", err)
		}
		when = when.With(scheduler.Dialect(d))
	}

	if t.DST != "" {
		policy, ok := policies[t.DST]
		if !ok {
			return when, invalid("read dst: want run-once, skip, shift or both, not %q", t.DST)
		}
		when = when.With(scheduler.DST(policy))
	}

	if t.HashKey != "" {
		when = when.With(scheduler.HashKey(t.HashKey))
	}
	if jitter != 0 {
		when = when.With(scheduler.Jitter(jitter))
	}
	if !t.Start.IsZero() || !t.End.IsZero() {
		when = when.With(scheduler.Between(t.Start, t.End))
	}
	return when, nil
}

func finding(f scheduler.Finding) Finding {
	return Finding{Schedule: f.Schedule, Rule: string(f.Rule), Severity: f.Severity.String(), Text: f.Text}
}

// findings returns what is probably not meant, at most a minute old: Lint reads ten thousand runs, and finds the same again.
func (a *api) findings(q *request) ([]Finding, error) {
	return a.linted.get(q, time.Minute, func(ctx context.Context) ([]Finding, error) {
		all, err := a.s.Lint(ctx)
		found := []Finding{}
		for _, f := range all {
			found = append(found, finding(f))
		}
		return found, err
	})
}

func (a *api) lint(q *request, _ none) (Findings, error) {
	all, err := a.findings(q)
	if err != nil || q.scope.all() {
		return Findings{Findings: all}, err
	}
	out := Findings{Findings: []Finding{}}
	for s, err := range a.seen(q) {
		if err != nil {
			return out, err
		}
		out.Findings = append(out.Findings, findingsOf(all, s.ID)...)
	}
	return out, nil
}

// forecast counts the ticks to come.
func (a *api) forecast(q *request, in forecastQuery) (Forecast, error) {
	if in.From.IsZero() {
		in.From = a.now()
	}
	if in.To.IsZero() {
		in.To = in.From.Add(24 * time.Hour)
	}
	counts, err := a.s.Forecast(q.ctx(), in.From, in.To)
	if err != nil && !errors.Is(err, scheduler.ErrTriggerUnavailable) { // the ticks of all other schedules are there
		return Forecast{}, err
	}

	out := Forecast{Counts: []Load{}}
	if !q.scope.all() {
		return out, nil // how much is to come is about others too
	}
	for _, c := range counts {
		load := Load{Time: c.Time, N: c.N, Schedules: c.Schedules}
		if out.Counts = append(out.Counts, load); c.N > out.Most.N {
			out.Most = load
		}
	}
	return out, nil
}
