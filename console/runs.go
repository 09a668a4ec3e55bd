package console

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

const (
	pageOfRuns = 50
	mostRuns   = 500 // on a page

	// A search for what has no index looks at runs one by one. So that a console which somebody has left open costs little,
	// a request looks for so long and answers with what it has; the next one goes on from there.
	searchTime = 250 * time.Millisecond
)

// list answers with a page of runs.
func (a *api) list(q *request, in runsQuery) (RunPage, error) {
	if len(in.ID) > 0 {
		page, err := a.named(q, in.ID)
		page.Runs = page.Runs[:min(len(page.Runs), between(in.Limit, mostRuns, mostRuns))]
		return page, err
	}
	f, err := in.runsFilter.choice(q)
	if err != nil {
		return RunPage{}, err
	}
	if f.RunFilter.Before, err = cursorRun(in.After, in.runsFilter); err != nil {
		return RunPage{}, err
	}

	limit := pageOfRuns
	if in.Limit > 0 {
		limit = min(in.Limit, mostRuns)
	}

	page := RunPage{Runs: []Run{}}
	if f.none {
		return page, nil
	}

	if in.After == "" && f.tallied() {
		counts, err := a.counted(q, &in.runsFilter, f)
		if err := q.without(err); err != nil {
			return RunPage{}, err
		}
		if !q.partial {
			page.Total = new(int)
		}
		for _, c := range counts {
			*page.Total += c.N
		}
	}
	return page, a.fill(q, &page, &f, in.runsFilter, limit)
}

// fill looks for the runs of a page. A filter that finds little would read the whole history: after a while the page is sent as it is, with
// where to go on.
func (a *api) fill(q *request, page *RunPage, f *choice, filter runsFilter, limit int) error {
	began, looked := time.Now(), 0
	for part := range stretches(f.RunFilter, a.now()) {
		for r, err := range a.s.Runs(q.ctx(), part) {
			if err != nil {
				return err
			}
			if f.keeps(&r) {
				if len(page.Runs) == limit {
					page.Next = cursor(page.Runs[limit-1].ID, filter)
					return nil
				}
				page.Runs = append(page.Runs, a.row(q, r))
			}

			if looked++; looked%256 == 0 && time.Since(began) > searchTime {
				page.Next, page.Searched = cursor(r.ID, filter), r.ID.Time()
				return nil
			}
		}

		if time.Since(began) > searchTime && !part.From.Equal(f.From) {
			page.Next, page.Searched = cursor(lowestID(part.From), filter), part.From
			return nil
		}
	}
	return nil
}

// stretches divides the time that a filter asks for, the newest stretch first. The scheduler is silent while it reads runs that do not match,
// which takes long if they come from the disk: between two stretches a search can end. They grow as long as reading them is quick.
func stretches(f scheduler.RunFilter, end time.Time) iter.Seq[scheduler.RunFilter] {
	for _, bound := range []time.Time{f.To, f.Before.Time()} {
		if !bound.IsZero() && bound.After(time.UnixMilli(0)) && bound.Before(end) {
			end = bound
		}
	}

	return func(yield func(scheduler.RunFilter) bool) {
		const year = 365 * 24 * time.Hour
		part := f
		for length := time.Hour; ; part.To = part.From {
			began := time.Now()
			if end = end.Add(-length).Truncate(time.Millisecond); length > year || !end.After(f.From) {
				part.From = f.From
				yield(part)
				return
			}
			if part.From = end; !yield(part) {
				return
			}
			if time.Since(began) < searchTime/10 {
				length *= 4
			}
		}
	}
}

// lowestID returns the ID that is below those of all runs since a time.
func lowestID(t time.Time) (id scheduler.RunID) {
	binary.BigEndian.PutUint64(id[:], uint64(t.UnixMilli())<<16)
	id[6], id[8] = 0x70, 0x80 // a UUID of version 7
	return id
}

