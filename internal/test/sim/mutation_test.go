package sim_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// A patch is a source edit that introduces a bug.
type patch struct {
	file, old, new string
}

// mutants lists deliberate bugs and the test that must catch each.
// Bugs that random simulation rarely exposes are assigned to a deterministic test.
var mutants = []struct {
	name    string
	test    string
	patches []patch
}{
	{"report with a stale fence is accepted", lostWorkers, []patch{
		{"store/apply_attempt.go", `r.State != Running || r.Fence != rep.Fence || r.Session != session {`, `r.State != Running {`},
	}},
	{"loss of a stopping worker counts as a crash", "./store TestEndLease_StoppingWorkerIsNotACrash", []patch{
		{"store/apply_attempt.go", `wasWaiting || ses != nil && ses.Stops`, `wasWaiting || ses != nil && ses.Slots > 1<<20`},
	}},
	{"cleanup does not wait for canceled handlers", "./internal/test/apitest/workflows TestLongCleanup_WaitsForInterruptedWork", []patch{
		{"store/apply_followup.go", `case len(r.Steps().Revoked) > 0:`, `case false:`},
	}},
	{"retried call is applied twice", "./store TestSession_AppliesRetriedCommandOnce", []patch{
		{"store/table_session.go", `if cached, ok := ses.results[c.Seq]; ok {`, `if cached, ok := ses.results[c.Seq]; ok && c.Kind == KindOpenSession {`},
	}},
	{"missed ticks are not recorded", singleNode, []patch{
		{"internal/dispatch/catch_up.go", `t.Spans = skippedSpans(rule, sc, rule.Last(sc.Next, first-1), skipped)`, `_ = skipped`},
	}},
	{"new leader arms ticks from the current time", singleNode, []patch{
		{"store/apply_tick.go", `t.Armed != old.Next || old.Next == 0 || `, ``},
		{"internal/dispatch/catch_up.go", `first, skipped := firstToRun(rule, sc, last, now, missed)`, `first, skipped := firstToRun(rule, sc, last, now, missed)
	if now-sc.Next > int64(5*time.Second) {
		t.Armed, t.Nominal = rule.Last(sc.Next, now), rule.Last(sc.Next, now)
		return t
	}`},
	}},
	{"overlap policy is ignored", singleNode, []patch{
		{"store/apply_overlap.go", `case len(handlers) == 0 && !sc.Contended():`, `case true:`},
	}},
	{"retrying run blocks its schedule", "./internal/test/apitest/schedules TestLongSchedule_RecoversByNextTickAfterOutage", []patch{
		{"store/apply_tick.go", `r.State == Scheduled && r.Due > s.after(delay):`, `r.Due < 0:`},
	}},
	{"catch-up run has no timeout", singleNode, []patch{
		{"internal/dispatch/starts.go", `Run: a.mint(sc.ID, at), Limit: limit}`, `Run: a.mint(sc.ID, at), Limit: min(limit, 0)}`},
	}},
	{"silent site loses its leases", sites, []patch{
		{"internal/dispatch/lease_tracker.go", `if run.AtSite() {`, `if false {`},
		{"store/apply_attempt.go", `if r == nil || r.AtSite() {`, `if r == nil {`},
	}},
	{"cancel does not wait for the site", sites, []patch{
		{"store/apply_finish.go", `if r.AtSite() {`, `if false {`},
	}},
	{"site deletes a copy during an outage", sites, []patch{
		{"internal/site/accept.go", `max(spec.Retain, copyRetention)`, `max(spec.Retain, copyRetention/2)`},
	}},
	{"debounced call keeps the old input", singleNode, []patch{
		{"store/apply_debounce.go", `spec, nilIfEmpty(call.Input), r.cloneMore()`, `spec, r.Input, r.cloneMore()`},
	}},
	{"unique keys are ignored", singleNode, []patch{
		{"store/apply_enqueue_plan.go", `case n.Unique != "":`, `case n.Unique != "" && seen.known != nil:`},
	}},
	{"lagging node recreates a finished run", threeNodes, []patch{
		{"store/apply_enqueue_plan.go", ` || named && h.runs.recent.addedAfter(n.ID, e.AsOf)`, ``},
	}},
	{"queue limit is off by one", singleNode, []patch{
		{"store/table_queue.go", `q.leased-q.yielded+stopping < int(limit)`, `q.leased-q.yielded+stopping <= int(limit)`},
		{"internal/dispatch/usage.go", `u.busy() >= int(limit)`, `u.busy() > int(limit)`},
	}},
	{"key limit is off by one", singleNode, []patch{
		{"store/table_queue.go", `t.keyPermits(r) < int(queue.KeyLimit)`, `t.keyPermits(r) <= int(queue.KeyLimit)`},
		{"internal/dispatch/usage.go", `u.busy() >= int(limit)`, `u.busy() > int(limit)`},
	}},
	{"ordered run overlaps a canceled handler", "./internal/test/apitest/runs TestLongSerialKey_WaitsForCanceledHandler", []patch{
		{"store/apply_revoked_lease.go", `return stopping && f.runs.BlocksKey(r)`, `return stopping && r.Key == "" && f.runs.BlocksKey(r)`},
	}},
	{"ordered run overtakes an older one", admission, []patch{
		{"store/table_admission_keys.go", `k.active == 0 && k.first.id == run`, `k.first.id == run || k.length == 2`},
	}},
	{"retried run bypasses the limits on active runs", "./internal/test/apitest/runs TestAdmission_CountsWaitingWorkflowsButNotTheirSteps", []patch{
		{"store/table_admission.go", `n.More != nil && n.More.Revived > 0`, `false`},
	}},
	{"rescheduled run gets no timer", "TestLongSim_Reschedule", []patch{
		{"internal/dispatch/applied.go", `!old.Debouncing() || old.Due != r.Due`, `old.Debouncing() && old.Due != r.Due`},
	}},
	{"tenant limit is ignored", singleNode, []patch{
		{"store/table_queue.go", `t.hasCapacity(queue, priority) && t.hasCapacity(queues[1], priority)`, `t.hasCapacity(queue, priority)`},
		{"internal/dispatch/gates.go", `l.tenant.atLimit(l) && !l.tenant.limitExceedsSlots(l)`, `false`},
	}},
	{"lock survives a partition of its holder", clusterTests + "TestLongLock_HolderLost", []patch{
		{"internal/node/locks.go", `Exclusive: true,`, ``},
	}},
	{"worker resources are ignored", singleNode, []patch{
		{"internal/dispatch/worker.go", `l.group.coordinates || w.hasFree(l.at.uses())`, `true`},
		{"store/apply_attempt.go", `len(r.Spec.Uses)+len(r.Spec.Labels) > 0 && `, `false && `},
	}},
	{"critical runs exceed the queue limit", "./internal/test/apitest/runs TestLongLimit_HoldsForCriticalRuns", []patch{
		{"store/table_queue.go", `priority < Critical && t.slots+uint64(q.critical+stopping) <= uint64(limit)`, `t.slots <= uint64(limit)`},
		{"internal/dispatch/usage.go", `return l.class < store.Critical && q.urgent == 0 && q.permits[store.PlaceResuming] == 0 && l.slots+uint64(q.critical) <=`, `return l.slots <=`},
	}},
	{"failed canary keeps receiving runs", "./internal/dispatch TestCanary", []patch{
		{"internal/dispatch/canary.go", `return c.Failed > c.Failures`, `return c.Failed < 0`},
	}},
	{"runs blocked by a full queue are never released", singleNode, []patch{
		{"internal/dispatch/limiter.go", `	l.queue.unblock()
`, ``},
	}},
	{"tick over quota is not recorded", singleNode, []patch{
		{"store/apply_tick.go", `		tick.Outcome, tick.Reason = TickBlocked, s.checkQuota(r.Spec, n, decision).Text
		s.tickRecorder.record(n, tick)`, `		_ = tick`},
	}},
	{"tenant quota is off by one", singleNode, []patch{
		{"store/apply_quota.go", `q.waiting+added <= int(limit)`, `q.waiting+added <= int(limit)+1`},
	}},
	{"tripped breaker admits every run", singleNode, []patch{
		{"store/table_queue.go", `queue.Shut = queue.Shut.afterProbe(r, t.meta.Elapsed)`, `_ = queue`},
		{"internal/dispatch/limiter.go", `l.queue.Shut = l.queue.Shut.After(lim.elapsed)`, `_ = lim`},
	}},
	{"tenant weight is not inherited", tenantOverload, []patch{
		{"store/model_queue.go", `cmp.Or(q.Weight, o.Weight)`, `cmp.Or(q.Weight, 1)`},
	}},
	{"tenant quota is not inherited", "./internal/test/apitest/schedules TestBlockedTick_ShowsInHealthAndWritesNothing", []patch{
		{"store/model_queue.go", `cmp.Or(q.MaxWaiting, o.MaxWaiting)`, `cmp.Or(q.MaxWaiting, 0)`},
	}},
	{"schedule quota is off by one", tenantOverload, []patch{
		{"store/apply_schedule.go", `h.schedules.index.byTenant[tenant].Len() >= int(limit)`, `h.schedules.index.byTenant[tenant].Len() > int(limit)`},
	}},
	{"batch counts as one call", tenantOverload, []patch{
		{"store/apply_quota.go", `for m := t.usage.ensure(requestRateKey(q)); n > 0; n-- {`, `for m := t.usage.ensure(requestRateKey(q)); n > 0; n = 0 {`},
	}},
	{"run is preempted immediately", tenantOverload, []patch{
		{"internal/dispatch/preempt.go", ` && elapsed-g.since >= minVictimRunTime`, ``},
	}},
	{"run is preempted without limit", tenantOverload, []patch{
		{"internal/dispatch/preempt.go", ` && run.Interrupts < maxPreemptions`, ``},
	}},
	{"key permits leak", singleNode, []patch{
		{"store/table_limit_usage.go", `u.permits--; t.idle(u)`, `u.permits -= r.Attempt & 1; t.idle(u)`},
	}},
	{"tenant usage is not counted", shares, []patch{
		{"internal/dispatch/fair_share.go", `t.used[m] += t.load(m) *`, `t.used[m] += 0 *`},
	}},
	{"restart resets rate limits", singleNode, []patch{
		{"store/state.go", `s.queueTable.usage.load(r); return nil`, `return nil`},
	}},
	{"waiting handler keeps its permit", singleNode, []patch{
		{"internal/node/local_worker.go", `	cfg.Yield = func(ctx context.Context, r *store.Run, resume <-chan struct{}) error {
		return w.permits.yield(ctx, w.replica, r, resume)
	}
`, ``},
	}},
	{"handler resumes without its permit", singleNode, []patch{
		{"worker/yield.go", `		<-l.over
		if l.err != nil {`, `		if p.state == fresh {`},
	}},
	{"new run takes the permit of a resuming run", singleNode, []patch{
		{"store/apply.go", `		s.finalizer.propagate()
		s.attempts.resumeHandlers()
	}`, `		s.finalizer.propagate()
	}
	s.attempts.resumeHandlers()`},
	}},
	{"tick runs as soon as it is decided", singleNode, []patch{
		{"store/apply_tick.go", `r.Due += ahead`, `_ = ahead`},
	}},
	{"worker starts runs early", singleNode, []patch{
		{"internal/node/local_worker.go", `Fence: g.Run.Fence, In: g.In}`, `Fence: g.Run.Fence}`},
	}},
	{"session is not flushed", singleNode, []patch{
		{"store/table_session.go", `f.Sessions[id] = t.byID[id].record()`, `_ = id`},
	}},
	{"log write error is ignored", singleNode, []patch{
		{"cluster/guarded_log.go", `	if err != nil {
		err = fmt.Errorf("%s: %w", operation, err)
		s.disable(err)`, `	if err = nil; err != nil {
		err = fmt.Errorf("%s: %w", operation, err)
		s.disable(err)`},
	}},
	{"replaced run is not canceled", singleNode, []patch{
		{"store/apply_start.go", `s.finalizer.cancel(r, replacedByLaterRun)`, `_ = r`},
	}},
	{"overlap queue is off by one", singleNode, []patch{
		{"store/apply_overlap.go", `sc.queuedStarts() < int(sc.QueueMax)`, `sc.queuedStarts() <= int(sc.QueueMax)`},
	}},
	{"catch-up count is ignored", singleNode, []patch{
		{"internal/dispatch/catch_up.go", `nthBefore(rule, sc, last, first, sc.MaxCount)`, `nthBefore(rule, sc, last, first, 0)`},
	}},
	{"catch-up pace is ignored", singleNode, []patch{
		{"store/apply_start.go", `n.Waiting[0].At = s.after(c.Wait.Pace)`, `n.Waiting[0].At = s.after(0)`},
	}},
	{"paused schedule starts queued ticks", singleNode, []patch{
		{"store/model_schedule.go", `sc.Paused && !sc.Waiting[0].Kind.OfRun()`, `false`},
	}},
	{"trigger change drops queued starts", singleNode, []patch{
		{"store/apply_schedule.go", `outgoing.Loose, outgoing.Waiting, outgoing.Earlier`, `outgoing.Loose, nil, nil`},
	}},
	{"queued backfill uses the new trigger", singleNode, []patch{
		{"internal/dispatch/starts.go", `then.Trigger = *sc.TriggerOf(w)`, `_ = w`},
	}},
	{"retried run bypasses the overlap policy", singleNode, []patch{
		{"store/apply_schedule.go", `decision := n.checkOverlap(WaitRetried, h.queues.stopping); decision == decisionStart {`, `decision := n.checkOverlap(WaitRetried, h.queues.stopping); decision <= decisionReplace {`},
	}},
	{"tick that ran is backfilled", singleNode, []patch{
		{"internal/schedule/ledger/backfill.go", `if mayHaveRun(at) || IsQueued(sc, at) {`, `if mayHaveRun(at) && false || IsQueued(sc, at) {`},
	}},
	{"calendar change does not rearm ticks", singleNode, []patch{
		{"internal/dispatch/rearm.go", `a.queries.invalidate(sc.Number)
		a.recompute(sc)`, `a.queries.invalidate(sc.Number)`},
		{"internal/dispatch/catch_up.go", `done || excluded && !isOwedTick(sc) {`, `done {`},
	}},
	{"rollback version is off by one", singleNode, []patch{
		{"internal/schedule/reconcile/put.go", `if row.Version == version {`, `if row.Version == version+1 {`},
	}},
	{"logging is synchronous", singleNode, []patch{
		{"internal/telemetry/async_log.go", `h.lines.put(logEntry{h, copyRecord(r), trace.SpanContextFromContext(ctx)})`, `h.lines.write(logEntry{h, copyRecord(r), trace.SpanContextFromContext(ctx)})`},
	}},
	{"cancel does not reach the handler", singleNode, []patch{
		{"internal/node/local_worker.go", `w.pool.Cancel(run.ID, fence, cause)`, `_ = cause`},
	}},
	{"snapshot omits queues", "./store/memstore TestLongStore_Conformance", []patch{
		{"store/frames/live.go", `		func() error { return writeRecords(sw, Queue, img.Queues) },
`, ``},
	}},
	{"snapshot omits history", snapshots, []patch{
		{"store/memstore/backup.go", `		add(frames.Tick, &at, t)`, `		_, _ = at, t`},
	}},
	{"removed node keeps its session", "./internal/dispatch TestDispatcher_ExclusiveRunsOutlastTheRemovalOfTheirNode", []patch{
		{"store/model_node.go", `		s.sessionTable.endAll(id, false)`, `		_ = id`},
	}},
	{"node is ready before its promotion", "TestLongSim_RollingReplacement", []patch{
		{"cluster/promotion.go", `|| n.promoted.Load() {`, `|| true {`},
	}},
	{"follower that missed a promotion rejects the candidate", clusterTests + "TestLongReplace_LeaderBeforePromotionReachesFollower", []patch{
		{"cluster/promotion.go", `if nonvoter && voter >= 0 {`, `if nonvoter && false {`},
	}},
	{"leader commits an unsynced entry", "TestLongSim_UnsyncedWrites", []patch{
		{"cluster/transport.go", `return t.guard.awaitDurable(args.Entries[len(args.Entries)-1].Index)`, `return nil`},
	}},
	{"first unsynced entry counts as durable", "./cluster TestAsyncAppend_CommitWaitsForLeader", []patch{
		{"cluster/async_append.go", `index < a.entries[0].Index`, `index <= a.entries[0].Index`},
	}},
	{"follower acknowledges an unsynced entry", "./cluster TestAsyncAppend_CommitWaitsForFollower", []patch{
		{"cluster/instance.go", `r.State() == raft.Leader && `, ``},
	}},
	{"sole voter commits an unsynced entry", "./cluster TestAsyncAppend_SoleVoterSyncsFirst", []patch{
		{"cluster/instance.go", ` && !isSoleVoter(r.GetConfiguration().Configuration(), n.cfg.ID)`, ``},
	}},
	{"unsynced configuration takes effect", "./cluster TestAsyncAppend_ChangeToSoleVoterSyncsFirst", []patch{
		{"cluster/async_append.go", `l.Type != raft.LogCommand`, `false`},
	}},
	{"deposed leader follows with an unsynced entry", "./cluster TestLongAsyncAppend_DeposedLeaderWaitsForSync", []patch{
		{"cluster/guarded_log.go", `err := s.write("save term"`, `err := s.writeNow("save term"`},
	}},
	{"hung log follows with an unsynced entry", "./cluster TestAsyncAppend_TermWaitsForHungAppend", []patch{
		{"cluster/async_append.go", `a := s.unsynced.Load(); a != nil`, `a := s.unsynced.Load(); a != nil && !s.disabled.Load()`},
	}},
	{"append overtakes an unsynced entry", "./cluster TestAsyncAppend_OtherWritesWait", []patch{
		{"cluster/async_append.go", `s.awaitWritable()`, `s.failure()`},
	}},
	{"configuration overtakes an unsynced entry", "./cluster TestAsyncAppend_ChangeToSoleVoterSyncsFirst", []patch{
		{"cluster/guarded_log.go", `s.write("write log"`, `s.writeNow("write log"`},
	}},
	{"truncation overtakes an unsynced entry", "./cluster TestAsyncAppend_OtherWritesWait", []patch{
		{"cluster/guarded_log.go", `s.write("truncate log"`, `s.writeNow("truncate log"`},
	}},
	{"log closes with an unsynced entry", "./cluster TestAsyncAppend_OtherWritesWait", []patch{
		{"cluster/guarded_log.go", `s.awaitAppend()
	return s.inner.Close()`, `return s.inner.Close()`},
	}},
	{"failed sync commits the unsynced entry", "./cluster TestAsyncAppend_FailedSyncCommitsNothing", []patch{
		{"cluster/async_append.go", `return a.err`, `return nil`},
	}},
	{"failed sync leaves the unsynced entry readable", "./cluster TestAsyncAppend_FailureIsPermanent", []patch{
		{"cluster/async_append.go", `s.readsDisabled.Store(true)`, ``},
	}},
	{"failed sync forgets the unsynced entry", "./cluster TestAsyncAppend_FailureIsPermanent", []patch{
		{"cluster/async_append.go", `defer close(a.done)`, `defer close(a.done); defer s.unsynced.Store(nil)`},
	}},
	{"caller of an unsynced entry misses the disk error", "./cluster TestAsyncAppend_FailedSyncCommitsNothing", []patch{
		{"cluster/supervisor.go", `|| appendUnresolved {`, `&& appendUnresolved {`},
	}},
	{"leader sends a placeholder for an unreadable entry", "./cluster TestTransport_NeverSendsPlaceholder", []patch{
		{"cluster/guarded_log.go", `s.disable(err) // first,`, `s.readsDisabled.Store(true); s.disable(err) //`},
	}},
	{"hung disk is not detected", "./cluster TestNode_ReportsHungLog", []patch{
		{"cluster/guarded_log.go", `g.writes.limit = logWriteTimeout`, `g.writes.limit = time.Hour`},
	}},
	{"new leader derives elapsed time from its wall clock", elections, []patch{
		{"cluster/clocks.go", `case anchor != nil:`, `case anchor != nil && m.Elapsed == 0:`},
		{"cluster/supervisor.go", `leads, verified := check.beforeLeading()`, `leads, verified := true, true`},
	}},
	{"clock is trusted at boot", boots, []patch{
		{"cluster/clocks.go", `if leap > maxUnverifiedLeap && !trusted {`, `if leap < 0 && !trusted {`},
	}},
	{"installed snapshot is not loaded", snapshots, []patch{
		{"cluster/replica.go", `r.state, r.configuration = state, configuration`, `r.configuration = configuration`},
	}},
	{"step starts before its last dependency finishes", singleNode, []patch{
		{"store/apply_followup.go", `other.unmet--; other.unmet > 0 {`, `other.unmet--; other.unmet > 1 {`},
	}},
	{"run finishes before its last step", singleNode, []patch{
		{"store/apply_followup.go", `r.Steps().Ending == 0 || group.live > 0 {`, `r.Steps().Ending == 0 || group.live > 1 {`},
	}},
	{"step failure is ignored", singleNode, []patch{
		{"store/apply_followup.go", `next.editSteps().Failed = n.describeFailure()`, `next.editSteps().Paused = false`},
	}},
	{"compensation runs in forward order", singleNode, []patch{
		{"store/apply_followup.go", `range slices.Backward(group.cleanup) {`, `range slices.All(group.cleanup) {`},
	}},
	{"only the last signal is buffered", singleNode, []patch{
		{"store/apply_signal.go", `append(slices.Clip(st.Signals), message)`, `[]Signal{message}`},
	}},
	{"signal is delivered before its dependencies finish", "./store TestSignal_IsBufferedUntilNeedsSucceed", []patch{
		{"store/apply_signal.go", `step != nil && step.Step.node.unmet == 0`, `step != nil`},
		{"store/apply_step.go", `if unmet == 0 && !step.skipsExecution() {`, `if !step.skipsExecution() {`},
	}},
	{"retry repeats successful steps", singleNode, []patch{
		{"internal/workflow/history.go", `decision.Action != retryplan.Keep {`, `decision.Action != retryplan.Keep || h.generation > 0 && latest.ID != id {`},
	}},
	{"successful dependency skips a step", singleNode, []patch{
		{"store/apply_followup.go", `other.run != n.Step.Parent && n.State != Succeeded`, `other.run != n.Step.Parent && (n.State != Succeeded || other.unmet > 1)`},
	}},
	{"successful workflow is compensated", singleNode, []patch{
		{"store/apply_followup.go", `case step.Step.When == StepUndo && !unsuccessful:`, `case false:`},
	}},
	{"retention prunes steps of a live workflow", retention, []patch{
		{"store/table_segment.go", `if min(needed.steps, seg.Steps) > 0 {`, `if min(needed.steps, seg.Steps, 0) > 0 {`},
	}},
	{"partitioned worker keeps starting runs", contact, []patch{
		{"internal/session/client_conn.go", `k.cfg.Pool.StartUntil(time.Now().Add(k.cfg.TTL - ago))`, `k.cfg.Pool.StartUntil(time.Time{})`},
	}},
	{"worker ignores system suspend", sleeps, []patch{
		{"worker/start_deadline.go", `now.at+int64(d.suspended(now)-d.base) > d.at`, `now.at > d.at`},
	}},
	{"worker opens a session before delivering spooled results", spools, []patch{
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
	{"draining worker disconnects", drains, []patch{
		{"worker/remote/worker.go", `	err = w.drain(work, pool, cause == nil)
	stop()`, `	stop()
	err = w.drain(context.WithoutCancel(work), pool, cause == nil)`},
	}},
	{"relay responds to pings itself", relayed, []patch{
		{"internal/session/conn.go", `		if err := to.Send(f); err != nil {`, `		if p, ok := f.(*Ping); ok {
			if err := from.Send(&Pong{Sent: p.Sent, SentWall: p.Wall, Got: p.Sent, GotWall: p.Wall, At: p.Sent}); err != nil {
				return err
			}
			continue
		}
		if err := to.Send(f); err != nil {`},
	}},
	{"step of a paused run starts", singleNode, []patch{
		{"store/table_run.go", `r = t.LiveRun(r.Step.Owner())`, `r = nil`},
	}},
	{"log is compacted before it is archived", "./cluster TestEntries_RetainedUntilArchived", []patch{
		{"cluster/archive.go", `return min(limit, n.cfg.Archived())`, `return limit`},
	}},
	{"archive includes uncommitted entries", "./cluster TestEntries_OmitsUncommitted", []patch{
		{"cluster/archive.go", `	applied, inst := n.replica.visibleIndex(), n.inst.Load()
`, `	applied, inst := uint64(0), n.inst.Load()
	if inst != nil {
		applied = inst.raft.LastIndex()
	}
`},
	}},
	{"historical view includes a later entry", historicalViews, []patch{
		{"internal/backup/archive/archive.go", `e.Index >= cut.Index {`, `e.Index > cut.Index {`},
	}},
	{"restore skips an entry", clusterTests + "TestLongRestoreAt_AnyTime", []patch{
		{"internal/backup/source_local.go", `a.Entries(after.Index)`, `a.Entries(after.Index + 1)`},
	}},
	{"restore uses a backup from before a gap", "./internal/backup/archive TestBackupFor_ListsRestorableRanges", []patch{
		{"internal/backup/archive/spans.go", `first <= f.Index && f.Index <= index`, `first >= 0 && f.Index <= index`},
	}},
	{"restore advances fences by a fixed amount", clusterTests + "TestRestore_FencesKeepIncreasing", []patch{
		{"internal/node/storageops/restore.go", `first := second<<20 |`, `first := m.Fence + 1<<20 + 0*second |`},
	}},
	{"historical view includes later history", clusterTests + "TestLongAt_MatchesEarlierQueries", []patch{
		{"internal/node/storageops/historical_storage.go", `r.State.Final() && r.Index <= s.upTo`, `r.State.Final()`},
	}},
	{"rebuilt ready queue keeps discarded heaps", combinations, []patch{
		{"internal/dispatch/rank.go", `var to *perTenantReadyRuns`, `to := w.share`},
		{"internal/dispatch/rank.go", `to.heaps.put(w, w.blockedBy == nil)`, `to.heaps.put(w, len(w.entries) > 0 && w.blockedBy == nil)`},
		{"internal/dispatch/ready_queue.go", `w.entries, w.share = nil, nil`, `w.entries = nil`},
		{"internal/dispatch/ready_queue.go", `k.loose, k.heaps = 0, nil`, `k.loose = 0`},
	}},
	{"blocked handler reserves a permit to resume", "./internal/test/apitest/runs TestResume_HandlerBlockedByKeyLeavesPermitToCleanup", []patch{
		{"internal/dispatch/usage.go", `return int(u.permits[store.PlaceHeld])`, `return int(u.permits[store.PlaceHeld] + u.permits[store.PlaceResuming])`},
	}},
	{"unchanged checkpoint resets the crash count", "./internal/test/apitest/runs TestCheckpoint_ResetsCrashesOnlyOnProgress", []patch{
		{"store/apply_checkpoint.go", `format.CheckpointProgress.Open(h)`, `false`},
	}},
	{"debounced follow-up loses its place in an ordered key", "./internal/test/apitest/runs TestOrdered_FollowUpHasPositionOfItsCall", []patch{
		{"store/apply_debounce.go", `format.DebounceKeepsOrder.Open(h)`, `false`},
	}},
	{"undecodable run gives up its ordered key", "./internal/test/apitest/runs TestLongOrdered_UndecodableInput", []patch{
		{"store/table_incompatible.go", `format.UndecodableKeepsOrder.Open(h)`, `false`},
	}},
	{"at-most-once timeout has a known outcome", combinations, []patch{
		{"store/at_most_once.go", `format.AtMostOnceEffects.Open(s)`, `false`},
	}},
}

// Tests outside the simulations package are prefixed with their package.
const (
	singleNode  = "TestLongSim_SingleNode"
	threeNodes  = "TestLongSim_ThreeNodes"
	lostWorkers = "TestLongSim_LostWorkers"
	snapshots   = "TestLongSim_Snapshots"
	members     = "TestLongSim_MembershipChanges"
	admission   = "TestLongSim_Admission"
	retention   = "TestLongSim_Retention"
	sites       = "TestLongSim_Sites"

	historicalViews = "TestLongSim_HistoricalViews"

	contact = "./internal/session TestClient_EnforcesStartDeadline"
	relayed = "./internal/session TestRelay"
	spools  = "./worker/remote TestWorker_DeliversSpoolAfterRestart"
	drains  = "./worker/remote TestWorker_Drains"
	sleeps  = "./worker TestPool_StartUntilCountsSuspendTime"

	tenantOverload = "TestLongSim_TenantOverload"

	clusterTests = "./internal/test/apitest/cluster "
	shares       = "./internal/dispatch TestLongFairShare_DividesSlotTimeByWeight"

	elections = "TestLongSim_SkewAtElection"
	boots     = "TestLongSim_SkewAtBoot"

	combinations = "./internal/test/apitest/combinations TestLongCombinations_Seeds"
)

// root is the relative path of the module root.
const root = "../../.."

func TestMutants_PatchesApply(t *testing.T) { mutatedSources(t) }

func TestMutants_TestsExist(t *testing.T) {
	sources := make(map[string]string)
	for _, m := range mutants {
		pkg, test := splitTest(m.test)
		if sources[pkg] == "" {
			files, _ := filepath.Glob(filepath.Join(root, pkg, "*_test.go"))
			for _, file := range files {
				text, err := os.ReadFile(file)
				if err != nil {
					t.Fatal(err)
				}
				sources[pkg] += string(text)
			}
		}
		if !strings.Contains(sources[pkg], "func "+test+"(") {
			t.Errorf("%s: %s has no %s", m.name, pkg, test)
		}
	}
}

// maxSeeds is how many seeds are tried per mutant.
const maxSeeds = 8

// maxRunTime ends a test that a mutant sends into a loop. That does not count as catching it.
const maxRunTime = 10 * time.Minute

func TestMutants_AreCaught(t *testing.T) {
	if os.Getenv("ESCAPEMENT_MUTANTS") == "" {
		t.Skip("builds and simulates each mutant; run make sim-mutants")
	}
	sources, binaries := mutatedSources(t), make(map[string]string)
	if t.Failed() {
		return
	}
	var controls sync.Map // by test and seed, a function that runs the test without a mutant
	for _, m := range mutants {
		pkg, test := splitTest(m.test)
		if binaries[pkg] == "" {
			binaries[pkg] = build(t, pkg, sources)
		}
		run := func(t *testing.T, mutant string, seed int) ([]byte, error) {
			ctx, cancel := context.WithTimeout(t.Context(), maxRunTime)
			defer cancel()
			cmd := exec.CommandContext(ctx, binaries[pkg], "-test.failfast", "-test.run", "^"+test+"$")
			cmd.Dir = filepath.Join(root, pkg)
			cmd.Env = append(os.Environ(), mutantVariable+"="+mutant, fmt.Sprint("ESCAPEMENT_SEED=", seed))
			if m.test == combinations { // its seeds are much shorter
				cmd.Env = append(cmd.Env, fmt.Sprint("ESCAPEMENT_SEED=", 1+(seed-1)*100), "ESCAPEMENT_SEEDS=100")
			}
			out, err := cmd.CombinedOutput()
			if ctx.Err() != nil {
				t.Errorf("%s with seed %d did not finish in %v; assign the mutant to a deterministic test", test, seed, maxRunTime)
			}
			return out, err
		}
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			for seed := 1; seed <= maxSeeds; seed++ {
				out, err := run(t, m.name, seed)
				if err == nil {
					continue
				}
				t.Logf("caught by seed %d: %s", seed, firstViolation(string(out)))

				control, _ := controls.LoadOrStore(fmt.Sprint(m.test, " ", seed), sync.OnceValues(func() ([]byte, error) { return run(t, "", seed) }))
				if out, err := control.(func() ([]byte, error))(); err != nil {
					t.Errorf("the test also fails without the mutant: %s", firstViolation(string(out)))
				}
				return
			}
			t.Errorf("mutant survived %d seeds of %s", maxSeeds, test)
		})
	}
}

// simulations is the package of the TestLongSim tests.
const simulations = "./internal/test/apitest/cluster"

// splitTest splits a mutant's test into its package and its name.
func splitTest(s string) (pkg, test string) {
	if pkg, test, ok := strings.Cut(s, " "); ok {
		return pkg, test
	}
	return simulations, s
}

func firstViolation(out string) string {
	_, rest, found := strings.Cut(out, "violates invariants:\n")
	if !found {
		_, rest, found = strings.Cut(out, "violation of ")
	}
	if !found {
		return "test failed:\n" + out[:min(len(out), 500)]
	}
	first, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(first)
}
