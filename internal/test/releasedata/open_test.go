package releasedata_test

import (
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/bolttest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// releases maps each release to its format level. The first layout counts as 0.
var releases = map[string]int{
	"a39920b": 0, "d5bda56b": store.Level1, "a098e0ee": store.Level2, "ce73d4f1": store.Level3,
	"9bc8fd90": store.Level4, "3dd86e94": store.Level5, "73b42ea4": store.Level6, "4001e350": store.Level7,
	"ccd718cc": store.Level8, "d1b01c80": store.Level9,
}

var phases = []string{"first", "second"} // before and after the generator's last flush

// forEachRelease runs test on a fixture of each release, in virtual time.
func forEachRelease(t *testing.T, name, kind string, test func(t *testing.T, dir string, a *app)) {
	for release := range releases {
		withFixture(t, release, name, kind, test)
	}
}

func withFixture(t *testing.T, release, name, kind string, test func(t *testing.T, dir string, a *app)) {
	t.Run(release+"/"+name, func(t *testing.T) {
		t.Parallel()
		dir, written := extract(t, release, kind)
		synctest.Test(t, func(t *testing.T) {
			test(t, dir, &app{written: written, level: releases[release], resume: make(chan struct{})})
		})
	})
}

func TestSingleNode_OpensWholeAndFinishesWork(t *testing.T) {
	for _, kind := range []string{"clean", "killed", "killed-bolt", "killed-early", "backup"} {
		forEachRelease(t, kind, kind, func(t *testing.T, dir string, a *app) {
			opts := append(a.options(time.Second), scheduler.WithDataDir(filepath.Join(dir, "data")), apitest.TinyRunCache)
			if kind == "killed-bolt" {
				opts = append(opts, scheduler.WithLog(bolttest.Open))
			}

			s := apitest.Start(t, opts...)
			a.checkContent(t, s)
			_, err := echo.Enqueue(t.Context(), s, "duplicate", scheduler.Unique("second"))
			apitest.WantErr(t, "held unique key", err, scheduler.ErrConflict)
			a.finishWork(t, s)

			before := len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})))
			apitest.Shutdown(t, s)
			s = apitest.Start(t, opts...)
			if got := len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))); got != before {
				t.Errorf("got %d runs after a restart, want %d", got, before)
			}
		})
	}
}

// Low limits make the fixtures count as large: the start defers its checks, and the
// history is converted in many steps.
func TestLongSingleNode_OpensWholeWithLowLimits(t *testing.T) {
	t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 }))
	forEachRelease(t, "killed", "killed", func(t *testing.T, dir string, a *app) {
		opts := append(a.options(time.Second), scheduler.WithDataDir(filepath.Join(dir, "data")), apitest.TinyRunCache)
		s := apitest.Start(t, opts...)
		a.checkContent(t, s)
		a.finishWork(t, s)

		want := len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})))
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		if got := len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))); got != want {
			t.Errorf("got %d runs after a restart, want %d", got, want)
		}
	})
}

func TestLongSingleNode_FinishesWorkOnAnyDate(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for name, age := range map[string]time.Duration{"earlier": -year, "later": 10 * year} {
		forEachRelease(t, name, "killed", func(t *testing.T, dir string, a *app) {
			a.finishWork(t, apitest.Start(t, append(a.options(age), scheduler.WithDataDir(filepath.Join(dir, "data")), apitest.TinyRunCache)...))
		})
	}
}

