package cluster_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A write succeeds only if it observes what prepare has just done on the leader.
type write struct {
	prepare func(*fixture)
	do      func(context.Context, *fixture) error
}

type (
	fx  = fixture
	ctx = context.Context
)

func openSession(task string) store.Command {
	return store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: task, Worker: true, Tasks: []string{task}}}
}

func (f *fixture) call() scheduler.Call { return job.With("", scheduler.InQueue(f.name)) }

func (f *fixture) filter() scheduler.RunFilter { return scheduler.RunFilter{Queues: []string{f.name}} }

func (f *fixture) signal() scheduler.SignalRequest {
	return scheduler.SignalRequest{Run: f.run, Name: "proceed", Value: json.RawMessage("1"), Key: "key"}
}

func byRun(method func(*scheduler.Scheduler, ctx, scheduler.RunID) error) func(ctx, *fx) error {
	return func(c ctx, f *fx) error { return method(f.follower, c, f.run) }
}

func byName(method func(*scheduler.Scheduler, ctx, string) error) func(ctx, *fx) error {
	return func(c ctx, f *fx) error { return method(f.follower, c, f.name) }
}

func byPrefix(method func(*scheduler.Scheduler, ctx, scheduler.ScheduleFilter) (scheduler.ScheduleCounts, error)) func(ctx, *fx) error {
	return func(c ctx, f *fx) error {
		counts, err := method(f.follower, c, scheduler.ScheduleFilter{Prefix: f.name})
		return wantOne(counts.Changed, err)
	}
}

// wantNotFound accepts the leader's response that a resource does not exist.
func wantNotFound(f *fx, err error) error {
	if errors.Is(err, scheduler.ErrNotFound) && !f.Net.Path(f.leaderID, f.followerID).Cut {
		return nil
	}
	return err
}

