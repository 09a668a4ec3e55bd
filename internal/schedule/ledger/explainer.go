package ledger

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// An Explainer extends the explanations of a [TickReader] with a schedule's past: it names
// the edit, deletion or calendar that removed a tick. It is not safe for concurrent use.
type Explainer struct {
	reader *TickReader
	source HistorySource
	terms  []*triggerTerm
}

// A HistorySource gives an [Explainer] the versions and calendars of a schedule.
type HistorySource struct {
	Versions []*store.ScheduleVersion // oldest first

	// Compile returns nil if this node cannot evaluate the trigger of sc.
	Compile func(sc *store.Schedule) *trigger.CompiledTrigger
	// Calendar returns a named calendar, or nil.
	Calendar func(name string) *store.Calendar

	// A version or recorded tick that is not visible is treated as no longer retained.
	VersionVisible func(*store.ScheduleVersion) bool
	TickVisible    func(*store.Tick) (bool, error)
}

// NewExplainer returns an explainer for the schedule of r.
func NewExplainer(r *TickReader, source HistorySource) *Explainer {
	return &Explainer{r, source, triggerTerms(r.Schedule, source.Versions, source.VersionVisible)}
}

// Explain returns the tick scheduled for a time, with its explanation as the Reason. If
// none is recorded, only From, To and Reason are set.
func (e *Explainer) Explain(at int64) (store.Tick, error) {
	tick, reason, err := e.reader.Explain(at)
	visible := false
	if err == nil && tick.Outcome != 0 {
		if visible, err = e.source.TickVisible(&tick); !visible {
			reason = e.reader.explainAbsence(at)
		}
	}
	switch {
	case err != nil:
		return store.Tick{}, err
	case visible:
		tick.Reason = joinClauses(reason, e.droppedBy(&tick))
		return tick, nil
	}

	if removal := e.explainRemoval(at); removal != "" {
		reason = removal
	}
	return store.Tick{From: at, To: at, Reason: reason}, nil
}

// droppedBy names the edit or deletion that recorded an overdue or queued tick as missed.
func (e *Explainer) droppedBy(tick *store.Tick) string {
	if tick.Outcome != store.TickMissed {
		return ""
	}
	for i, t := range e.terms {
		switch {
		case t.hidden:
		case t.deletion != nil && t.deletion.At == tick.Decided:
			return e.describeDeletion(t.deletion)
		case t.version.At == tick.Decided && t.version.Version > tick.Version && !t.created && e.visible(i-1):
			return e.describeVersion(t.version)
		}
	}
	return ""
}

// explainRemoval explains a time without a recorded tick by the schedule's past. It returns
// "" if the current definition explains it, or if the versions of that time are unknown.
func (e *Explainer) explainRemoval(at int64) string {
	sc, i := e.reader.Schedule, e.termAt(at)
	switch {
	case at == sc.Next || queuedSpan(sc, at) != nil:
		return ""
	case e.deletionBefore(at) != nil:
		return e.describeDeletion(e.deletionBefore(at))
	case i < 0 && e.visible(0) && e.terms[0].created && e.hasTick(e.terms[0], at):
		return fmt.Sprintf(message.ScheduleCreatedLater, e.reader.formatTime(e.terms[0].version.At))
	case !e.visible(i):
		return ""
	}

	term, current := e.terms[i], i == len(e.terms)-1
	switch {
	case current && sc.Deleted != 0 && sc.Deletion == nil && at > sc.Deleted+e.reader.Wall-e.reader.Elapsed:
		return ""
	case !current && e.terms[i+1].created && term.deletion == nil:
		return "" // it was deleted at an unknown time
	case !term.interval() && e.rule(term, noExclusions) == nil:
		return ""
	case !e.hasTick(term, at):
		return e.explainOtherTrigger(i, at)
	}

	if reason := e.explainExclusion(i, at); reason != "" || current {
		return reason
	}
	if e.carriedOver(i, at) {
		return joinClauses(message.TickRemovedByEdit, e.describeVersion(e.terms[i+1].version))
	}
	return message.TickNotRetained
}

// carriedOver reports whether a tick of term i, which is not the last, was overdue when the
// next trigger took over its period. Such a tick has no record.
func (e *Explainer) carriedOver(i int, at int64) bool {
	sc, next := e.reader.Schedule, e.terms[i+1]
	if sc.Period == nil || next.hidden || next.created || next.trigger().OncePer == 0 {
		return false
	}
	paused := sc.Pause.From != 0 && sc.Pause.From <= at
	return at > sc.Period.Tick && (paused || at > sc.Period.Through)
}

