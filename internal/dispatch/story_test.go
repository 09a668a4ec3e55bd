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

// TestStories plays the scripts in testdata, see [golden.Play]. An answer is what comes of a command, by the wall clock. Each story
// begins at noon with one worker that has two slots.
//
//	> schedule NAME PERIOD [overlap=queue|allow|replace] [catch-up=none|all]
//	> run NAME [in=DURATION] [queue=NAME]
//	> pass DURATION          the leader's loop sleeps and decides
//	> done NAME, fail NAME   the handler returns; a tick's run is called after its schedule and its time: mail@12:01
//	> cancel NAME
//	> pause NAME, resume NAME
//	> queue NAME LIMIT       how many runs of it may run at a time
//	> backfill NAME FROM TO  times of the day
//	> clock DURATION         the wall clock is set, ahead or back
//	> away DURATION          nobody leads, and then another leader does
//	> worker lost, worker new
//	> why NAME               the gate that holds a run
func TestStories(t *testing.T) {
	golden.Play(t, "testdata/*.txt", func(t *testing.T, out *strings.Builder) func([]string) error {
		s := &story{world: newWorld(t, 2, steady), out: out, names: make(map[store.RunID]string)}
		s.saw = s.tell
		return func(words []string) error {
			err := s.do(words)
			s.settle()
			return err
		}
	})
}

// steady makes the loop sleep until there is something to do: the clock is set by the story, which says so.
func steady(c *dispatch.Config) { c.Steady = true }

type story struct {
	*world
	out   *strings.Builder
	names map[store.RunID]string
}

func (s *story) do(args []string) error {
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
		fmt.Fprintln(s.out, s.holds(id))
	default:
		return fmt.Errorf("unknown command")
	}
	return nil
}

func (s *story) schedule(name, period string, options map[string]string) error {
	every, err := time.ParseDuration(period)
	s.put(name, every, onWall, func(sc *store.Schedule) {
		overlaps := []string{"", "allow", "queue", "replace"}
		sc.Overlap, sc.QueueMax = store.Overlap(max(slices.Index(overlaps, options["overlap"]), 0)), 1
		catchUps := []string{"", "none", "all"}
		sc.CatchUp = store.CatchUp(max(slices.Index(catchUps, options["catch-up"]), 0))
	})
	return err
}

func (s *story) run(name string, options map[string]string) error {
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

func (s *story) report(name string, o store.Outcome) error {
	id, err := s.find(name)
	if err != nil {
		return err
	}
	s.complete(dispatch.Grant{Run: s.st.LiveRun(id)}, o)
	return nil
}

func (s *story) backfill(name, from, to string) error {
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

// time lets time go by, or sets the wall clock.
func (s *story) time(verb string, d time.Duration) {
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

// settle lets the leader decide all that it can decide now.
func (s *story) settle() {
	for range 100 {
		if s.d.Next() > 0 {
			return
		}
		s.batch()
	}
	s.t.Error("the leader's loop does not come to rest")
}

// work takes the worker away, or brings another one.
func (s *story) work(what string) {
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
func (s *story) find(name string) (store.RunID, error) {
	for r := range s.st.LiveRuns() {
		if s.name(r) == name {
			return r.ID, nil
		}
	}
	return store.RunID{}, fmt.Errorf("no live run %s", name)
}

func (s *story) name(r *store.Run) string {
	if r.More != nil && r.More.Schedule != "" {
		return r.More.Schedule + "@" + clock(r.More.Nominal)
	}
	return s.names[r.ID]
}

// clock writes a time of the day, as short as it can be.
func clock(at int64) string {
	text := time.Unix(0, at).UTC().Format("15:04:05.999")
	return strings.TrimSuffix(text, ":00")
}

// tell writes down what an entry has changed.
func (s *story) tell(events []store.Event) {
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

func (s *story) tick(e *store.Event) {
	times := clock(e.Tick.From)
	if e.Tick.To != e.Tick.From {
		times += " to " + clock(e.Tick.To)
	}
	fmt.Fprintf(s.out, "%s %s: tick %s %v: %s\n", clock(s.wall), e.Schedule.ID, times, e.Tick.Outcome, e.Tick.Reason)
}

// left returns the ns until a run is due.
func (s *story) left(r *store.Run) int64 {
	if r.Clock == store.Wall {
		return r.Due - s.wall
	}
	return r.Due - s.elapsed
}