// writes is keyed by method or route, optionally followed by a comma and a variant.
var writes = map[string]write{
	"Scheduler.Enqueue": {(*fx).freedQuota, func(c ctx, f *fx) error { return apitest.ErrOf(f.follower.Enqueue(c, f.call())) }},
	"Scheduler.Enqueue, new task": {(*fx).task, func(c ctx, f *fx) error {
		return apitest.ErrOf(scheduler.NewJob[int](f.name).Enqueue(c, f.follower, 0))
	}},
	"Scheduler.EnqueueMany":     {(*fx).freedQuota, func(c ctx, f *fx) error { return apitest.ErrOf(f.follower.EnqueueMany(c, []scheduler.Call{f.call()})) }},
	"Scheduler.EnqueueEach":     {(*fx).freedQuota, func(c ctx, f *fx) error { return apitest.ErrOf(f.follower.EnqueueEach(c, []scheduler.Call{f.call()})) }},
	"Scheduler.Cancel":          {(*fx).pendingRun, byRun((*scheduler.Scheduler).Cancel)},
	"Scheduler.Cancel, revived": {(*fx).revivedRun, byRun((*scheduler.Scheduler).Cancel)},
	"Scheduler.PauseRun":        {(*fx).pendingRun, byRun((*scheduler.Scheduler).PauseRun)},
	"Scheduler.ResumeRun":       {(*fx).revivedRun, byRun((*scheduler.Scheduler).ResumeRun)},
	"Scheduler.RetryNow":        {(*fx).canceledRun, byRun((*scheduler.Scheduler).RetryNow)},
	"Scheduler.RetrySteps":      {(*fx).failedWorkflow, func(c ctx, f *fx) error { return f.follower.RetrySteps(c, f.run, f.step) }},
	"Scheduler.Resolve":         {(*fx).canceledRun, func(c ctx, f *fx) error { return apitest.ErrOf(f.follower.Resolve(c, f.run, nil)) }},
	"Scheduler.RunAgain":        {(*fx).pendingRun, func(c ctx, f *fx) error { return apitest.ErrOf(f.follower.RunAgain(c, f.run)) }},
	"Scheduler.Reschedule":      {(*fx).revivedRun, func(c ctx, f *fx) error { return f.follower.Reschedule(c, f.run, scheduler.In(time.Hour)) }},
	"Scheduler.RetryMany":       {(*fx).canceledRun, func(c ctx, f *fx) error { return wantOne(f.follower.RetryMany(c, f.filter())) }},
	"Scheduler.CancelMany":      {(*fx).pendingRun, func(c ctx, f *fx) error { return wantOne(f.follower.CancelMany(c, f.filter())) }},
	"Scheduler.DeleteRun":       {(*fx).canceledRun, byRun((*scheduler.Scheduler).DeleteRun)},
	"Scheduler.DeleteMany":      {(*fx).canceledRun, func(c ctx, f *fx) error { return wantOne(f.follower.DeleteMany(c, f.filter())) }},
	"Scheduler.Purge":           {(*fx).canceledRun, func(c ctx, f *fx) error { return f.follower.Purge(c) }},
	"Scheduler.PurgeSchedules":  {(*fx).canceledRun, func(c ctx, f *fx) error { return f.follower.PurgeSchedules(c) }},
	"Scheduler.Signal":          {(*fx).pendingRun, func(c ctx, f *fx) error { return proceed.Send(c, f.follower, f.run, 1) }},
	"Scheduler.SendSignal":      {(*fx).revivedRun, func(c ctx, f *fx) error { return apitest.ErrOf(f.follower.SendSignal(c, f.signal())) }},
	"Update.Call, on a node":    {(*fx).revivedDesk, func(c ctx, f *fx) error { return apitest.ErrOf(ask.Call(c, f.follower, f.run, 1)) }},
	"Scheduler.SendSignal, or start": {(*fx).pendingRun, func(c ctx, f *fx) error {
		id, err := proceed.SendOrStart(c, f.follower, job.With("", scheduler.Unique(f.name)), 1)
		if err == nil && id != f.run {
			return fmt.Errorf("signaled run %v, want %v", id, f.run)
		}
		return err
	}},
	"Scheduler.Schedule": {(*fx).calendar, func(c ctx, f *fx) error {
		return f.follower.Schedule(c, f.name, yearly.With(scheduler.Except(scheduler.NamedCalendar(f.name))), job.With(""))
	}},
	"Scheduler.DefineSchedule":   {(*fx).schedule, func(c ctx, f *fx) error { return f.follower.DefineSchedule(c, f.name, 1, []byte(`{"timeout": "1m"}`)) }},
	"Scheduler.PauseSchedule":    {(*fx).schedule, byName((*scheduler.Scheduler).PauseSchedule)},
	"Scheduler.ResumeSchedule":   {(*fx).schedule, byName((*scheduler.Scheduler).ResumeSchedule)},
	"Scheduler.DeleteSchedule":   {(*fx).schedule, byName((*scheduler.Scheduler).DeleteSchedule)},
	"Scheduler.PromoteSchedule":  {(*fx).scheduleCanary, byName((*scheduler.Scheduler).PromoteSchedule)},
	"Scheduler.RevertSchedule":   {(*fx).scheduleCanary, byName((*scheduler.Scheduler).RevertSchedule)},
	"Scheduler.RollbackSchedule": {(*fx).changedSchedule, func(c ctx, f *fx) error { return f.follower.RollbackSchedule(c, f.name, 1) }},
	"Scheduler.RunNow":           {(*fx).schedule, func(c ctx, f *fx) error { return apitest.ErrOf(f.follower.RunNow(c, f.name)) }},
	"Scheduler.Trigger":          {(*fx).schedule, func(c ctx, f *fx) error { return apitest.ErrOf(f.follower.Trigger(c, f.name)) }}, //nolint:staticcheck // still supported
	"Scheduler.Backfill": {(*fx).schedule, func(c ctx, f *fx) error {
		return wantOne(f.follower.Backfill(c, f.name, apitest.Epoch.Add(-apitest.Year), apitest.Epoch, 0))
	}},
	"Scheduler.SetCalendar":    {(*fx).calendar, func(c ctx, f *fx) error { return f.follower.SetCalendar(c, f.name, scheduler.Days("2002-02-02")) }},
	"Scheduler.DeleteCalendar": {(*fx).calendar, byName((*scheduler.Scheduler).DeleteCalendar)},
	"Scheduler.SetQueue":       {(*fx).pendingRun, func(c ctx, f *fx) error { return f.follower.SetQueue(c, f.name, scheduler.Queue{Limit: 1}) }},
	"Scheduler.PauseQueue":     {(*fx).pendingRun, byName((*scheduler.Scheduler).PauseQueue)},
	"Scheduler.ResumeQueue":    {(*fx).pendingRun, byName((*scheduler.Scheduler).ResumeQueue)},
	"Scheduler.SetTenant":      {(*fx).tenant, func(c ctx, f *fx) error { return f.follower.SetTenant(c, f.name+"+", scheduler.Tenant{Like: f.name}) }},
	"Scheduler.PauseTenant":    {(*fx).pendingRun, byName((*scheduler.Scheduler).PauseTenant)},
	"Scheduler.ResumeTenant":   {(*fx).pendingRun, byName((*scheduler.Scheduler).ResumeTenant)},
	"Scheduler.SetCanary":      {(*fx).task, func(c ctx, f *fx) error { return f.follower.SetCanary(c, f.name, "v2", scheduler.Canary{Share: 0.5}) }},
	"Scheduler.EndCanary":      {(*fx).task, byName((*scheduler.Scheduler).EndCanary)},
	"Scheduler.RemoveNode":     {(*fx).nothing, func(c ctx, f *fx) error { return wantNotFound(f, f.follower.RemoveNode(c, f.name)) }},
	"Scheduler.RemoveSite":     {(*fx).site, byName((*scheduler.Scheduler).RemoveSite)},
	"Scheduler.Lock": {(*fx).nothing, func(c ctx, f *fx) error {
		lock, err := f.follower.Lock(c, f.name)
		if err == nil {
			lock.Unlock()
		}
		return err
	}},

	"Scheduler.PauseSchedules":  {(*fx).schedule, byPrefix((*scheduler.Scheduler).PauseSchedules)},
	"Scheduler.ResumeSchedules": {(*fx).pausedSchedule, byPrefix((*scheduler.Scheduler).ResumeSchedules)},
	"Scheduler.DeleteSchedules": {(*fx).schedule, byPrefix((*scheduler.Scheduler).DeleteSchedules)},
	"Scheduler.UndoSchedules": {(*fx).bulkPausedSchedule, func(c ctx, f *fx) error {
		counts, err := f.follower.UndoSchedules(c, f.run)
		return wantOne(counts.Changed, err)
	}},
	"POST schedules/undo":   {(*fx).bulkPausedSchedule, func(c ctx, f *fx) error { return bulk("POST schedules/undo", "operation="+f.run.String())(c, f) }},
	"ScheduleClient.Delete": {(*fx).schedule, func(c ctx, f *fx) error { return scheduler.SchedulesOf(f.follower).Delete(c, f.name) }},
	"Scheduler.EraseTenant": {(*fx).pendingRun, func(c ctx, f *fx) error {
		erased, err := f.follower.EraseTenant(c, f.name)
		return wantOne(erased.Runs, err)
	}},
	"Scheduler.UpdateTenant": {(*fx).tenant, func(c ctx, f *fx) error {
		return f.follower.UpdateTenant(c, f.name, func(t *scheduler.Tenant) error {
			t.Weight = 2
			return wantOne(t.Limit, nil)
		})
	}},

	"Space.Put": {(*fx).record, func(c ctx, f *fx) error {
		return apitest.ErrOf(records.Open[int](f.follower, "space").Put(c, f.name, 2, f.version))
	}},
	"Space.Delete": {(*fx).record, func(c ctx, f *fx) error { return records.Open[int](f.follower, "space").Delete(c, f.name, f.version) }},

	"Client.Enqueue":      {(*fx).freedQuota, func(c ctx, f *fx) error { return apitest.ErrOf(f.client.Enqueue(c, f.call())) }},
	"Client.EnqueueMany":  {(*fx).freedQuota, func(c ctx, f *fx) error { return apitest.ErrOf(f.client.EnqueueMany(c, []scheduler.Call{f.call()})) }},
	"Client.EnqueueEach":  {(*fx).freedQuota, func(c ctx, f *fx) error { return apitest.ErrOf(f.client.EnqueueEach(c, []scheduler.Call{f.call()})) }},
	"Client.Cancel":       {(*fx).pendingRun, func(c ctx, f *fx) error { return f.client.Cancel(c, f.run) }},
	"Client.Signal":       {(*fx).pendingRun, func(c ctx, f *fx) error { return proceed.Send(c, f.client, f.run, 1) }},
	"Client.SendSignal":   {(*fx).revivedRun, func(c ctx, f *fx) error { return apitest.ErrOf(f.client.SendSignal(c, f.signal())) }},
	"Update.Call, remote": {(*fx).revivedDesk, func(c ctx, f *fx) error { return apitest.ErrOf(ask.Call(c, f.client, f.run, 1)) }},
	"Client.Reschedule":   {(*fx).revivedRun, func(c ctx, f *fx) error { return f.client.Reschedule(c, f.run, scheduler.In(time.Hour)) }},

	"POST runs/{id}/updates/{name}": {(*fx).revivedDesk, func(c ctx, f *fx) error { return f.request(c, "POST runs/{id}/updates/ask", "", "1", nil) }},
	"POST updates/{name}": {(*fx).revivedDesk, func(c ctx, f *fx) error {
		return f.request(c, "POST updates/ask", "", fmt.Sprintf(`{"start": {"task": "desk", "id": "%v"}, "value": 1}`, f.run), nil)
	}},
	"POST runs/change": {(*fx).pendingRun, func(c ctx, f *fx) error {
		var op console.Operation
		err := f.request(c, "POST runs/change", "queue=NAME", `{"options": {"timeout": "7m"}}`, &op)
		return wantOne(op.Expected, err)
	}},
	"Scheduler.ChangeRuns": {(*fx).revivedRun, func(c ctx, f *fx) error {
		result, err := f.follower.ChangeRuns(c, f.filter(), scheduler.Timeout(7*time.Minute))
		return wantOne(result.Changed, err)
	}},
	"POST runs/retry":       {(*fx).canceledRun, bulk("POST runs/retry", "queue=NAME&state=canceled")},
	"POST runs/delete":      {(*fx).canceledRun, bulk("POST runs/delete", "queue=NAME")},
	"POST runs/cancel":      {(*fx).pendingRun, bulk("POST runs/cancel", "queue=NAME")},
	"POST schedules/pause":  {(*fx).schedule, bulk("POST schedules/pause", "prefix=NAME")},
	"POST schedules/resume": {(*fx).pausedSchedule, bulk("POST schedules/resume", "prefix=NAME")},
	"POST schedules/delete": {(*fx).schedule, bulk("POST schedules/delete", "prefix=NAME")},
	"POST schedules/batch": {(*fx).schedule, func(c ctx, f *fx) error {
		var out json.RawMessage
		err := f.request(c, "POST schedules/batch", "", `{"schedules": [{"id": "NAME", "task": "job", "input": "", "every": "24h"}]}`, &out)
		return wantOne(strings.Count(string(out), `"updated"`), err)
	}},
	"GET runs, resolving an ID for a write": {(*fx).pendingRun, func(c ctx, f *fx) error {
		var page console.Runs
		err := f.request(c, "GET runs", "id="+f.run.String()[28:], "", &page)
		return wantOne(len(page.Runs), err)
	}},
	"DELETE nodes/{id}": {(*fx).nothing, func(c ctx, f *fx) error { return wantNotFound(f, f.request(c, "DELETE nodes/{id}", "", "", nil)) }},
	"POST schedules/{id}/bring-back": {(*fx).deletedSchedule, func(c ctx, f *fx) error {
		return f.request(c, "POST schedules/{id}/bring-back", "", fmt.Sprintf(`{"at": %q}`, f.existed.Format(time.RFC3339)), nil)
	}},
}

