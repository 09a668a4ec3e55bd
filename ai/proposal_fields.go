package ai

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// A proposal may change a schedule's timing and its tuning, but not its task, input or tenant.
// Only tuning is ever approved or reverted without a person.

// tuningFields are the fields that affect how the runs of a tick execute.
var tuningFields = []string{
	"timeout", "attempts", "backoff", "max_backoff", "expire_after", "overlap", "catch_up", "catch_up_age", "catch_up_count", "catch_up_pace",
}

// timingFields returns the fields that determine when sc fires. The scheduler's encoding of a
// trigger defines them, so a new trigger option needs no change here. That encoding omits
// only the calendars and the limit on runs.
func timingFields(sc *scheduler.Schedule) []string {
	trigger, _ := sc.Trigger.MarshalJSON() // the scheduler has validated it
	return slices.AppendSeq([]string{"zone", "except", "working_days", "max_runs"}, maps.Keys(fieldsOf(trigger)))
}

// touchedFields returns the fields that set names or that differ between prev and next, sorted.
func touchedFields(prev, next *scheduler.Schedule, set definitionFields) []string {
	before, after := fieldsOf(prev.Definition()), fieldsOf(next.Definition())
	names := slices.Collect(maps.Keys(set))
	for _, fields := range []definitionFields{before, after} {
		for name := range fields {
			if !bytes.Equal(before[name], after[name]) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// checkProposable returns [scheduler.ErrInvalid] unless the patch set, which turns prev into
// next, changes only timing and tuning.
func checkProposable(prev, next *scheduler.Schedule, set definitionFields) error {
	before, after := fieldsOf(prev.Definition()), fieldsOf(next.Definition())
	allowed := slices.Concat(tuningFields, timingFields(prev), timingFields(next))
	for _, name := range touchedFields(prev, next, set) {
		// A definition omits defaults, and a canary, which only a reviewer may start.
		staysDefault := before[name] == nil && after[name] == nil && name != "canary"
		if !staysDefault && !slices.Contains(allowed, name) {
			return fmt.Errorf("a proposal cannot change field %s; it can change the timing (such as cron, zone and except) and %s: %w",
				name, strings.Join(tuningFields, ", "), scheduler.ErrInvalid)
		}
	}

	var overlap string
	_ = json.Unmarshal(set["overlap"], &overlap) // the scheduler rejects other types
	if overlap == "allow" || overlap == "replace" {
		return fmt.Errorf("a proposal cannot set the overlap policy to %q; use skip or queue(n): %w", overlap, scheduler.ErrInvalid)
	}
	return nil
}

// isTuning reports whether p stays within the limits of automatic changes. Of a schedule's
// timing, those allow another minute, and half to double the jitter. They also allow another
// zone to be monitored; no rule proposes one, so [Config.Approve] never sees it.
func (p *Proposal) isTuning() bool {
	return p.Queue != "" || !slices.ContainsFunc(p.Changes, func(c Change) bool {
		switch c.Field {
		case "cron":
			return !sameExceptMinute(c.From, c.To)
		case "jitter":
			from, _ := time.ParseDuration(c.From) // 0 for the default
			to, _ := time.ParseDuration(c.To)
			return from > 0 && (2*to < from || to > 2*from)
		}
		return c.Field != "zone" && !slices.Contains(tuningFields, c.Field)
	})
}

// sameExceptMinute reports whether two cron expressions differ at most in the minute.
func sameExceptMinute(from, to string) bool {
	a, b := strings.Fields(from), strings.Fields(to)
	minute := 0
	if len(a) > 5 {
		minute = 1 // skip the seconds field
	}
	if len(a) != len(b) || len(a) < 5 {
		return false
	}
	a[minute] = b[minute]
	return slices.Equal(a, b)
}
