package store_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/store"
)

// TestScripts runs the golden scripts in testdata/scripts; see [golden.Play]. Each
// command is followed by its events or its rejection.
//
//	> run NAME [in=5s start=5s end=1m key=K queue=Q attempts=N]    start, end: deadlines
//	> lease NAME..., succeed NAME, fail NAME, lose NAME
//	> cancel NAME, pause NAME, resume NAME, retry NAME
//	> steps RUN NAME[:NEED+NEED][:undo or :finally]...
//	> wait RUN STEP...                                             suspend the handler
//	> queue NAME LIMIT
//	> schedule NAME every=10s [overlap=allow, queue or replace]    or after=OTHER+OTHER
//	> tick SCHEDULE RUN                                            decide the armed tick
//	> begin SCHEDULE RUN                                           release a queued start
//	> pass 10s                                                     advance time, expire runs
func TestScripts(t *testing.T) {
	prereq.Fixtures(t)
	golden.Play(t, "testdata/scripts/*.txt", func(t *testing.T, out *strings.Builder) func([]string) error {
		s := &script{machine: newMachine(t), out: out, ids: make(map[string]store.RunID), names: make(map[store.RunID]string)}
		return func(words []string) error { s.execute(words); return nil }
	})
}

type script struct {
	*machine
	out   *strings.Builder
	ids   map[string]store.RunID
	names map[store.RunID]string
}

// execute runs one line of a script.
func (s *script) execute(words []string) {
	var args []string
	opts := make(map[string]string)
	for _, w := range words[1:] {
		if name, value, ok := strings.Cut(w, "="); ok {
			opts[name] = value
		} else {
			args = append(args, w)
		}
	}

	if words[0] == "pass" {
		s.sleep(s.duration(args[0]))
		var over []store.RunID
		for r := range s.s.LiveRuns() {
			if at := r.Deadline(); at != 0 && at <= s.elapsed {
				over = append(over, r.ID)
			}
		}
		slices.SortFunc(over, store.RunID.Compare)
		s.apply(store.Command{Kind: store.KindExpire, Expire: &store.Expire{Runs: over}})
		return
	}
	s.apply(s.command(words[0], args, opts))
}

// apply applies a command and prints its effects.
func (s *script) apply(c store.Command) {
	res := s.do(c)
	code, text := res.Code, res.Text
	for _, each := range res.Each {
		code = max(code, each)
	}
	if code != store.OK {
		words := map[store.Code]string{
			store.CodeConflict: "conflict", store.CodeUnique: "unique key", store.CodePaused: "paused", store.CodeFull: "full",
			store.CodeNotDue: "not due", store.CodeOverlap: "overlap", store.CodeFinal: "finished", store.CodeNotFound: "not found",
			store.CodeStale: "stale", store.CodeCycle: "cycle",
		}
		fmt.Fprintln(s.out, strings.TrimSpace("rejected: "+cmp.Or(words[code], fmt.Sprint(code))+" "+strings.ReplaceAll(text, store.PathSeparator, " → ")))
	}
	for i := range s.events {
		s.event(&s.events[i])
	}
}

func (s *script) event(e *store.Event) {
	switch {
	case e.Kind == store.EventSteps:
	case e.Tick != nil:
		text := fmt.Sprintf("tick %s %v %v", e.Schedule.ID, time.Duration(e.Tick.From-epoch), e.Tick.Outcome)
		if !e.Tick.Run.IsZero() {
			text += " " + s.names[e.Tick.Run]
		}
		if e.Tick.Reason != "" {
			text += ": " + e.Tick.Reason
		}
		fmt.Fprintln(s.out, text)
	case e.Run != nil:
		r := e.Run
		text := fmt.Sprintf("%v %s %v", e.Kind, s.names[r.ID], r.Phase(s.wall, s.elapsed))
		if r.State == store.Scheduled && r.Due != store.Never && r.Due > s.elapsed {
			text += fmt.Sprintf(", due %v", time.Duration(r.Due-epoch))
		}
		if r.State.Final() && r.More != nil && r.More.Error != "" {
			text += ": " + r.More.Error
		}
		fmt.Fprintln(s.out, text)
	case e.Schedule != nil && e.Schedule.Next != 0:
		fmt.Fprintf(s.out, "%v %s, next tick %v\n", e.Kind, e.Schedule.ID, time.Duration(e.Schedule.Next-epoch))
	}
}

// run returns the ID of a run by its name, a new one the first time.
func (s *script) run(name string) store.RunID {
	if _, known := s.ids[name]; !known {
		s.ids[name] = id(uint64(len(s.ids) + 1))
		s.names[s.ids[name]] = name
	}
	return s.ids[name]
}

func (s *script) duration(text string) int64 {
	if text == "" {
		return 0
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		s.tb.Fatal(err)
	}
	return int64(d)
}