// deletionBefore returns the deletion because of which the schedule did not exist at a time.
func (e *Explainer) deletionBefore(at int64) *store.ScheduleDeletion {
	d, i := e.reader.Schedule.Deletion, e.termAt(at)
	if (d == nil || d.At >= at) && e.visible(i) {
		d = e.terms[i].deletion
	}
	if d == nil || d.At >= at {
		return nil
	}
	return d
}

// explainOtherTrigger explains a time in term i at which its trigger has no tick.
func (e *Explainer) explainOtherTrigger(i int, at int64) string {
	current := i == len(e.terms)-1
	if current && e.terms[i].interval() && at > e.reader.Now() && e.reader.Rule != nil && e.reader.nextIntervalTick(at) == at {
		return ""
	}

	for before := i - 1; e.visible(before) && !e.terms[before+1].created; before-- {
		if e.hasTick(e.terms[before], at) {
			return joinClauses(message.TickRemovedByEdit, e.describeVersion(e.terms[before+1].version))
		}
	}
	for after := i + 1; e.visible(after); after++ {
		switch {
		case !e.hasTick(e.terms[after], at):
		case e.reader.closed(at) && at > e.reader.Schedule.Period.Tick: // it would not have run anyway
			return e.reader.explainClosed()
		default:
			return joinClauses(message.TickAddedLater, e.describeVersion(e.terms[after].version))
		}
	}

	switch {
	case current:
		return ""
	case e.terms[i].interval():
		return message.NoIntervalTick
	}
	return message.NoTick
}

// explainExclusion names the calendar that excludes a tick of term i, or that may have.
func (e *Explainer) explainExclusion(i int, at int64) string {
	term := e.terms[i]
	var edited *store.Calendar
	for k, x := range term.trigger().Except {
		if x.WorkingDays {
			continue
		}
		calendar := e.source.Calendar(x.Calendar)
		if rule := e.rule(term, ruleKey(k)); rule != nil && rule.Excluded(at) != 0 {
			return e.describeExclusion(i, &x, calendar, rule.Excluded(at))
		}
		if calendar != nil && calendar.Changed > at {
			edited = calendar
		}
	}

	// Earlier contents of a calendar are not kept.
	if next := e.reader.Schedule.Next; edited != nil && (next == 0 || at < next) {
		return joinClauses(fmt.Sprintf(message.CalendarChangedSince, edited.Name), e.describeCalendar(edited))
	}
	return ""
}

// describeExclusion describes exclusion x of term i. calendar is nil unless x names one.
func (e *Explainer) describeExclusion(i int, x *store.Exclusion, calendar *store.Calendar, until int64) string {
	same := func(other store.Exclusion) bool { return reflect.DeepEqual(&other, x) }
	for !e.terms[i].created && e.visible(i-1) && slices.ContainsFunc(e.terms[i-1].trigger().Except, same) {
		i--
	}
	added := e.terms[i]
	byEdit := !added.created && e.visible(i-1) // otherwise its first version may be gone

	var edit string
	if byEdit || added.created && calendar == nil {
		edit = e.describeVersion(added.version)
	}
	if calendar == nil {
		return joinClauses(fmt.Sprintf(message.CalendarExcludes, e.reader.formatTime(until)), edit)
	}
	text := fmt.Sprintf(message.NamedCalendarExcludes, calendar.Name, e.reader.formatTime(until))
	return joinClauses(text, e.describeCalendar(calendar), edit)
}

func (e *Explainer) describeVersion(v *store.ScheduleVersion) string {
	if v.Author == "" {
		return fmt.Sprintf(message.VersionSavedAt, v.Version, e.reader.formatTime(v.At))
	}
	return fmt.Sprintf(message.VersionSavedBy, v.Author, v.Version, e.reader.formatTime(v.At))
}

func (e *Explainer) describeDeletion(d *store.ScheduleDeletion) string {
	if d.Author == "" {
		return fmt.Sprintf(message.ScheduleDeletedAt, e.reader.formatTime(d.At))
	}
	return fmt.Sprintf(message.ScheduleDeletedBy, d.Author, e.reader.formatTime(d.At))
}

func (e *Explainer) describeCalendar(c *store.Calendar) string {
	if c.Author == "" {
		return fmt.Sprintf(message.CalendarChangedAt, e.reader.formatTime(c.Changed))
	}
	return fmt.Sprintf(message.CalendarChangedBy, c.Author, e.reader.formatTime(c.Changed))
}

func joinClauses(text string, clauses ...string) string {
	for _, clause := range clauses {
		if clause != "" {
			text += "; " + clause
		}
	}
	return text
}