// named answers with the runs of these IDs that there are.
func (a *api) named(q *request, ids []string) (RunPage, error) {
	if len(ids) > pageOfRuns {
		return RunPage{}, invalid("%d IDs are more than %d", len(ids), pageOfRuns)
	}
	page := RunPage{Runs: []Run{}}
	for _, text := range ids {
		id, err := scheduler.ParseRunID(text)
		if err != nil {
			found, err := a.endingIn(q, text)
			if err != nil {
				return RunPage{}, err
			}
			page.Runs = append(page.Runs, found...)
			continue
		}

		r, err := a.s.Get(q.ctx(), id)
		switch {
		case errors.Is(err, scheduler.ErrNotFound):
		case err != nil:
			return RunPage{}, err
		case q.scope.sees(r.Tenant, r.Queue):
			page.Runs = append(page.Runs, a.row(q, r))
		}
	}
	return page, nil
}

// shortest is how many digits of an ID are enough: of a million runs, one in sixteen has another one with the same six.
const shortest = 6

// endingIn finds the newest runs whose IDs end so, up to ten. People copy the end of an ID: its beginning is the time. No index has it, so
// it looks for as long as a search may.
func (a *api) endingIn(q *request, end string) (found []Run, err error) {
	end = strings.ToLower(end)
	if len(end) < shortest || strings.Trim(end, "0123456789abcdef-") != "" {
		return nil, invalid("%q is neither the ID of a run nor its last %d digits", end, shortest)
	}
	f, err := runsFilter{}.choice(q)
	if err == nil {
		err = q.search()
	}
	if err != nil || f.none {
		return nil, err
	}

	began, looked := time.Now(), 0
	for r, err := range a.s.Runs(q.ctx(), f.RunFilter) {
		if err != nil {
			return nil, err
		}
		if strings.HasSuffix(r.ID.String(), end) {
			found = append(found, a.row(q, r))
		}
		if looked++; len(found) == 10 || looked%256 == 0 && time.Since(began) > searchTime {
			break
		}
	}
	return found, nil
}

// row is a run as lists show it.
func (a *api) row(q *request, r scheduler.Run) Run {
	row := a.whole(q, r)
	row.Input, row.Result, row.Published, row.UnreadSignals, row.Attempts = nil, nil, nil, nil, nil
	row.Error, _, _ = strings.Cut(row.Error, "\n")
	return row
}

// whole is a run with all that may be seen of it.
func (a *api) whole(q *request, r scheduler.Run) Run {
	cause := r.Cause()
	r.Error, r.Note = maskText(r.Error), maskText(r.Note)
	r.Attempts = slices.Clone(r.Attempts)
	for i := range r.Attempts {
		r.Attempts[i].Error = maskText(r.Attempts[i].Error)
	}

	v := Run{Run: r, Retrying: retrying(&r), Cause: cause}
	v.Input, v.Result = q.inputs(&r)
	if r.Published != nil { // authorized and redacted like a result
		r.Input, r.Result = nil, r.Published
		_, v.Published = q.inputs(&r)
	}
	v.UnreadSignals = slices.Clone(r.UnreadSignals)
	for i, signal := range r.UnreadSignals { // likewise
		r.Input, r.Result = nil, signal.Value
		_, v.UnreadSignals[i].Value = q.inputs(&r)
	}
	v.Gist = gist(v.Input)
	return v
}

// retrying reports whether a run waits for its next attempt after a failure.
func retrying(r *scheduler.Run) bool {
	return r.State == scheduler.Scheduled && r.Failures+r.Crashes > 0
}

// choice is a filter of runs: what the scheduler can choose by, and what has to be looked at here.
type choice struct {
	scheduler.RunFilter
	none     bool // nothing can match, since all that is asked for is out of scope
	retrying *bool
	took     time.Duration
	text     []byte
	quoted   []byte                                               // the text as it stands within a string of JSON
	inputs   func(*scheduler.Run) (input, result json.RawMessage) // of a text: where it is looked for
	may      func(*scheduler.Run) bool                            // of an action: whether the caller may do it to a run
	times    bool                                                 // counts say how long the runs took
}