func (s *script) command(verb string, args []string, opts map[string]string) store.Command {
	switch verb {
	case "run":
		spec := mail
		spec.Queue = cmp.Or(opts["queue"], spec.Queue)
		spec.ExpireAfter, spec.EndAfter = s.duration(opts["start"]), s.duration(opts["end"])
		_, _ = fmt.Sscan(opts["attempts"], &spec.Retry.Attempts)
		return enqueue(spec, store.NewRun{ID: s.run(args[0]), Due: s.duration(opts["in"]), Unique: opts["key"]})
	case "lease":
		var runs []store.RunID
		for _, name := range args {
			runs = append(runs, s.run(name))
		}
		return lease(runs...)
	case "succeed", "fail", "wait":
		return s.report(verb, args)
	case "lose":
		return store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{
			Run: s.run(args[0]), Fence: s.s.LiveRun(s.run(args[0])).Fence, Reason: "worker lost", Backoff: second,
		}}
	case "cancel", "pause", "resume", "retry":
		return s.runCommand(verb, s.run(args[0]))
	case "steps":
		return s.steps(s.run(args[0]), args[1:])
	case "queue":
		q := &store.Queue{Name: args[0]}
		_, _ = fmt.Sscan(args[1], &q.Limit)
		return store.Command{Kind: store.KindPutQueue, Queue: q, QueuePart: store.QueueConfig}
	case "schedule", "tick", "begin":
		return s.scheduleCommand(verb, args, opts)
	}
	s.tb.Fatalf("unknown command %q", verb)
	return store.Command{}
}

func (s *script) report(verb string, args []string) store.Command {
	r := s.s.LiveRun(s.run(args[0]))
	rep := store.Report{Run: r.ID, Fence: r.Fence, Outcome: store.OutcomeSucceeded}
	switch verb {
	case "fail":
		rep.Outcome, rep.Error, rep.Backoff = store.OutcomeFailed, "no luck", mail.Retry.Delay(r.Failures+1, 0)
	case "wait":
		rep.Outcome = store.OutcomeWaits
		for _, name := range args[1:] {
			rep.Awaits = append(rep.Awaits, s.run(name))
		}
	}
	return store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{rep}}}
}

// runCommand returns a command for a run, with its row if it has finished.
func (s *script) runCommand(verb string, run store.RunID) store.Command {
	kinds := map[string]store.Kind{
		"cancel": store.KindCancel, "pause": store.KindPauseRun, "resume": store.KindResumeRun, "retry": store.KindRetryNow,
	}
	c := &store.RunCommand{ID: run, AsOf: s.index}
	if r := s.s.Run(run); r != nil && r.State.Final() {
		c.Row, c.Segment = r, store.SegmentKey{Time: uint32(run.Time().UnixMilli() / 3_600_000)}
	}
	return store.Command{Kind: kinds[verb], Run: c}
}

func (s *script) steps(run store.RunID, names []string) store.Command {
	add := &store.AddSteps{Run: run, Fence: s.s.LiveRun(run).Fence, Specs: [][]byte{mail.Encode()}}
	if st := s.s.LiveRun(run).Steps(); st != nil {
		add.Before = st.Added
	}
	for _, text := range names {
		parts := strings.Split(text, ":")
		n := store.NewStep{Run: store.NewRun{ID: s.run(parts[0])}, Step: store.Step{Name: parts[0]}}
		for _, part := range parts[1:] {
			switch part {
			case "undo":
				n.Step.When = store.StepUndo
			case "finally":
				n.Step.When = store.StepFinally
			default:
				for need := range strings.SplitSeq(part, "+") {
					n.Step.Needs = append(n.Step.Needs, s.run(need))
				}
			}
		}
		add.Steps = append(add.Steps, n)
	}
	return store.Command{Kind: store.KindAddSteps, Steps: add}
}

func (s *script) scheduleCommand(verb string, args []string, opts map[string]string) store.Command {
	sc := s.s.Schedule(args[0])
	switch verb {
	case "tick":
		t := &store.TickCommand{Schedule: sc.ID, Version: sc.Version, Armed: sc.Next, Nominal: sc.Next, Run: s.run(args[1])}
		if sc.Trigger.Kind == store.TriggerEvery {
			t.Next = sc.Next + sc.Trigger.Every
		}
		return store.Command{Kind: store.KindTick, Tick: t}
	case "begin":
		w := sc.Waiting[0]
		return store.Command{Kind: store.KindStart, Start: &store.StartCommand{
			Schedule: sc.ID, Wait: w, Ticks: []store.RunNow{{Nominal: w.From, Run: s.run(args[1])}},
		}}
	}

	p := &store.PutSchedule{Schedule: store.Schedule{ID: args[0], Spec: &mail}}
	if after := opts["after"]; after != "" {
		p.Schedule.Trigger = store.Trigger{Kind: store.TriggerAfterAll, After: strings.Split(after, "+")}
		return store.Command{Kind: store.KindPutSchedule, Schedule: p}
	}
	p.Schedule.Trigger = store.Trigger{Kind: store.TriggerEvery, Every: s.duration(opts["every"])}
	p.Schedule.Overlap = map[string]store.Overlap{
		"allow": store.OverlapAllow, "queue": store.OverlapQueue, "replace": store.OverlapReplace,
	}[opts["overlap"]]
	p.Schedule.QueueMax, p.Next = 1, s.elapsed+p.Schedule.Trigger.Every
	return store.Command{Kind: store.KindPutSchedule, Schedule: p}
}
