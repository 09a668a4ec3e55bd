package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// describeSiteJob summarizes the sites' reports on the task or schedule of s, or "" if none
// has it. If siteOnly is true, this cluster has neither its runs nor its schedule, so local
// counts would mislead.
func describeSiteJob(ctx context.Context, sched *scheduler.Scheduler, s Subject) (text string, siteOnly bool, _ error) {
	name := cmp.Or(s.Schedule, s.Task)
	if name == "" {
		return "", false, nil
	}
	workers, err := sched.Workers(ctx)
	reports := siteReports(workers, name)
	if len(reports) == 0 {
		return "", false, err
	}

	const limit = 10
	if len(reports) > limit {
		reports = append(reports[:limit], fmt.Sprintf("%d more sites", len(reports)-limit))
	}
	text = fmt.Sprintf("%s is a site's job, and runs that a site starts are stored only there. Sites: %s", name, strings.Join(reports, "; "))

	for _, err := range sched.Schedules(ctx, s.Schedule) {
		return text, false, err
	}
	for _, err := range sched.Runs(ctx, scheduler.RunFilter{Tasks: only(s.Task), Schedule: s.Schedule, Limit: 1}) {
		return text, false, err
	}
	return text, true, nil
}

// siteReports describes each site that has a schedule or task called name, failing ones first.
func siteReports(workers []scheduler.Worker, name string) []string {
	var failing, others []string
	for _, w := range workers {
		if w.Site == nil {
			continue
		}
		site := w.Node
		if !w.Connected {
			site += " (offline)"
		}
		i := slices.IndexFunc(w.Site.Schedules, func(sc scheduler.SiteSchedule) bool { return sc.ID == name })
		if i < 0 {
			if slices.Contains(w.Tasks, name) {
				others = append(others, site+" has the task")
			}
			continue
		}

		sc := w.Site.Schedules[i]
		report := fmt.Sprintf("%s has the schedule (ticks run: %d, failures: %d, retrying: %t, paused: %t)", site, sc.Runs, sc.Failed, sc.Retrying, sc.Paused)
		if sc.LastOutcome == "failed" {
			failing = append(failing, report+", whose last run failed: "+sc.LastError)
		} else {
			others = append(others, report)
		}
	}
	return append(failing, others...)
}

// aboutJob marks t as taking a task or schedule, so that its answers mention sites' jobs.
func aboutJob(t Tool) Tool {
	t.aboutJob = true
	return t
}

// jobOf returns the task or schedule that the input of t names, if t is marked by [aboutJob].
func jobOf(t Tool, input json.RawMessage) Subject {
	var in struct{ Task, Schedule, ID string }
	if t.aboutJob {
		_ = json.Unmarshal(input, &in) // the tool has validated it
	}
	return Subject{Task: in.Task, Schedule: cmp.Or(in.Schedule, in.ID)}
}

// siteNote is [describeSiteJob] for a tool's result. Tenants cannot see sites.
func (ts *toolset) siteNote(ctx context.Context, c Caller, job Subject) (text string, siteOnly bool, err error) {
	if c.Tenant != "" {
		return "", false, nil
	}
	text, siteOnly, err = describeSiteJob(ctx, ts.sched, job)
	if text != "" {
		text += ". For a site's runs and schedules, call read_api with site."
	}
	return text, siteOnly, err
}

// addSiteReasons explains the listed runs that a site holds. They are running as far as the
// hub is concerned, but may be waiting there. running maps the running runs to their workers.
func (ts *toolset) addSiteReasons(ctx context.Context, c Caller, list []runSummary, running map[scheduler.RunID]string) error {
	const limit, timeout = 5, 5 * time.Second
	if len(running) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout) // the leader may be down
	defer cancel()
	workers, err := ts.sched.Workers(ctx)
	if err != nil {
		return err
	}
	sites := make(map[string]bool)
	for _, w := range workers {
		if w.Site != nil {
			sites[w.Node] = true
		}
	}

	explained := 0
	for i := range list {
		site, ok := running[list[i].ID]
		if !ok || !sites[site] {
			continue
		}
		list[i].Reason = fmt.Sprintf("site %q holds it; get_run tells whether it is waiting there", site)
		if explained == limit {
			continue
		}
		explained++

		var e console.Explanation
		if err := ts.console.get(ctx, consoleAccess{Caller: c}, "runs/"+list[i].ID.String()+"/explain", &e); err == nil {
			list[i].Reason = e.Reason
		}
	}
	return nil
}

// suggestSites extends the error for an unknown run, whose ID may come from a site's alert.
func (ts *toolset) suggestSites(ctx context.Context, c Caller, err error) error {
	if c.Tenant != "" || !errors.Is(err, scheduler.ErrNotFound) {
		return err
	}
	workers, _ := ts.sched.Workers(ctx) // the suggestion is optional
	if !slices.ContainsFunc(workers, func(w scheduler.Worker) bool { return w.Site != nil }) {
		return err
	}
	return fmt.Errorf("%w; if a site started the run, call read_api with site and the path runs/{id}", err)
}

// addSiteNote adds note to a decoded result or, to keep the shape of a list, to its first row.
func addSiteNote(result any, note string) any {
	switch v := result.(type) {
	case map[string]any:
		v["sites"] = note
		return v
	case []any:
		if len(v) > 0 {
			v[0] = addSiteNote(v[0], note)
			return v
		}
		return []any{addSiteNote(nil, note)}
	}
	return map[string]any{"sites": note}
}

// withoutCounts returns an empty result of the same JSON kind as result.
func withoutCounts(result any) any {
	if reflect.ValueOf(result).Kind() == reflect.Slice {
		return []any{}
	}
	return nil
}
