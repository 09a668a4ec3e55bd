package service_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

// These scenarios run a hub and its sites as real processes; see "make sites-check".

func TestLongSiteProcesses_SchedulesOutlastOutage(t *testing.T) {
	f := startFleet(t,
		`{id: good, task: work, cron: "* * * * * *", input: {Name: good}}`,
		`{id: bad, task: work, cron: "* * * * * *", input: {Name: bad, Needs: printer}}`)
	from := time.Now().Truncate(time.Second).Add(2 * time.Second)

	f.cut()
	for range 2 {
		time.Sleep(35 * time.Second)
		f.region.killAll()
		f.shop.killAll()
		time.Sleep(5 * time.Second)
		f.start()
	}
	f.hub.restart()
	time.Sleep(40 * time.Second)
	to := time.Now().Truncate(time.Second)

	// Pausing the schedules makes their counts final.
	want := make(map[string]map[string]runCounts)
	for _, site := range f.sites() {
		call[any](site, request{Method: "PauseSchedule", Name: "good"})
		call[any](site, request{Method: "PauseSchedule", Name: "bad"})
		site.awaitIdle()
		want[site.name] = map[string]runCounts{"good": f.checkLedger(site, "good", from, to), "bad": f.checkLedger(site, "bad", from, to)}
	}

	f.heal()
	healed := time.Now()
	for name, want := range want {
		f.awaitSite(name, fmt.Sprintf("to have the counts %+v", want), func(w scheduler.Worker) bool {
			got := make(map[string]runCounts)
			for _, sc := range w.Site.Schedules {
				got[sc.ID] = runCounts{sc.Runs, sc.Failed}
			}
			return maps.Equal(got, want)
		})
	}
	t.Logf("the hub showed %+v after %v (target: 15 s)", want, time.Since(healed).Round(time.Millisecond))
	wantEqual(t, "runs at the hub", len(f.hub.runs(scheduler.RunFilter{})), 0)
}

type runCounts struct{ runs, failed uint64 }

// checkLedger requires one outcome for each second in [from, to), and a run for exactly
// those ticks that ran. It counts all runs of the schedule.
func (f *fleet) checkLedger(site *processCluster, schedule string, from, to time.Time) (counts runCounts) {
	executed := make(map[scheduler.RunID]bool)
	for _, e := range f.journal() {
		if e.Cluster == site.name {
			executed[e.Run] = true
		}
	}
	runs := make(map[int64][]scheduler.RunID)
	for _, r := range site.runs(scheduler.RunFilter{Schedule: schedule}) {
		runs[r.Nominal.Unix()] = append(runs[r.Nominal.Unix()], r.ID)
		counts.runs++
		if r.State == scheduler.Failed {
			counts.failed++
		}
		if r.State == scheduler.Succeeded && !executed[r.ID] {
			f.t.Errorf("run %v succeeded at %s without an execution", r.ID, site.name)
		}
	}

	outcomes := make(map[int64]int)
	ran := 0
	for _, tick := range call[[]scheduler.Tick](site, request{Method: "Ticks", Name: schedule, Filter: scheduler.RunFilter{From: from, To: to}}) {
		outcomes[tick.Nominal.Unix()]++
		var want []scheduler.RunID
		if tick.Outcome == scheduler.TickRan {
			want = append(want, tick.Run)
			ran++
		}
		wantEqual(f.t, fmt.Sprintf("runs of tick %+v at %s", tick, site.name), runs[tick.Nominal.Unix()], want)
	}
	for at := from; at.Before(to); at = at.Add(time.Second) {
		wantEqual(f.t, fmt.Sprintf("outcomes of %s/%s at %v", site.name, schedule, at), outcomes[at.Unix()], 1)
	}
	if ran < len(outcomes)/3 {
		f.t.Errorf("%s/%s: only %d of %d ticks ran during the outage", site.name, schedule, ran, len(outcomes))
	}
	return counts
}

