package spawn

import (
	"bytes"
	"runtime"
	"runtime/pprof"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// After a census, the next one waits for restFactor times its duration, which limits
// them to about 2% of one core, but for at most maxRest.
const (
	restFactor = 50
	maxRest    = 5 * time.Second
)

// selfLabel marks the goroutine that takes a census. Finding it proves that the
// profile was understood.
const selfLabel = "census"

// A Mark is a point in the sequence of censuses.
type Mark uint64

// A Count describes the members of a group that are not hidden.
type Count struct {
	Live    int
	Running int  // not blocked on a channel, lock, timer or socket; see also [ActivityOf]
	Joining int  // blocked on a WaitGroup
	Taken   Mark // pass it to Group.Count to get a newer count
}

var (
	begun atomic.Uint64 // censuses

	latest struct {
		mu     sync.Mutex // held during a census, so that concurrent callers share it
		mark   Mark
		counts map[string]Count // by label
		ended  time.Time
		rest   time.Duration
	}
)

// Now returns a mark that only a census begun after this call follows.
func Now() Mark { return Mark(begun.Load()) }

// A Query selects the census that [Group.Count] uses.
type Query struct {
	After  Mark // the census must have begun later
	Nested bool // include the goroutines of [Group.Nest]
	Urgent bool // ignore the rate limit
}

// Count counts the group's members. The caller must be hidden. If the rate limit
// permits no census yet, Count returns the remaining delay instead.
func (g *Group) Count(q Query) (c Count, wait time.Duration) {
	if g == nil {
		return c, 0
	}
	latest.mu.Lock()
	defer latest.mu.Unlock()
	if latest.mark <= q.After {
		// The age is negative if the last census used the clock of a synctest bubble.
		if age := time.Since(latest.ended); !q.Urgent && age >= 0 && age < latest.rest {
			return c, latest.rest - age
		}
		start := time.Now()
		latest.mark, latest.counts = Mark(begun.Add(1)), g.takeCensus()
		latest.ended = time.Now()
		latest.rest = min(restFactor*latest.ended.Sub(start), maxRest)
	}

	c = latest.counts[g.label]
	if q.Nested {
		nested := latest.counts[g.label+nestedSuffix]
		c.Live, c.Running = c.Live+nested.Live, c.Running+nested.Running
	}
	if latest.counts[selfLabel].Live == 0 {
		c.Live++ // unknown, so assume that there is a member
	}
	c.Taken = latest.mark
	return c, 0
}

func (g *Group) takeCensus() map[string]Count {
	pprof.SetGoroutineLabels(pprof.WithLabels(g.outside, pprof.Labels(labelKey, selfLabel)))
	defer g.Hide()
	var profile bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // writing to a buffer cannot fail
	return countByLabel(profile.String())
}

// countByLabel reads a goroutine profile in text form, whose records begin:
//
//	3 @ 0x43e1ae 0x40a4bc
//	# labels: {"key":"value"}
func countByLabel(profile string) map[string]Count {
	counts := make(map[string]Count)
	var previous string
	for line := range strings.Lines(profile) {
		header := previous
		if previous = line; !strings.HasPrefix(line, "# labels: ") {
			continue
		}
		_, label, labeled := strings.Cut(line, `"`+labelKey+`":"`)
		number, stack, _ := strings.Cut(header, " @")
		n, err := strconv.Atoi(number)
		if !labeled || err != nil {
			continue
		}

		label, _, _ = strings.Cut(label, `"`)
		c := counts[label]
		c.Live += n
		switch blockedIn(stack) {
		case "":
			c.Running += n
		case waitGroupWait:
			c.Joining += n
		}
		counts[strings.Clone(label)] = c
	}
	return counts
}

const waitGroupWait = "sync.runtime_SemacquireWaitGroup"

// blockedIn returns the function in which a stack, given as addresses, waits for another
// goroutine or an event, or "". A wait for the garbage collector, for example, does not count.
func blockedIn(stack string) string {
	const depth = 6 // from the scheduler to the blocking operation
	var pcs []uintptr
	for field := range strings.FieldsSeq(stack) {
		pc, _ := strconv.ParseUint(field, 0, 64) // 0 matches no function
		if pcs = append(pcs, uintptr(pc)); len(pcs) == depth {
			break
		}
	}

	frames := runtime.CallersFrames(pcs)
	frame, more := frames.Next()
	for parked := frame.Function == "runtime.gopark"; parked && more; {
		switch frame, more = frames.Next(); frame.Function {
		case "runtime.chanrecv", "runtime.chansend", "runtime.selectgo", "runtime.block", "runtime.netpollblock", "time.Sleep",
			waitGroupWait, "sync.runtime_notifyListWait", "internal/sync.runtime_SemacquireMutex",
			"sync.runtime_SemacquireRWMutex", "sync.runtime_SemacquireRWMutexR":
			return frame.Function
		}
	}
	return ""
}