// Members a and b were killed with different log tails, and c had stopped earlier.
// Node d joins with an empty directory.
func TestLongCluster_ConvergesAndFinishesWork(t *testing.T) {
	forEachRelease(t, "cluster", "cluster", func(t *testing.T, dir string, a *app) {
		network, opts := sim.NewNetwork(1, sim.LinkConfig{Latency: time.Millisecond}), a.options(time.Second)
		peers := []cluster.Peer{{ID: "a", Address: "a:1"}, {ID: "b", Address: "b:1"}, {ID: "c", Address: "c:1"}}

		var nodes []*scheduler.Scheduler
		for _, id := range []string{"a", "b", "c", "d"} {
			cfg := cluster.Config{ID: id, Bind: id + ":1", Peers: peers, Secret: apitest.Secret, Network: network.Host(id)}
			if id == "d" {
				cfg.Peers, cfg.Join = nil, []string{"a:1"}
			}
			nodes = append(nodes, apitest.NewScheduler(t, append(slices.Clip(opts), scheduler.WithCluster(cfg), scheduler.WithDataDir(filepath.Join(dir, id)))...))
		}
		var wg sync.WaitGroup
		for _, s := range nodes {
			t.Cleanup(func() { apitest.Shutdown(t, s) })
			wg.Go(func() {
				if err := s.Start(apitest.Context(t)); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()

		for _, s := range nodes {
			a.checkContent(t, s)
		}
		a.finishWork(t, nodes[0])

		time.Sleep(time.Second)
		var digests []uint64
		for _, s := range nodes {
			apitest.Root.Node(s).Replica.View(func(st *store.State) { digests = append(digests, st.Digest()) })
		}
		if slices.Min(digests) != slices.Max(digests) {
			t.Errorf("members diverged: digests %x", digests)
		}
	})
}

// An app is the upgraded application. Its task handlers block until finishWork.
type app struct {
	written snapshot
	level   int // of the release
	resume  chan struct{}
	effects apitest.LineRecorder
}

// options configures a node whose clock is age ahead of the fixture's creation.
func (a *app) options(age time.Duration) []scheduler.Option {
	handle := func(ctx context.Context, in string) (string, error) {
		select {
		case <-a.resume:
		case <-ctx.Done():
			return "", ctx.Err()
		}
		x := scheduler.Current(ctx)
		var checkpoint string
		if x.Resume(&checkpoint) {
			in += " from " + checkpoint
		}
		if !x.Run().Nominal.After(a.written.Taken) { // later ticks are new work
			a.effects.Add("%s", in)
		}
		return in, nil
	}
	did := func(effect string) { a.effects.Add("%s", effect) }
	return slices.Concat(declarations(), workflows(did), level2Workflows(), level3Workflows(did), level4Workflows(nil), []scheduler.Option{
		apitest.Quiet, apitest.WithClock(apitest.ClockAt(a.written.Taken.Add(age))),
		scheduler.WithHandler(echo, handle), scheduler.WithHandler(flaky, handle), scheduler.WithHandler(hold, handle),
		scheduler.WithHandler(crasher("first"), handle), scheduler.WithHandler(crasher("second"), handle),
		scheduler.WithHandler(email, func(ctx context.Context, in map[string]string) (string, error) { return handle(ctx, in["To"]) }),
	})
}

var (
	// derived matches fields that are computed from the current clocks or sessions.
	derived = regexp.MustCompile(`^run/.*/(Due|PausedUntil|Worker)$`)
	// volatile matches the fields of a pending run that a restart may change.
	volatile = regexp.MustCompile(`^(run/[^/]+)/(State|Started|Attempt|Fence|Crashes|FailedAttempts|Interrupts|Error)$`)
)

// checkSnapshot compares what s returns with what the release returned.
func (a *app) checkSnapshot(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	got, err := takeSnapshot(t.Context(), s)
	noError(t, err)

	want := a.written.Fields
	var differing []string
	for path, written := range want {
		if value, ok := got.Fields[path]; !ok || value != written {
			differing = append(differing, path)
		}
	}
	slices.Sort(differing)
	for _, path := range differing {
		m := volatile.FindStringSubmatch(path)
		if derived.MatchString(path) || m != nil && strings.HasPrefix(want[m[1]+"/Finished"], "0001") {
			continue
		}
		t.Errorf("%s: got %q, want %q", path, got.Fields[path], want[path])
	}
}

// checkContent checks the snapshot, and the data that it does not cover.
func (a *app) checkContent(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	a.checkSnapshot(t, s)
	for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"enqueued"}})) {
		if e.Task == erased.Name() {
			continue
		}
		if r := apitest.Get(t, s, e.Run); e.Task != r.Task {
			t.Errorf("event %d: got task %q, want %q", e.Index, e.Task, r.Task)
		}
	}
	if a.level >= store.Level3 {
		checkLevel3Content(t, s)
	}
	if a.level >= store.Level4 {
		checkLevel4Content(t, s)
	}
}