func TestLongSiteProcesses_AtMostOnceUnderFaults(t *testing.T) {
	const rounds, perRound = 20, 100
	f := startFleet(t)
	seed, err := strconv.ParseUint(os.Getenv("ESCAPEMENT_SEED"), 10, 64)
	if err != nil {
		seed = rand.Uint64()
	}
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))

	faults := []func(site *processCluster){
		(*processCluster).cut,
		(*processCluster).killAll,
		func(site *processCluster) { site.cutOneWay("site", "hub") },
		func(site *processCluster) { site.cutOneWay("hub", "site") },
		func(site *processCluster) { site.kill(site.leader()) },
		func(*processCluster) { f.hub.kill(f.hub.leader()) },
	}
	for _, i := range rng.Perm(rounds) {
		ids := make([]scheduler.RunID, perRound)
		for i := range ids {
			ids[i] = scheduler.NewRunID()
		}
		site := f.sites()[rng.IntN(2)]
		f.awaitSite(site.name, "to connect", func(w scheduler.Worker) bool { return w.Connected })
		call[any](f.hub, request{Method: "Delegate", Runs: ids[:10], Work: work{Needs: "printer"}})
		call[any](f.hub, request{Method: "Delegate", Runs: ids[10:70], Work: work{Takes: 200 * time.Millisecond}})
		time.Sleep(time.Duration(rng.IntN(300)) * time.Millisecond)

		faults[i%len(faults)](site)
		call[any](f.hub, request{Method: "Delegate", Runs: ids[70:]})
		time.Sleep(time.Duration(rng.IntN(6000)) * time.Millisecond)
		site.heal()
		f.start()
	}
	f.hub.awaitIdle()

	executed := make(map[scheduler.RunID][]string)
	for _, e := range f.journal() {
		executed[e.Run] = append(executed[e.Run], e.Cluster)
	}
	copies := make(map[scheduler.RunID][]outcome)
	for _, site := range f.sites() {
		for _, r := range site.runs(scheduler.RunFilter{}) {
			copies[r.ID] = append(copies[r.ID], outcomeOf(r, site.name))
		}
	}

	runs := f.hub.runs(scheduler.RunFilter{})
	wantEqual(t, "runs at the hub", len(runs), rounds*perRound)
	summary := make(map[string]int)
	for _, r := range runs {
		wantEqual(t, fmt.Sprint("copies of ", r.ID), copies[r.ID], []outcome{outcomeOf(r, r.Worker)})
		if executed[r.ID] != nil || !r.OutcomeUnknown {
			wantEqual(t, fmt.Sprint("executions of ", r.ID), executed[r.ID], []string{r.Worker})
		}
		summary[fmt.Sprintf("%s/%v/unknown=%v", r.Worker, r.State, r.OutcomeUnknown)]++
	}
	t.Log(summary)
}

type outcome struct {
	Site, Result, Error string
	State               scheduler.RunState
	Unknown             bool
}

func outcomeOf(r scheduler.Run, site string) outcome {
	return outcome{site, string(r.Result), r.Error, r.State, r.OutcomeUnknown}
}

