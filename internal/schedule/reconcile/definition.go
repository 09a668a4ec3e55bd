package reconcile

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// A Definition is a schedule as somebody wants it to be, on its way into the state.
//
// It is made in three steps, wherever it comes from. Its data is filled in; [Definition.Check] finds what is wrong
// in every process; and [Config.Settle] adds what the options of this process say for all schedules. Then a [Keeper] puts it in
// force.
type Definition struct {
	store.PutSchedule

	At       schedfile.Pos // where it is written; zero if it is not in a file
	Zoned    bool          // its trigger was read from a schedule: without a zone it is in UTC, not in the zone of WithZone
	Refused  bool          // it breaks a rule, and the option that declares it has reported that
	Patience time.Duration // how long to wait for its Go trigger; 0: as long as a call waits
	steps    *Steps        // those that it was just given in the place of a task
}

// Check reports what is wrong with a definition, whatever is known.
func (d *Definition) Check() error {
	sc := &d.Schedule
	if err := Name("schedule ID", sc.ID); err != nil {
		return err
	}
	if err := Trigger(&sc.Trigger); err != nil {
		return err
	}

	if c := d.Canary; c != nil && (c.Share < 1 || c.Share > 1000) {
		return fmt.Errorf("a trial for %d of a thousand ticks: %w", c.Share, store.ErrInvalid)
	}
	if most := int64(sc.MaxRuns); most < 0 || most > math.MaxInt32 {
		return fmt.Errorf("%d runs at most: %w", most, store.ErrInvalid)
	}

	return cmp.Or(checkOverlap(sc), checkCatchUp(sc))
}

// maxQueue bounds how many starts wait under the overlap policy that queues them.
const maxQueue = 1000

func checkOverlap(sc *store.Schedule) error {
	queues := sc.Overlap == store.OverlapQueue
	if sc.Overlap > store.OverlapReplace || queues != (sc.QueueMax > 0) || sc.QueueMax > maxQueue {
		return fmt.Errorf("overlap policy %v: %w", OverlapText(sc.Overlap, sc.QueueMax), store.ErrInvalid)
	}
	return nil
}

var overlaps = [...]string{store.OverlapSkip: "skip", store.OverlapAllow: "allow", store.OverlapQueue: "queue", store.OverlapReplace: "replace"}

// OverlapText names an overlap policy: "skip", "allow", "queue(3)", "replace".
func OverlapText(o store.Overlap, queue uint32) string {
	switch {
	case o == store.OverlapQueue:
		return fmt.Sprintf("queue(%d)", queue)
	case o <= store.OverlapReplace && queue == 0:
		return overlaps[o]
	}
	return fmt.Sprintf("overlap-policy-%d", uint32(o)|queue<<8)
}

// setOverlap sets the policy that [OverlapText] names.
func setOverlap(sc *store.Schedule, text string) error {
	kind, queue := store.OverlapQueue, uint32(0)
	if at := slices.Index(overlaps[:], text); at >= 0 {
		kind = store.Overlap(at)
	} else if n, err := fmt.Sscanf(text, "queue(%d)", &queue); n != 1 || err != nil {
		kind = 0
	}
	sc.Overlap, sc.QueueMax = kind, queue
	if OverlapText(kind, queue) != text || checkOverlap(sc) != nil {
		return fmt.Errorf("overlap policy %q: want skip, allow, replace or queue(n): %w", text, store.ErrInvalid)
	}
	return nil
}

const maxCatchUp = 10_000

func checkCatchUp(sc *store.Schedule) error {
	age, count, pace := time.Duration(sc.MaxAge), int32(sc.MaxCount), time.Duration(sc.Pace)
	switch {
	case sc.CatchUp > store.CatchUpAll:
		return fmt.Errorf("catch-up policy %d: %w", sc.CatchUp, store.ErrInvalid)
	case age < 0:
		return fmt.Errorf("catch-up age %v: %w", age, store.ErrInvalid)
	case count < 0 || count > maxCatchUp:
		return fmt.Errorf("catch-up count %d is not within 0 … %d: %w", count, maxCatchUp, store.ErrInvalid)
	case pace < 0:
		return fmt.Errorf("catch-up pace %v: %w", pace, store.ErrInvalid)
	case sc.CatchUp != store.CatchUpAll && (count != 0 || pace != 0):
		return fmt.Errorf("catch-up count %d, pace %v: only CatchUpAll takes them: %w", count, pace, store.ErrInvalid)
	}
	return nil
}

// Config is what an application declares, and what its options say for all schedules.
type Config struct {
	App        string // "" is an application without a name
	Generation uint64 // of the application: an older one takes nothing back
	Prune      bool   // what is no longer declared is deleted
	Zone       string // of cron expressions that name none; "" is UTC
	MaxPayload int    // bytes

	Schedules []*Definition // in code
	File      string        // the path of files that declare others; "" if there are none
	Sources   []Source      // functions that declare others
	Calendars map[string][]store.Exclusion

	// Task returns what is known of a task whose handler is here; nil of another one.
	Task func(name string) *Task
	// Knows reports whether the options name a task. Nothing is known if they name none at all.
	Knows   func(task string) bool
	NoTasks bool
}

// A Task is what a process knows of a task whose handler it has.
type Task struct {
	Spec  store.Spec // the defaults of its runs
	Meta  []store.Pair
	Reads func(input []byte) error // why the handler could not read an input
}

// Author names the application as the author of a change.
func (c *Config) Author() string {
	if c.App == "" {
		return ""
	}
	return fmt.Sprintf("%s/%d", c.App, c.Generation)
}

// Settle gives a definition what the options say for all schedules, and checks it against them.
func (c *Config) Settle(d *Definition) error {
	sc := &d.Schedule
	if !d.Zoned {
		inZone(&sc.Trigger, sc.ID, c.Zone)
	}

	// A run shows its nominal time in the zone of the trigger. If the zone is not known here, compiling the trigger says so.
	sc.Spec.Zone = ""
	if loc, err := trigger.Location(&sc.Trigger, sc.ID); err == nil && loc != time.UTC {
		sc.Spec.Zone = loc.String()
	}
	return Payload(sc.Input, sc.Meta, c.MaxPayload)
}

// SettleDeclared settles definitions of the options, and returns what is wrong with each.
func (c *Config) SettleDeclared(defs []*Definition) (faults []error) {
	for _, d := range defs {
		d.Schedule.App, d.Schedule.Gen = c.App, c.Generation
		if d.Refused {
			continue
		}
		if err := c.Settle(d); err != nil {
			faults = append(faults, fmt.Errorf("schedule %q: %w", d.Schedule.ID, err))
		}
	}
	return faults
}
