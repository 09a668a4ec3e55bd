package sim_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A patch is a change of the product that takes one of its guards away.
type patch struct {
	file, old, new string
}

// mutants are products that break a promise, and simulations that have to find out.
var mutants = []struct {
	name    string
	test    string
	patches []patch
}{
	{"a report is accepted whatever its fence", givenUp, []patch{
		{"store/attempts.go", `r.State != Running || r.Fence != rep.Fence || r.Session != session {`, `r.State != Running {`},
	}},
	{"a worker that is lost while it stops has crashed", lone, []patch{
		{"store/attempts.go", `ses != nil && ses.Stops {`, `ses != nil && ses.Slots > 1<<20 {`},
	}},
	{"a call that is repeated is carried out again", several, []patch{
		{"store/sessions.go", `if kept, ok := ses.results[c.Seq]; ok {`, `if kept, ok := ses.results[c.Seq]; ok && c.Kind == KindOpenSession {`},
	}},
	{"ticks that were missed are forgotten", lone, []patch{
		{"internal/dispatch/verdict.go", `t.Spans = letGo(rule, sc, rule.Last(sc.Next, first-1), let)`, `_ = let`},
	}},
	{"a new leader arms from now", lone, []patch{
		{"store/ticks.go", `t.Armed != old.Next || old.Next == 0 || `, ``},
		{"internal/dispatch/verdict.go", `first, let := madeUp(rule, sc, last, now)`, `first, let := madeUp(rule, sc, last, now)
	if now-sc.Next > int64(5*time.Second) {
		t.Armed, t.Nominal = rule.Last(sc.Next, now), rule.Last(sc.Next, now)
		return t
	}`},
	}},
	{"the overlap policy is forgotten", lone, []patch{
		{"store/overlap.go", `if !sc.Contended() {`, `if true {`},
	}},
	{"a run that has failed silences its schedule", lone, []patch{
		{"store/ticks.go", `r.State == Scheduled && r.Due > s.in(delay):`, `r.Due < 0:`},
	}},
	{"a run that is made up has no timeout", lone, []patch{
		{"internal/dispatch/starts.go", `Run: a.mint(sc.ID, at), Limit: limit}`, `Run: a.mint(sc.ID, at), Limit: min(limit, 0)}`},
	}},
	{"unique keys are not looked at", lone, []patch{
		{"store/intake.go", `		if held {
			return`, `		if held && seen.known != nil {
			return`},
	}},
	{"a run that has ended is made again by a node that lags", several, []patch{
		{"store/intake.go", ` || named && s.runs.lately.after(n.ID, e.AsOf)`, ``},
	}},
	{"a queue's limit is off by one", lone, []patch{
		{"store/queues.go", `q.leased-q.yielded < int(limit)`, `q.leased-q.yielded <= int(limit)`},
		{"internal/dispatch/bounds.go", `u.busy() >= int(limit)`, `u.busy() > int(limit)`},
	}},
	{"a key's limit is off by one", lone, []patch{
		{"store/queues.go", `s.meters.ofRun(r).busy < own.KeyLimit`, `s.meters.ofRun(r).busy <= own.KeyLimit`},
		{"internal/dispatch/bounds.go", `u.busy() >= int(limit)`, `u.busy() > int(limit)`},
	}},
	{"a tenant's limit is forgotten", lone, []patch{
		{"store/queues.go", `s.room(own, class) && s.room(in[1], class)`, `s.room(own, class)`},
		{"internal/dispatch/gates.go", `l.tenant.full(l.tenant.Limit)`, `l.tenant.full(0)`},
	}},
	{"a lock outlives the contact of its node", pasts + "TestLock_OfANodeThatIsLost", []patch{
		{"internal/node/locks.go", `Exclusive: true,`, ``},
	}},
	{"a worker's resources are not looked at", lone, []patch{
		{"internal/dispatch/worker.go", `w.retired || !w.spares(l.crew.uses)`, `w.retired`},
		{"store/attempts.go", `len(r.Spec.Uses)+len(r.Spec.Labels) > 0 && `, `false && `},
	}},
	{"urgent runs are beside as many others as the limit lets", "./internal/test/apitest/runs TestLimit_of_all_slots_is_never_passed", []patch{
		{"store/queues.go", `class < Critical && s.slots+uint64(q.critical) <= uint64(limit)`, `s.slots <= uint64(limit)`},
		{"internal/dispatch/bounds.go", `return l.class < store.Critical && q.urgent == 0 && q.places[store.PlaceResuming] == 0 && l.slots+uint64(q.critical) <=`, `return l.slots <=`},
	}},
	{"a release that has failed goes on", "./internal/dispatch TestCanary", []patch{
		{"internal/dispatch/canary.go", `return c.Failed > c.Failures`, `return c.Failed < 0`},
	}},
	{"what a full queue holds is not let go", lone, []patch{
		{"internal/dispatch/bounds.go", `	l.queue.letGo()
`, ``},
	}},
	{"a tick beyond the quota has no row", lone, []patch{
		{"store/ticks.go", `		tick.Outcome, tick.Reason = TickBlocked, s.crowded(r.Spec, n, verdict).Text
		s.ledger.record(n, tick)`, `		_ = tick`},
	}},
	{"a tenant's quota is off by one", lone, []patch{
		{"store/quotas.go", `q.waiting+more <= int(most)`, `q.waiting+more <= int(most)+1`},
	}},
	{"a closed queue lets all its runs try", lone, []patch{
		{"store/queues.go", `own.Shut = own.Shut.After(s.meta.Elapsed)`, `_ = own`},
		{"internal/dispatch/bounds.go", `l.queue.Shut = l.queue.Shut.After(b.elapsed)`, `_ = b`},
	}},
	{"a tenant's tier does not count", crowds, []patch{
		{"store/limit.go", `			q.Weight = o.Weight`, `			q.Weight = 1`},
	}},
	{"a tenant's quota is that of nobody else", crowds, []patch{
		{"store/limit.go", `			q.MaxWaiting = o.MaxWaiting`, `			q.MaxWaiting = 0`},
	}},
	{"a tenant may have one schedule more", crowds, []patch{
		{"store/timetable.go", `s.schedules.owned[tenant] >= int(most)`, `s.schedules.owned[tenant] > int(most)`},
	}},
	{"who asks for many runs may go on asking", crowds, []patch{
		{"store/quotas.go", `for m := s.meters.use(callsOf(q)); n > 0; n-- {`, `for m := s.meters.use(callsOf(q)); n > 0; n = 0 {`},
	}},
	{"a run gives its slot away as soon as it has it", crowds, []patch{
		{"internal/dispatch/preempt.go", `e.elapsed-g.since < leastWork, `, ``},
	}},
	{"a run gives its slot away for ever", crowds, []patch{
		{"internal/dispatch/preempt.go", `run.Interrupts >= mostPreempts, `, ``},
	}},
	{"the places of a key are not given back", lone, []patch{
		{"store/meters.go", `m.busy--; s.idle(m)`, `m.busy -= r.Attempt & 1; s.idle(m)`},
	}},
	{"what a tenant has had is not counted", shares, []patch{
		{"internal/dispatch/tenant.go", `t.had += float64(t.places[store.PlaceHeld]) *`, `t.had += 0 *`},
	}},
	{"rates begin afresh after a restart", lone, []patch{
		{"store/state.go", `s.queues.meters.load(r); return nil`, `return nil`},
	}},
	{"a handler that waits keeps its place in its queue", lone, []patch{
		{"internal/node/host.go", `	cfg.Yield = func(ctx context.Context, r *store.Run, back <-chan struct{}) error {
		return h.places.yield(ctx, h.replica, r, back)
	}
`, ``},
	}},
	{"a handler that has waited goes on without its place", lone, []patch{
		{"worker/yield.go", `		<-l.over
		if l.err != nil {`, `		if p.state == fresh {`},
	}},
	{"a place that is wanted back is given to a new run", lone, []patch{
		{"store/apply.go", `		s.ends.followUp()
		s.attempts.resume()
	}`, `		s.ends.followUp()
	}
	s.attempts.resume()`},
		{"internal/dispatch/bounds.go", `u.places[store.PlaceHeld] + u.places[store.PlaceResuming]`, `u.places[store.PlaceHeld]`},
	}},
	{"a tick's run is due when it is decided", lone, []patch{
		{"store/ticks.go", `r.Due += ahead`, `_ = ahead`},
	}},
	{"a worker starts what it is given at once", lone, []patch{
		{"internal/node/host.go", `Fence: g.Run.Fence, In: g.In}`, `Fence: g.Run.Fence}`},
	}},
	{"a session's row is not flushed", lone, []patch{
		{"store/sessions.go", `f.Sessions[id] = s.byID[id].record()`, `_ = id`},
	}},
	{"a failed write is taken for a success", lone, []patch{
		{"cluster/guard.go", `	if err != nil {
		err = fmt.Errorf("%s: %w", what, err)
		g.latch(err)`, `	if err = nil; err != nil {
		err = fmt.Errorf("%s: %w", what, err)
		g.latch(err)`},
	}},
	{"a run that takes another's place lets it go on", lone, []patch{
		{"store/starts.go", `r := s.runs.live[id]; r != nil {`, `r := s.runs.live[id]; r != nil && len(n.Live) == 0 {`},
	}},
	{"one start more than may waits for its turn", lone, []patch{
		{"store/overlap.go", `sc.queued() < int(sc.QueueMax)`, `sc.queued() <= int(sc.QueueMax)`},
	}},
	{"all ticks that were missed are made up", lone, []patch{
		{"internal/dispatch/verdict.go", `nthBefore(rule, sc, last, first, sc.MaxCount)`, `nthBefore(rule, sc, last, first, 0)`},
	}},
	{"ticks are made up without a pause", lone, []patch{
		{"store/starts.go", `n.Waiting[0].At = s.in(c.Wait.Pace)`, `n.Waiting[0].At = s.in(0)`},
	}},
	{"what waits starts though its schedule is paused", lone, []patch{
		{"store/schedule.go", `sc.Paused && !sc.Waiting[0].Kind.OfRun()`, `false`},
	}},
	{"what was asked for goes with the trigger", lone, []patch{
		{"store/timetable.go", `was.Loose, was.Waiting, was.Earlier`, `was.Loose, nil, nil`},
	}},
	{"ticks that were asked for are looked for by the new trigger", lone, []patch{
		{"internal/dispatch/starts.go", `then.Trigger = *sc.TriggerOf(w)`, `_ = w`},
	}},
	{"a run that is taken up again does not wait for its turn", lone, []patch{
		{"store/timetable.go", `verdict := n.mayStart(WaitRetried); verdict == startsNow {`, `verdict := n.mayStart(WaitRetried); verdict <= startsInstead {`},
	}},
	{"what has run is backfilled", lone, []patch{
		{"internal/schedule/ledger/backfill.go", `if mayHaveRun(at) || Waits(of, at) {`, `if mayHaveRun(at) && false || Waits(of, at) {`},
	}},
	{"a calendar that is changed moves no tick", lone, []patch{
		{"internal/dispatch/recount.go", `	a.roll.name(sc.Number, sc.ID)
	a.recounts = append(a.recounts, sc.Number)`, ``},
		{"internal/dispatch/verdict.go", `done || fell {`, `done {`},
	}},
	{"a rollback takes the version after", lone, []patch{
		{"internal/schedule/reconcile/put.go", `if row.Version == version {`, `if row.Version == version+1 {`},
	}},
	{"lines are logged by whoever has them", lone, []patch{
		{"internal/telemetry/lines.go", `h.lines.put(line{h, r.Clone()})`, `h.lines.write(line{h, r.Clone()})`},
	}},
	{"a cancel does not reach the handler", lone, []patch{
		{"internal/node/host.go", `w.pool.Cancel(run.ID, fence, cause)`, `_ = cause`},
	}},
	{"a copy leaves the queues out", copies, []patch{
		{"store/frames/live.go", `		func() error { return section(l, Queue, img.Queues) },
`, ``},
	}},
	{"a copy leaves history out", copies, []patch{
		{"store/memstore/copy.go", `		add(frames.Tick, &at, t)`, `		_, _ = at, t`},
	}},
	{"a node that was taken out keeps its session", members, []patch{
		{"store/node.go", `		s.sessions.endOf(id, false)`, `		_ = id`},
	}},
	{"node is ready before its promotion", "TestSim_RollingReplacement", []patch{
		{"cluster/promotion.go", `|| n.promoted.Load() {`, `|| true {`},
	}},
	{"follower that missed a promotion rejects the candidate", "TestReplace_LeaderBeforePromotionReachesFollower", []patch{
		{"cluster/promotion.go", `if nonvoter && voter >= 0 {`, `if nonvoter && false {`},
	}},
	{"nobody notices that a disk hangs", lone, []patch{
		{"cluster/guard.go", `g.writes.limit = hungAfter`, `g.writes.limit = time.Hour`},
	}},
	{"a new leader reckons elapsed time by its wall clock", elections, []patch{
		{"cluster/clocks.go", `case k != nil:`, `case k != nil && m.Elapsed == 0:`},
		{"cluster/supervise.go", `leads, right := check.beforeLeading()`, `leads, right := true, true`},
	}},
	{"the clock of a node that boots needs no proof", boots, []patch{
		{"cluster/clocks.go", `if leap > sureLeap && !right {`, `if leap < 0 && !right {`},
	}},
	{"an installed copy does not become the state", copies, []patch{
		{"cluster/replica.go", `r.state, r.configuration = state, configuration`, `r.configuration = configuration`},
	}},
	{"a step starts before the last one that it needs has ended", lone, []patch{
		{"store/followup.go", `other.open--; other.open > 0 {`, `other.open--; other.open > 1 {`},
	}},
	{"a run ends before its last step", lone, []patch{
		{"store/followup.go", `r.Steps().Ending == 0 || f.live > 0 {`, `r.Steps().Ending == 0 || f.live > 1 {`},
	}},
	{"a step that has failed is forgotten", lone, []patch{
		{"store/followup.go", `next.steps().Failed = n.fault()`, `next.steps().Paused = false`},
	}},
	{"what was done first is undone first", lone, []patch{
		{"store/followup.go", `range slices.Backward(f.late) {`, `range slices.All(f.late) {`},
	}},
	{"only the last message is kept", lone, []patch{
		{"store/signals.go", `append(slices.Clip(st.Signals), message)`, `[]Signal{message}`},
	}},
	{"an answer counts before what the question needs", "./store TestSignal_WaitsForWhatTheQuestionNeeds", []patch{
		{"store/signals.go", `step != nil && step.Step.tie.open == 0`, `step != nil`},
		{"store/steps.go", `		if open == 0 {
			s.ends.answer(r)
		}`, `		s.ends.answer(r)`},
	}},
	{"a retry repeats what has succeeded", lone, []patch{
		{"internal/workflow/flow.go", `case try < int64(revived) && (r.State != store.Succeeded || f.tidied(r)):`, `case try < int64(revived):`},
	}},
	{"a step is skipped because another one has ended", lone, []patch{
		{"store/followup.go", `other.run != n.Step.Parent && n.State != Succeeded`, `other.run != n.Step.Parent && (n.State != Succeeded || other.open > 1)`},
	}},
	{"what has gone well is undone", lone, []patch{
		{"store/followup.go", `case step.Step.When == StepUndo && !bad:`, `case false:`},
	}},
	{"the steps of a live workflow go with their hour", drops, []patch{
		{"store/history.go", `steps = min(steps, seg.Steps); steps > 0 {`, `steps = min(steps, seg.Steps, 0); steps > 0 {`},
	}},
	{"a worker starts runs however long it is cut off", contact, []patch{
		{"internal/session/contact.go", `k.cfg.Pool.StartUntil(time.Now().Add(k.cfg.TTL - ago))`, `k.cfg.Pool.StartUntil(time.Time{})`},
	}},
	{"a worker's clock stands still while its machine sleeps", sleeps, []patch{
		{"worker/pool.go", `now.at+int64(p.asleepLocked(now)-p.slept) > p.bound`, `now.at > p.bound`},
	}},
	{"a worker begins before it has delivered what is left", spools, []patch{
		{"worker/remote/worker.go", `	if err := w.deliver(ctx); err != nil {
		return nil, err
	}
	limits, err := w.open(ctx, 0)
	if err != nil {
		return nil, err
	}`, `	limits, err := w.open(ctx, 0)
	if err != nil {
		return nil, err
	}
	if err := w.deliver(ctx); err != nil {
		return nil, err
	}`},
	}},
	{"a worker that drains lets go of the leader", drains, []patch{
		{"worker/remote/worker.go", `	err = w.drain(work, pool, why == nil)
	stop()`, `	stop()
	err = w.drain(context.WithoutCancel(work), pool, why == nil)`},
	}},
	{"a relay answers pings itself", relayed, []patch{
		{"internal/session/line.go", `		if err := to.Send(f); err != nil {`, `		if p, ok := f.(*Ping); ok {
			if err := from.Send(&Pong{Sent: p.Sent, SentWall: p.Wall, Got: p.Sent, GotWall: p.Wall, At: p.Sent}); err != nil {
				return err
			}
			continue
		}
		if err := to.Send(f); err != nil {`},
	}},
	{"a step of a paused run starts", lone, []patch{
		{"store/runs.go", `r = s.live[r.Step.Parent]`, `r = nil`},
	}},
	{"the log does not wait for its archive", "./cluster TestEntries_stay_until_they_are_archived", []patch{
		{"cluster/archive.go", `return min(durable, archived+minTrailing)`, `return durable`},
	}},
	{"the archive has what was never committed", theirPast, []patch{
		{"cluster/archive.go", `	applied, inst := n.Applied(), n.inst.Load()
`, `	applied, inst := uint64(0), n.inst.Load()
	if inst != nil {
		applied = inst.raft.LastIndex()
	}
`},
	}},
	{"the past goes on too far", theirPast, []patch{
		{"internal/backup/archive/archive.go", `last > end || !yield(e, nil) {`, `!yield(e, nil) || last > end {`},
	}},
	{"a restored copy goes on with the wrong entry", pasts + "TestRestoreAt_goes_back_to_any_moment", []patch{
		{"internal/node/restore.go", `s.archive.Entries(img.Meta.Index)`, `s.archive.Entries(img.Meta.Index + 1)`},
	}},
	{"a copy from before a gap is restored", "./internal/backup/archive TestCopy_says_which_times_can_be_restored", []patch{
		{"internal/backup/archive/reach.go", `first <= c.Index && c.Index <= index`, `first >= 0 && c.Index <= index`},
	}},
	{"fences jump by as much after each restore", pasts + "TestRestore_fences_are_above_all_that_were_given_out", []patch{
		{"internal/node/restore.go", `first := second<<20 |`, `first := m.Fence + 1<<20 + 0*second |`},
	}},
	{"the past has the history of today", pasts + "TestAt_answers_as_the_scheduler_did_then", []patch{
		{"internal/node/past.go", `r.State.Final() && r.Index <= s.upTo`, `r.State.Final()`},
	}},
}