// choice reads the parameters of a filter, for the one who asks.
func (f runsFilter) choice(q *request) (choice, error) {
	c := choice{RunFilter: scheduler.RunFilter{
		Tasks: f.Task, Schedule: f.Schedule, Parent: f.Parent, Meta: f.Meta, Cause: f.Cause, From: f.From, To: f.To,
	}, text: []byte(f.Text)}
	var some, others bool
	c.Queues, some = narrow(f.Queue, q.scope.Queues)
	c.Tenants, others = narrow(f.Tenant, q.scope.Tenants)
	c.none = !some || !others

	if f.Took != "" {
		took, err := time.ParseDuration(strings.TrimSuffix(f.Took, ".."))
		if err != nil || took <= 0 { // 0 would choose everything, and look like a filter
			return c, invalid("read parameter took=%q: want a duration such as 10s", f.Took)
		}
		c.took = took
	}
	if f.Text != "" {
		if err := q.search(); err != nil {
			return c, err
		}
		c.inputs = q.inputs
		c.quoted, _ = json.Marshal(f.Text)
		c.quoted = c.quoted[1 : len(c.quoted)-1]
	}
	return c, c.states(f.State)
}

// states reads the states of a filter. "scheduled" and "retrying" are one state of the scheduler, which a person tells
// apart: the second one has failed.
func (c *choice) states(words []string) error {
	for _, word := range words {
		var state scheduler.RunState
		if word == "retrying" {
			state = scheduler.Scheduled
		} else if err := state.UnmarshalText([]byte(word)); err != nil {
			return invalid("there is no state %q", word)
		}
		if !slices.Contains(c.States, state) {
			c.States = append(c.States, state)
		}
	}
	if again, first := slices.Contains(words, "retrying"), slices.Contains(words, "scheduled"); again != first {
		c.retrying = &again
	}
	return nil
}

// keeps reports whether a run that the scheduler has chosen matches in all else too.
func (c *choice) keeps(r *scheduler.Run) bool {
	if c.none { // its RunFilter names no tenant or queue then, and would choose those of others
		return false
	}
	if c.retrying != nil && r.State == scheduler.Scheduled && retrying(r) != *c.retrying {
		return false
	}
	if c.took > 0 && took(r) < c.took {
		return false
	}
	return len(c.text) == 0 || c.found(r)
}

// found reports whether a run has the text where the caller can read it: who finds runs by what is hidden in them knows that, letter by letter.
func (c *choice) found(r *scheduler.Run) bool {
	if text := string(c.text); strings.Contains(r.Error, text) && strings.Contains(maskText(r.Error), text) {
		return true
	}
	if !c.within(r.Input) && !c.within(r.Result) { // most runs: to hide what is secret costs more
		return false
	}
	input, result := c.inputs(r)
	return c.within(input) || c.within(result)
}

// within reports whether JSON has the text, as it is written there or as it reads.
func (c *choice) within(data json.RawMessage) bool {
	return bytes.Contains(data, c.text) || bytes.Contains(data, c.quoted)
}

// took is how long the last attempt of a run took, or has taken until now.
func took(r *scheduler.Run) time.Duration {
	switch {
	case r.Started.IsZero():
		return 0
	case r.Finished.IsZero():
		if r.State != scheduler.Running {
			return 0
		}
		return time.Since(r.Started)
	default:
		return r.Finished.Sub(r.Started)
	}
}

// empty reports whether the filter chooses nothing.
func (f *runsFilter) empty() bool { return reflect.ValueOf(*f).IsZero() }

// cursor names the place behind a run in the list of a filter: the run's ID and a hash of the filter, so that it is not
// taken for a place in another list.
func cursor(last scheduler.RunID, f runsFilter) string { return last.String() + "." + f.hash() }

func (f runsFilter) hash() string {
	text, err := json.Marshal(f)
	if err != nil {
		panic(fmt.Sprintf("console: a filter has no JSON: %v", err)) // it has texts, times and an ID
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:4])
}

// cursorRun returns the run that a cursor names; the zero ID for the first page.
func cursorRun(text string, f runsFilter) (id scheduler.RunID, err error) {
	if text == "" {
		return id, nil
	}
	run, hash, _ := strings.Cut(text, ".")
	if hash != f.hash() {
		return id, invalid("the parameter after belongs to another filter: begin with the first page")
	}
	return scheduler.ParseRunID(run)
}