func TestLongSiteProcesses_CancelWhileDisconnected(t *testing.T) {
	f := startFleet(t)
	leaseStep := func(in work) scheduler.Run {
		call[any](f.hub, request{Method: "Order", Work: in})
		leased := scheduler.RunFilter{Key: in.Name, States: []scheduler.RunState{scheduler.Running}}
		awaitEqual(t, "leased steps", 1, func() int { return len(f.hub.runs(leased)) })
		return f.hub.runs(leased)[0]
	}
	running := leaseStep(work{Name: "running", Awaits: "nothing"})
	finished := leaseStep(work{Name: "finished", Awaits: "parcel"})
	f.awaitExecutions("running", 1)
	f.awaitExecutions("finished", 1)

	f.shop.cutOneWay("hub", "site") // the hub still receives heartbeats, so it leases the next step
	undelivered := leaseStep(work{Name: "undelivered"})
	f.shop.cut()
	f.write("parcel", "")
	f.shop.awaitState(finished.ID, scheduler.Succeeded)

	steps := []scheduler.Run{undelivered, running, finished}
	for _, step := range steps {
		call[any](f.hub, request{Method: "Cancel", Runs: []scheduler.RunID{step.ID}})
		call[any](f.hub, request{Method: "Cancel", Runs: []scheduler.RunID{step.Parent}})
	}
	f.hub.restart()
	time.Sleep(30 * time.Second) // an ordinary worker would lose its leases
	for _, step := range steps {
		wantEqual(t, "state of "+step.Key+" during the outage", f.hub.get(step.ID).State, scheduler.Running)
	}
	wantEqual(t, "compensations during the outage", f.executions("undo"), 0)

	f.shop.heal()
	f.hub.awaitIdle()
	for i, want := range []scheduler.RunState{scheduler.Canceled, scheduler.Canceled, scheduler.Succeeded} {
		step, local := steps[i], f.shop.get(steps[i].ID)
		wantEqual(t, "state of "+step.Key+" at the hub", f.hub.get(step.ID).State, want)
		wantEqual(t, "state of "+step.Key+" at the site", local.State, want)
		for _, r := range f.hub.runs(scheduler.RunFilter{Parent: step.Parent}) {
			if r.Undo && r.Started.Before(local.Finished) {
				t.Errorf("%s finished at %v, but its compensation started at %v", step.Key, local.Finished, r.Started)
			}
		}
	}
	wantEqual(t, "compensations", f.executions("undo"), len(steps))
	wantEqual(t, "executions of the undelivered run", f.executions("undelivered"), 0)
}

// rarely declares a schedule that does not tick during a test.
func rarely(id string, hours int) string {
	return fmt.Sprintf("{id: %s, task: work, cron: \"0 %d 29 2 *\", input: {Name: %[1]s, Needs: printer}}", id, hours)
}

func TestLongSiteProcesses_ScheduleFiles(t *testing.T) {
	f := startFleet(t, rarely("edited", 1), rarely("paused", 1), rarely("deleted", 1))
	want := map[string]scheduleState{"edited": {1, false}, "paused": {1, true}, "deleted": {1, false}}
	check := func(when string) {
		t.Helper()
		for _, site := range f.sites() {
			awaitEqual(t, "schedules of "+site.name+" "+when, want, site.schedules)
		}
	}
	// settle outlasts the interval at which a connected site fetches its file.
	settle := func() {
		for _, site := range f.sites() {
			f.hub.awaitState(f.delegate(site.name, work{}), scheduler.Succeeded)
		}
		time.Sleep(20 * time.Second)
	}

	f.cut()
	for _, site := range f.sites() {
		call[any](site, request{Method: "PauseSchedule", Name: "paused"})
	}
	f.writeSchedules("default.yaml", rarely("edited", 2))
	f.shop.restart()
	time.Sleep(10 * time.Second)
	f.writeSchedules("default.yaml", rarely("edited", 3), rarely("paused", 3), rarely("added", 3))
	check("during the outage")
	f.heal()
	want = map[string]scheduleState{"edited": {2, false}, "paused": {2, true}, "added": {1, false}}
	check("after two edits")

	f.cut()
	f.write("default.yaml", "schedules: [{id: edited\n")
	f.heal()
	for _, site := range f.sites() {
		site.awaitProblem("hub_schedules_rejected", "")
		f.hub.awaitProblem("site_problem", site.name+"/hub_schedules_rejected")
	}
	check("with an invalid file")

	f.cut()
	must(t, os.Remove(filepath.Join(f.shared, "default.yaml")))
	f.heal()
	settle()
	check("without a file")

	held := f.delegate("shop", work{Name: "held", Awaits: "parcel"})
	f.awaitExecutions("held", 1)
	f.hub.wipe()
	settle()
	check("after the hub was wiped")
	f.write("parcel", "")
	f.shop.awaitState(held, scheduler.Succeeded)

	f.writeSchedules("default.yaml", rarely("edited", 3))
	want = map[string]scheduleState{"edited": {2, false}}
	check("with the new hub's file")
}