func bulk(route, query string) func(ctx, *fx) error {
	return func(c ctx, f *fx) error {
		var op console.Operation
		err := f.request(c, route, query, "{}", &op)
		return wantOne(op.Expected, err)
	}
}

// allWrites returns writes together with the routes that need no more than a body.
func allWrites() map[string]write {
	all := maps.Clone(writes)
	for route, r := range map[string]struct {
		prepare func(*fixture)
		body    string
	}{
		"POST runs":                     {(*fx).freedQuota, `{"task": "job", "input": "", "queue": "NAME"}`},
		"POST runs/many":                {(*fx).freedQuota, `{"runs": [{"task": "job", "input": "", "queue": "NAME"}]}`},
		"POST runs/{id}/retry":          {(*fx).canceledRun, ""},
		"POST runs/{id}/resolve":        {(*fx).canceledRun, "{}"},
		"POST runs/{id}/retry-steps":    {(*fx).failedWorkflow, `{"steps": ["STEP"]}`},
		"POST runs/{id}/reschedule":     {(*fx).pendingRun, `{"in": "1h"}`},
		"POST runs/{id}/change":         {(*fx).canceledRun, `{"timeout": "7m"}`},
		"POST runs/{id}/cancel":         {(*fx).pendingRun, ""},
		"POST runs/{id}/pause":          {(*fx).pendingRun, ""},
		"POST runs/{id}/resume":         {(*fx).pendingRun, ""},
		"POST runs/{id}/again":          {(*fx).pendingRun, ""},
		"POST runs/{id}/signals/{name}": {(*fx).pendingRun, "1"},
		"DELETE runs/{id}":              {(*fx).canceledRun, ""},
		"POST purge":                    {(*fx).canceledRun, ""},
		"DELETE operations/{id}":        {(*fx).operation, ""},
		"POST schedules":                {(*fx).schedule, `{"id": "NAME", "timeout": "1m"}`},
		"PUT schedules/{id}":            {(*fx).schedule, `{"timeout": "1m"}`},
		"DELETE schedules/{id}":         {(*fx).schedule, ""},
		"POST schedules/{id}/run":       {(*fx).schedule, ""},
		"POST schedules/{id}/pause":     {(*fx).schedule, ""},
		"POST schedules/{id}/resume":    {(*fx).schedule, ""},
		"POST schedules/{id}/backfill":  {(*fx).schedule, `{"from": "1999-01-01T00:00:00Z", "to": "2000-01-01T00:00:00Z"}`},
		"POST schedules/{id}/rollback":  {(*fx).changedSchedule, `{"version": 1}`},
		"POST schedules/{id}/promote":   {(*fx).scheduleCanary, ""},
		"POST schedules/{id}/revert":    {(*fx).scheduleCanary, ""},
		"PUT tasks/{name}/canary":       {(*fx).task, `{"version": "v2", "share": 0.5}`},
		"DELETE tasks/{name}/canary":    {(*fx).task, ""},
		"POST tasks/{name}/follow":      {(*fx).varyingTask, "{}"},
		"PATCH queues/{name}":           {(*fx).pendingRun, `{"limit": 1}`},
		"DELETE queues/{name}":          {(*fx).pendingRun, ""},
		"POST queues/{name}/pause":      {(*fx).pendingRun, ""},
		"POST queues/{name}/resume":     {(*fx).pendingRun, ""},
		"PATCH tenants/{name}":          {(*fx).tenant, `{"weight": 2}`},
		"PUT tenants/{name}":            {(*fx).tenant, `{"limit": 2}`},
		"POST tenants/{name}/pause":     {(*fx).pendingRun, ""},
		"POST tenants/{name}/resume":    {(*fx).pendingRun, ""},
		"POST tenants/{name}/erase":     {(*fx).pendingRun, "{}"},
		"PUT calendars/{name}":          {(*fx).calendar, `{"except": [{"days": ["2002-02-02"]}]}`},
		"DELETE calendars/{name}":       {(*fx).calendar, ""},
		"DELETE sites/{name}":           {(*fx).site, ""},
	} {
		all[route] = write{r.prepare, func(c ctx, f *fx) error { return f.request(c, route, "", r.body, nil) }}
	}
	return all
}