// Tests of other packages have theirs before the name.
const (
	lone    = "TestSim_one_node"
	several = "TestSim_three_nodes"
	givenUp = "TestSim_workers_are_given_up"
	copies  = "TestSim_copies_are_installed"
	members = "TestSim_members_come_and_go"
	drops   = "TestSim_the_history_is_dropped"

	theirPast = "TestSim_the_past_is_opened"

	contact = "./internal/session TestClient_StartsOnlyInContact"
	relayed = "./internal/session TestRelay"
	spools  = "./worker/remote TestWorker_Dir"
	drains  = "./worker/remote TestWorker_Drains"
	sleeps  = "./worker TestPool_StartUntil_asleep"

	crowds = "TestSim_tenants_ask_for_too_much"

	pasts  = "./internal/test/apitest/cluster "
	shares = "./internal/dispatch TestTenants_get_slot_time_by_weight"

	elections = "TestSim_clocks_are_wrong_at_elections"
	boots     = "TestSim_clocks_are_wrong_at_boots"
)

// root is the module's folder, seen from this package's.
const root = "../../.."

// patched returns the file with the patch, which must fit in one place.
func patched(t *testing.T, text string, p patch) string {
	t.Helper()
	if n := strings.Count(text, p.old); n != 1 {
		t.Fatalf("%s has %d places that the mutation fits, want one:\n%s", p.file, n, p.old)
	}
	return strings.Replace(text, p.old, p.new, 1)
}

