package dispatch_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/store"
)

// TestScripts runs the golden scripts in testdata. Each starts at noon with one
// two-slot worker.
//
//	> schedule NAME PERIOD [overlap=queue|allow|replace] [catch-up=none|all]
//	> run NAME [in=DURATION] [queue=NAME]
//	> pass DURATION          advance time
//	> done NAME, fail NAME   report a run; a tick's run is named like mail@12:01
//	> cancel NAME
//	> pause NAME, resume NAME
//	> queue NAME LIMIT       set the concurrency limit
//	> backfill NAME FROM TO  times of day
//	> clock DURATION         step the wall clock
//	> away DURATION          advance time without a leader
//	> worker lost, worker new
//	> why NAME               print the blocking gate
func TestScripts(t *testing.T) {
	golden.Play(t, "testdata/*.txt", func(t *testing.T, out *strings.Builder) func([]string) error {
		s := &script{fixture: newFixture(t, 2, steady), out: out, names: make(map[store.RunID]string)}
		s.onEvents = s.printEvents
		return func(words []string) error {
			err := s.do(words)
			s.settle()
			return err
		}
	})
}

// steady disables clock polling; scripts step the clock explicitly.
func steady(c *dispatch.Config) { c.Steady = true }

type script struct {
	*fixture
	out   *strings.Builder
	names map[store.RunID]string
}

func (s *script) do(args []string) error {
	verb, name := args[0], args[1]
	rest, options := args[2:], make(map[string]string)
	for _, arg := range rest {
		key, value, _ := strings.Cut(arg, "=")
		options[key] = value
	}

	switch verb {
	case "schedule":
		return s.schedule(name, rest[0], options)
	case "run":
		return s.run(name, options)
	case "pass", "clock", "away":
		d, err := time.ParseDuration(name)
		if err != nil {
			return err
		}
		s.time(verb, d)
	case "done":
		return s.report(name, store.OutcomeSucceeded)
	case "fail":
		return s.report(name, store.OutcomeFailed)
	case "cancel":
		id, err := s.find(name)
		if err != nil {
			return err
		}
		s.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id}})
	case "pause", "resume":
		s.batch(store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: name, Paused: verb == "pause"}})
	case "queue":
		limit, err := strconv.ParseUint(rest[0], 10, 32)
		s.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: name, Limit: uint32(limit)}})
		return err
	case "backfill":
		return s.backfill(name, rest[0], rest[1])
	case "worker":
		s.work(name)
	case "why":
		id, err := s.find(name)
		if err != nil {
			return err
		}
		fmt.Fprintln(s.out, s.blockingGate(id))
	default:
		return fmt.Errorf("unknown command")
	}
	return nil
}

func (s *script) schedule(name, period string, options map[string]string) error {
	every, err := time.ParseDuration(period)
	s.put(name, every, onWall, func(sc *store.Schedule) {
		overlaps := []string{"", "allow", "queue", "replace"}
		sc.Overlap, sc.QueueMax = store.Overlap(max(slices.Index(overlaps, options["overlap"]), 0)), 1
		catchUps := []string{"", "none", "all"}
		sc.CatchUp = store.CatchUp(max(slices.Index(catchUps, options["catch-up"]), 0))
	})
	return err
}

func (s *script) run(name string, options map[string]string) error {
	var delay time.Duration
	if in := options["in"]; in != "" {
		var err error
		if delay, err = time.ParseDuration(in); err != nil {
			return err
		}
	}
	id := s.id()
	s.names[id] = name
	s.batch(store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{
		Specs: [][]byte{spec(func(sp *store.Spec) {
			if q := options["queue"]; q != "" {
				sp.Queue = q
			}
		}).Encode()},
		Runs: []store.NewRun{{ID: id, Due: int64(delay)}},
	}})
	return nil
}

func (s *script) report(name string, o store.Outcome) error {
	id, err := s.find(name)
	if err != nil {
		return err
	}
	s.complete(dispatch.LeaseGrant{Run: s.st.LiveRun(id)}, o)
	return nil
}