func TestLongSiteProcesses_WipeCloneAndRemove(t *testing.T) {
	f := startFleet(t, rarely("report", 1))
	refused := func(c *processCluster, site, reason string) {
		t.Helper()
		c.awaitProblem("hub_refused", reason)
		f.hub.awaitProblem("site_refused", site+"/"+reason)
	}
	executedBy := func(id scheduler.RunID, want *processCluster) {
		t.Helper()
		f.hub.awaitState(id, scheduler.Succeeded)
		wantEqual(t, "result", string(f.hub.get(id).Result), strconv.Quote(want.name))
	}

	t.Log("clone")
	clone := f.newSite("clone", "shop", 1)
	f.shop.killAll()
	must(t, os.CopyFS(clone.nodes[0].dir, os.DirFS(f.shop.nodes[0].dir)))
	f.shop.start()
	executedBy(f.delegate("shop", work{}), f.shop)
	clone.start()
	refused(clone, "shop", "cloned")
	executedBy(f.delegate("shop", work{}), f.shop)
	wantEqual(t, "runs of the clone", len(clone.runs(scheduler.RunFilter{})), 0)
	clone.killAll()

	t.Log("wipe")
	lost := f.delegate("shop", work{Name: "lost", Awaits: "nothing"})
	f.awaitExecutions("lost", 1)
	f.shop.wipe()
	refused(f.shop, "shop", "name_taken")
	wantEqual(t, "state of the wiped site's run", f.hub.get(lost).State, scheduler.Running)
	call[any](f.hub, request{Method: "RemoveSite", Name: "shop"})
	executedBy(f.delegate("shop", work{}), f.shop)

	t.Log("remove")
	held := f.delegate("region", work{Name: "held", Awaits: "nothing"})
	f.awaitExecutions("held", 1)
	f.region.cut()
	call[any](f.hub, request{Method: "RemoveSite", Name: "region"})
	f.region.heal()
	refused(f.region, "region", "removed")
	f.region.awaitState(held, scheduler.Canceled)
	awaitEqual(t, "the hub's schedule is paused", true, func() bool { return f.region.schedules()["report"].Paused })

	for name, id := range map[string]scheduler.RunID{"lost": lost, "held": held} {
		if r := f.hub.get(id); r.State != scheduler.Failed || !r.OutcomeUnknown {
			t.Errorf("%s run: got %v (%s), want a failure with an unknown outcome", name, r.State, r.Error)
		}
		wantEqual(t, "executions of "+name, f.executions(name), 1)
	}
}

func TestLongSiteProcesses_MailsFailureAfterOutage(t *testing.T) {
	f := startFleet(t, rarely("receipts", 1))
	runNow := request{Method: "RunNow", Name: "receipts"}
	f.shop.cut()
	for range 3 {
		f.shop.awaitState(call[scheduler.RunID](f.shop, runNow), scheduler.Failed)
	}
	f.write("printer", "")
	f.shop.awaitState(call[scheduler.RunID](f.shop, runNow), scheduler.Succeeded)
	f.shop.restart()
	f.shop.leader()
	f.shop.heal()

	// A busy machine may cause other alerts.
	ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
	defer cancel()
	mail := f.mail.Next(ctx, t)
	for !strings.Contains(mail.Body, "receipts") {
		mail = f.mail.Next(ctx, t)
	}
	t.Logf("%s\n%s", mail.Subject, mail.Body)
	missing := slices.DeleteFunc([]string{"shop", "printer is missing"}, func(text string) bool { return strings.Contains(mail.Body, text) })
	wantEqual(t, "text missing from the mail", missing, []string{})

	// The site repeats its status to each new leader. A mail may repeat only if the leader
	// changes while sending it.
	time.Sleep(15 * time.Second)
	f.hub.kill(f.hub.leader())
	f.hub.start()
	time.Sleep(time.Minute)
	for _, mail := range f.mail.Take() {
		if strings.Contains(mail.Body, "receipts") {
			t.Errorf("second mail: %s\n%s", mail.Subject, mail.Body)
		}
	}
}
