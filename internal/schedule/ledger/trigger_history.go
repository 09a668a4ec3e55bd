package ledger

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A triggerTerm is the time during which a schedule had one trigger. It begins after the
// version that set the trigger was saved, and ends with an edit or a deletion.
type triggerTerm struct {
	version *store.ScheduleVersion // that began it
	hidden  bool                   // from the caller
	created bool                   // version created the schedule

	// deletion is set if the term ended with one. An edit ends it by beginning the next.
	deletion *store.ScheduleDeletion

	rules map[ruleKey]*trigger.CompiledTrigger // nil if it cannot be compiled
}

// A ruleKey is the index of the only exclusion with which a term's trigger is compiled.
type ruleKey int

const noExclusions ruleKey = -1

func (t *triggerTerm) trigger() *store.Trigger { return &t.version.Schedule.Trigger }

func (t *triggerTerm) interval() bool { return t.trigger().TickClock() == store.Elapsed }

// triggerTerms divides the retained versions of sc into terms, oldest first.
func triggerTerms(sc *store.Schedule, versions []*store.ScheduleVersion, visible func(*store.ScheduleVersion) bool) []*triggerTerm {
	var terms []*triggerTerm
	creation := slices.IndexFunc(versions, func(v *store.ScheduleVersion) bool { return v.At == sc.CreatedAt })
	for i, v := range versions {
		next := &triggerTerm{version: v, hidden: !visible(v), created: v.Version == 1 || v.Follows != nil || i == creation}
		if i == 0 {
			terms = append(terms, next)
			continue
		}

		last := terms[len(terms)-1]
		switch {
		case versions[i-1].Version != v.Version-1:
			// The erased versions may have had any trigger, from any time on.
			last.hidden = true
		case next.created:
			last.deletion = v.Follows
		case next.hidden == last.hidden && sameTicks(*last.trigger(), *next.trigger()):
			continue
		}
		terms = append(terms, next)
	}

	if n := len(terms); n > 0 {
		terms[n-1].deletion = sc.Deletion
		terms[n-1].hidden = terms[n-1].hidden || !sameTicks(*terms[n-1].trigger(), sc.Trigger) // later ones were erased
	}
	return terms
}

// sameTicks reports whether two triggers differ at most in their jitter, which moves no tick.
func sameTicks(a, b store.Trigger) bool {
	a.Jitter = b.Jitter
	return store.SameTrigger(&a, &b)
}

// termAt returns the index of the last term that began before a time, or -1.
func (e *Explainer) termAt(at int64) int {
	i := len(e.terms) - 1
	for i >= 0 && e.terms[i].version.At >= at {
		i--
	}
	return i
}

// visible reports whether there is a term i that the caller may see.
func (e *Explainer) visible(i int) bool { return i >= 0 && i < len(e.terms) && !e.terms[i].hidden }

// rule returns the trigger of term t, or nil if its ticks cannot be computed.
func (e *Explainer) rule(t *triggerTerm, key ruleKey) *trigger.CompiledTrigger {
	if rule, ok := t.rules[key]; ok || t.interval() {
		return rule
	}

	sc := *t.version.Schedule
	sc.Trigger.Except = nil
	for i, x := range t.trigger().Except {
		if x.WorkingDays || key == ruleKey(i) {
			sc.Trigger.Except = append(sc.Trigger.Except, x)
		}
	}
	if t.rules == nil {
		t.rules = make(map[ruleKey]*trigger.CompiledTrigger)
	}
	t.rules[key] = e.source.Compile(&sc)
	return t.rules[key]
}

// hasTick reports whether the trigger of term t matches a time, even one outside the
// term. It ignores exclusions.
func (e *Explainer) hasTick(t *triggerTerm, at int64) bool {
	rule := e.rule(t, noExclusions)
	return rule != nil && rule.Next(at-1) == at
}