// notWrites lists the methods and routes that change no replicated data on request.
var notWrites = strings.Fields(`Scheduler.At Scheduler.Await Scheduler.Backup Scheduler.Calendar Scheduler.Calendars Scheduler.Codec Scheduler.CompareWithLastSuccess
Scheduler.Count Scheduler.Demand Scheduler.DemandAhead Scheduler.Events Scheduler.Explain Scheduler.ExplainTick Scheduler.PlanRetry Scheduler.Export Scheduler.Forecast
Scheduler.Get Scheduler.Health Scheduler.Lint Scheduler.LintSchedules Scheduler.LivenessHandler Scheduler.Logs Scheduler.Nodes Scheduler.PreviewSchedule
Scheduler.ReadinessHandler Scheduler.Ready Scheduler.Run Scheduler.Runs Scheduler.ScheduleVersions Scheduler.Schedules
Scheduler.Add Scheduler.Shutdown Scheduler.Start Scheduler.Stats Scheduler.Ticks Scheduler.Workers Space.All Space.Get
Scheduler.Check Scheduler.FindSchedules Scheduler.PreviewErasure Scheduler.PreviewRunChanges Scheduler.StatsFor Scheduler.Tenant
Client.Await Client.Close Client.Codec Client.Get Client.Logs Client.Runs`)