func TestMutants_fit_the_product(t *testing.T) {
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			for _, p := range m.patches {
				text, err := os.ReadFile(filepath.Join(root, p.file))
				if err != nil {
					t.Fatal(err)
				}
				patched(t, string(text), p)
			}
		})
	}
}

// tries is how many seeds a mutant may survive.
const tries = 8

// A simulator that finds nothing may be blind: each mutant has to be caught.
func TestMutants_are_caught(t *testing.T) {
	if os.Getenv("ESCAPEMENT_MUTANTS") == "" {
		t.Skip("ESCAPEMENT_MUTANTS is not set; it takes a build and some simulations for each mutant")
	}
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			pkg, test, other := strings.Cut(m.test, " ")
			if !other {
				pkg, test = simulations, m.test
			}
			bin := build(t, pkg, m.patches)
			for seed := 1; seed <= tries; seed++ {
				run := exec.CommandContext(t.Context(), bin, "-test.run", "^"+test+"$")
				run.Dir = filepath.Join(root, pkg)
				run.Env = append(os.Environ(), fmt.Sprint("ESCAPEMENT_SEED=", seed))
				out, err := run.CombinedOutput()
				if err != nil {
					t.Logf("caught by seed %d: %s", seed, verdict(string(out)))
					return
				}
			}
			t.Errorf("%d seeds have found nothing", tries)
		})
	}
}