// finishWork checks that exactly the pending work is executed, once.
func (a *app) finishWork(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()

	runs := apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{}))
	close(a.resume)
	noError(t, s.ResumeQueue(ctx, "limited"))
	for _, r := range runs {
		if r.Task == shipment.Name() {
			_, status, _ := strings.Cut(strings.Trim(string(r.Input), `"`), "-")
			noError(t, delivery.Send(ctx, s, r.ID, status))
		}
	}
	for _, r := range runs {
		if r.Task != order.Name() {
			continue
		}
		got, err := order.Future(s, r.ID).Wait(ctx)
		if lost := strings.Contains(string(r.Input), "lost"); lost != (err != nil) || !lost && got != "[quote consumed delivered unread invoice]" {
			t.Errorf("order %s: got %q, %v; want %q", r.Input, got, err, "[quote consumed delivered unread invoice]")
		}
	}
	if a.level >= store.Level2 {
		finishAuctions(ctx, t, s, runs)
		resumeOrderedQueue(ctx, t, s)
	}
	if a.level >= store.Level3 {
		finishLevel3Work(ctx, t, s, runs)
	}
	if a.level >= store.Level4 {
		finishLevel4Work(ctx, t, s)
	}
	for apitest.Live(t, s) > 0 && ctx.Err() == nil {
		time.Sleep(time.Second)
	}

	var want, ordered []string
	for _, phase := range phases {
		want = append(want, phase+"@example.com", "delayed", "retrying", "revived", "running from halfway",
			"backfill from halfway", "backfill", "backfill", "backfill")
		if a.level >= store.Level1 {
			want = append(want, phase+"-delivered invoice", phase+"-delivered unlock", phase+"-lost refund", phase+"-lost unlock")
		}
		if a.level >= store.Level2 {
			want = append(want, "debounced", "rescheduled", phase+"-withdrawn release")
			ordered = append(ordered, "ordered "+phase+" 1", "ordered "+phase+" 2", "ordered "+phase+" 3")
		}
		if a.level >= store.Level3 {
			want = append(want, phase+" transfer from halfway", phase+" receipt", phase+" left done", phase+" right done")
		}
		if a.level >= store.Level4 {
			want = append(want, "delayed suspect", "due suspect")
		}

		// Retention may have dropped the oldest of the three ticks.
		ticks := apitest.Collect(t, s.Ticks(ctx, phase+"-backfill", a.written.Taken.AddDate(0, -2, 0), a.written.Taken))
		if len(ticks) != 2 || !ticks[0].Backfilled || !ticks[1].Backfilled {
			t.Errorf("%s-backfill: got ticks %+v, want two backfilled ones", phase, ticks)
		}
	}
	got := a.effects.Take()
	apitest.WantLines(t, "executed work", slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(append(want, ordered...)))...)
	apitest.WantLines(t, "ordered work", slices.DeleteFunc(got, func(effect string) bool { return !slices.Contains(ordered, effect) }), ordered...)
}

// finishAuctions ends each waiting auction as its input says, and checks the result.
func finishAuctions(ctx context.Context, t *testing.T, s *scheduler.Scheduler, runs []scheduler.Run) {
	t.Helper()
	for _, r := range runs {
		if r.Task != auction.Name() || r.State.Final() {
			continue
		}
		noError(t, bid.WithKey("bid").Send(ctx, s, r.ID, "a repeat, which the stored key rejects"))
		end, want := hammer, "version 2, winner 1, 100"
		if strings.Contains(string(r.Input), "withdrawn") {
			end, want = withdraw, ""
		}
		noError(t, end.Send(ctx, s, r.ID, ""))
		if got, err := auction.Future(s, r.ID).Wait(ctx); got != want || (err != nil) != (want == "") {
			t.Errorf("auction %s: got %q, %v; want %q", r.Input, got, err, want)
		}
		if unread := apitest.Get(t, s, r.ID).UnreadSignals; len(unread) > 0 {
			t.Errorf("auction %s: got unread signals %v", r.Input, unread)
		}
	}
}

func resumeOrderedQueue(ctx context.Context, t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	stats, err := s.Stats(ctx)
	noError(t, err)
	if !slices.ContainsFunc(stats.Queues, func(q scheduler.QueueStats) bool { return q.Name == "ordered" && q.Queue() == orderedQueue }) {
		t.Errorf("got queues %+v, want one with the settings %+v", stats.Queues, orderedQueue)
	}
	noError(t, s.ResumeQueue(ctx, "ordered"))
}