func TestLongWrites_AreClassified(t *testing.T) {
	classified := map[string]bool{"POST triggers/preview": true}
	for _, name := range notWrites {
		classified[name] = true
	}
	for name := range allWrites() {
		name, _, _ = strings.Cut(name, ",")
		classified[name] = true
	}

	var names []string
	for prefix, v := range map[string]any{"Scheduler": new(scheduler.Scheduler), "Client": new(remote.Client), "Space": new(records.Space[int])} {
		for m := range reflect.TypeOf(v).Methods() {
			names = append(names, prefix+"."+m.Name)
		}
	}
	withCluster(t, func(f *fixture) {
		var doc struct{ Paths map[string]map[string]any }
		f.must(f.request(f.T.Context(), "GET openapi.json", "", "", &doc))
		for path, methods := range doc.Paths {
			for method := range methods {
				if method != "get" {
					names = append(names, strings.ToUpper(method)+" "+strings.TrimPrefix(path, "/"))
				}
			}
		}
	})
	if !slices.Contains(names, "POST runs") {
		t.Errorf("found no routes in %q", names)
	}
	for _, name := range names {
		if !classified[name] {
			t.Errorf("%s is in neither writes nor notWrites", name)
		}
	}
}

// forEachWrite prepares and performs every write, and passes its error to check.
func (f *fixture) forEachWrite(timeout time.Duration, check func(name string, err error)) {
	all := allWrites()
	for i, name := range slices.Sorted(maps.Keys(all)) {
		f.name = fmt.Sprint("n", i)
		all[name].prepare(f)
		check(name, all[name].do(f.Timeout(timeout), f))
	}
}