// simulations is the package that has them, below root.
const simulations = "./internal/test/apitest/cluster"

// build makes the tests of a package with the patches laid over the sources.
func build(t *testing.T, pkg string, patches []patch) (bin string) {
	t.Helper()
	dir := t.TempDir()
	texts := make(map[string]string)
	for _, p := range patches {
		file, err := filepath.Abs(filepath.Join(root, p.file))
		if err != nil {
			t.Fatal(err)
		}
		text, seen := texts[file]
		if !seen {
			read, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			text = string(read)
		}
		texts[file] = patched(t, text, p)
	}
	overlay := struct{ Replace map[string]string }{make(map[string]string)}
	for file, text := range texts {
		to := filepath.Join(dir, fmt.Sprint(len(overlay.Replace))+".go")
		if err := os.WriteFile(to, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		overlay.Replace[file] = to
	}
	list, err := json.Marshal(overlay)
	if err != nil {
		t.Fatal(err)
	}
	listing := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(listing, list, 0o600); err != nil {
		t.Fatal(err)
	}
	bin = filepath.Join(dir, "mutant.test")
	cmd := exec.CommandContext(t.Context(), "go", "test", "-c", "-overlay", listing, "-o", bin, pkg)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return bin
}

// verdict returns the first breach that a simulation reports.
func verdict(out string) string {
	_, rest, found := strings.Cut(out, "breaks promises:\n")
	if !found {
		return "it does not end well:\n" + out[:min(len(out), 500)]
	}
	first, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(first)
}