func (s *script) backfill(name, from, to string) error {
	var times [2]int64
	for i, text := range []string{from, to} {
		at, err := time.Parse("15:04", text)
		if err != nil {
			return err
		}
		times[i] = time.Date(2026, 3, 4, at.Hour(), at.Minute(), 0, 0, time.UTC).UnixNano()
	}
	sc := s.st.Schedule(name)
	s.batch(store.Command{Kind: store.KindBackfill, Backfill: &store.Backfill{
		Schedule: name, Version: sc.Version, Before: sc.Backfills, Spans: []store.Span{{From: times[0], To: times[1]}},
	}})
	return nil
}

// time advances or steps the clocks.
func (s *script) time(verb string, d time.Duration) {
	switch verb {
	case "clock":
		s.wall += int64(d)
		s.batch()
	case "away":
		s.d.Lead(s.st, false)
		s.wall += int64(d)
		s.elapsed += int64(d)
		s.d.Lead(s.st, true)
		s.batch()
	default:
		for d > 0 {
			nap := min(s.d.Next(), d)
			if nap > 0 {
				s.wall += int64(nap)
				s.elapsed += int64(nap)
				d -= nap
			}
			s.batch()
		}
	}
}

// settle runs the dispatcher until it would sleep.
func (s *script) settle() {
	for range 100 {
		if s.d.Next() > 0 {
			return
		}
		s.batch()
	}
	s.t.Error("dispatcher never sleeps")
}

// work detaches the worker or attaches a new one.
func (s *script) work(what string) {
	if what == "lost" {
		s.d.Detach(s.session)
		return
	}
	res := s.batch(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "m", Tasks: []string{"work"}}})
	s.session = res[0].N
	s.d.Attach(s.session, &s.worker, []string{"work"}, 2)
	s.d.SetCapacity(s.session, 2, 0)
	s.batch()
}

// find returns the live run of a name.
func (s *script) find(name string) (store.RunID, error) {
	for r := range s.st.LiveRuns() {
		if s.name(r) == name {
			return r.ID, nil
		}
	}
	return store.RunID{}, fmt.Errorf("no live run %s", name)
}

func (s *script) name(r *store.Run) string {
	if r.More != nil && r.More.Schedule != "" {
		return r.More.Schedule + "@" + clock(r.More.Nominal)
	}
	return s.names[r.ID]
}

// clock formats a time of day compactly.
func clock(at int64) string {
	text := time.Unix(0, at).UTC().Format("15:04:05.999")
	return strings.TrimSuffix(text, ":00")
}

// printEvents writes an entry's events to the script output.
func (s *script) printEvents(events []store.Event) {
	for i := range events {
		e := &events[i]
		switch e.Kind {
		case store.EventLeased:
			fmt.Fprintf(s.out, "%s %s starts\n", clock(s.wall+max(s.left(e.Run), 0)), s.name(e.Run))
		case store.EventFinished:
			fmt.Fprintf(s.out, "%s %s %v\n", clock(s.wall), s.name(e.Run), e.Run.State)
		case store.EventRescheduled:
			if e.Outcome != 0 {
				fmt.Fprintf(s.out, "%s %s %v, due again at %s\n", clock(s.wall), s.name(e.Run), e.Outcome, clock(s.wall+s.left(e.Run)))
			}
		case store.EventTick:
			if e.Tick.Outcome != store.TickRan {
				s.tick(e)
			}
		default: // not worth a line
		}
	}
}

func (s *script) tick(e *store.Event) {
	times := clock(e.Tick.From)
	if e.Tick.To != e.Tick.From {
		times += " to " + clock(e.Tick.To)
	}
	fmt.Fprintf(s.out, "%s %s: tick %s %v: %s\n", clock(s.wall), e.Schedule.ID, times, e.Tick.Outcome, e.Tick.Reason)
}

// left returns the ns until a run is due.
func (s *script) left(r *store.Run) int64 {
	if r.Clock == store.Wall {
		return r.Due - s.wall
	}
	return r.Due - s.elapsed
}