func TestLongWrites_ObserveLeaderFromLaggingFollower(t *testing.T) {
	withCluster(t, func(f *fixture) {
		f.Net.SetPath(f.leaderID, f.followerID, sim.LinkConfig{Latency: 80 * time.Millisecond})
		f.forEachWrite(5*time.Second, func(name string, err error) {
			if err != nil {
				f.T.Errorf("%s: %v", name, err)
			}
		})
	})
}

func TestLongWrites_HaveNoDefiniteResultWithoutLeader(t *testing.T) {
	withCluster(t, func(f *fixture) {
		f.Isolate(f.followerID)
		f.forEachWrite(time.Second, func(name string, err error) {
			if !indefinite(err) {
				f.T.Errorf("%s: got error %v, want ErrNoLeader or a timeout", name, err)
			}
		})
	})
}

func indefinite(err error) bool {
	return errors.Is(err, scheduler.ErrNoLeader) || errors.Is(err, scheduler.ErrOutcomeUnknown) || errors.Is(err, context.DeadlineExceeded)
}

// The deadline may pass between any two steps of a call.
func TestLongWrites_DeadlineIsNeverDefinite(t *testing.T) {
	withCluster(t, func(f *fixture) {
		f.name = "n"
		f.pendingRun()
		f.must(apitest.ErrOf(f.leader.SendSignal(f.T.Context(), f.signal())))
		f.must(f.leader.Cancel(f.T.Context(), f.run))
		for timeout := time.Duration(0); timeout < 30*time.Millisecond; timeout += 250 * time.Microsecond {
			if _, err := f.follower.SendSignal(f.Timeout(timeout), f.signal()); err != nil && !indefinite(err) {
				f.T.Errorf("repeated signal with a timeout of %v: %v", timeout, err)
			}
		}
	})
}
