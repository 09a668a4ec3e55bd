package cli_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// goForms holds the Go option that equals the example of each row of [runspec.AllFields].
var goForms = map[string]scheduler.RunOption{
	"queue":              scheduler.InQueue("reports"),
	"tenant":             scheduler.ForTenant("acme"),
	"key":                scheduler.Key("customer-42"),
	"priority":           scheduler.Priority(scheduler.High),
	"timeout":            scheduler.Timeout(90 * time.Second),
	"total_timeout":      scheduler.TotalTimeout(6 * time.Hour),
	"expire_after":       scheduler.ExpireAfter(90 * time.Second),
	"exclusive":          scheduler.Exclusive(),
	"at_most_once":       scheduler.AtMostOnce(),
	"attempts":           retryWith(func(b *scheduler.Backoff) { b.Attempts = 3 }),
	"backoff":            retryWith(func(b *scheduler.Backoff) { b.Initial = 90 * time.Second }),
	"max_backoff":        retryWith(func(b *scheduler.Backoff) { b.Max = 10 * time.Minute }),
	"backoff_factor":     retryWith(func(b *scheduler.Backoff) { b.Factor = 1.5 }),
	"backoff_jitter":     retryWith(func(b *scheduler.Backoff) { b.Jitter = 0.5 }),
	"meta":               scheduler.Meta("team", "mail"),
	"cost":               scheduler.Cost(500),
	"broadcast":          nil, // it wraps the task
	"pause_on_failure":   scheduler.PauseOnFailure(6 * time.Hour),
	"retain":             scheduler.Retain(2160 * time.Hour),
	"retain_failed":      scheduler.RetainFailed(2160 * time.Hour),
	"strict_retry":       scheduler.StrictRetry(),
	"shared_trace":       scheduler.SharedTrace(),
	"heartbeat_timeout":  scheduler.HeartbeatTimeout(2 * time.Minute),
	"requires":           scheduler.Requires("zone", "eu", "us"),
	"uses":               scheduler.Uses("gpu", 2),
	"preemptible":        scheduler.Preemptible(),
	"start_within":       scheduler.StartWithin(20 * time.Second),
	"unique":             scheduler.Unique("invoice-7"),
	"unique_for":         scheduler.UniqueFor(6 * time.Hour),
	"unique_per_tenant":  scheduler.UniquePerTenant(),
	"debounce":           scheduler.Debounce("document-7", 0),
	"debounce_delay":     scheduler.Debounce("document-7", 30*time.Second),
	"debounce_max_delay": scheduler.DebounceMaxDelay(5 * time.Minute),
}

// taskDefaults are what every option is merged with. No worker has the label, so the runs
// stay pending.
var taskDefaults = object{
	"attempts": 1, "backoff": "7s", "max_backoff": "7h", "backoff_factor": 7, "backoff_jitter": 0.7,
	"requires": object{"role": "absent"}, "uses": object{"disk": 1}, "meta": object{"owner": "ops"},
}

// retryWith returns the retry policy of taskDefaults with one change.
func retryWith(change func(*scheduler.Backoff)) scheduler.RunOption {
	b := scheduler.Backoff{Attempts: 1, Initial: 7 * time.Second, Max: 7 * time.Hour, Factor: 7, Jitter: 0.7}
	change(&b)
	return scheduler.Retry(b)
}

// Every row of the table must give a run the same options through every interface as its
// Go function does, or be refused by name. Python's tests cover the worker protocol.
func TestLongRoundTrip_RunOptions(t *testing.T) {
	for _, f := range runspec.FieldsFor(runspec.OnRun) {
		t.Run(f.Name, func(t *testing.T) {
			set, inGo := exampleOf(t, f)
			opts := declareCommands(t, taskDefaults, "job", "other", "by-cli", "by-http")
			if err := f.Check(runspec.OnTask); err != nil {
				_, got := commandfile.Parse(commandsFile(set, "preset"))
				wantRefusal(t, got, err)
			} else {
				opts = append(opts, declareCommands(t, merged(taskDefaults, set), "preset")...)
			}
			refusal := f.Check(runspec.OnSchedule)
			if refusal == nil {
				opts = append(opts, withEntries(t, optionEntries(set)...)...)
			}

			withServer(t, func(sh *shell) {
				want := sh.optionsOfCall(func() string {
					id, err := sh.sched.Enqueue(sh.ctx, inGo)
					apitest.NoError(sh.T, err)
					return id.String()
				})
				check := func(what string, enqueue func() string) {
					apitest.WantEqual(sh.T, what, sh.optionsOfCall(enqueue), want)
				}
				if encode(sh.optionsOf(sh.run("runs enqueue other", 0))) == encode(want) {
					sh.Errorf("a run does not show the option: %+v", want)
				}

				check("flags", func() string { return sh.run("runs enqueue by-cli"+flagsOf(set), 0) })
				check("HTTP", func() string {
					return sh.request("POST", "runs", merged(set, object{"task": "by-http"}))["id"].(string)
				})
				if f.Check(runspec.OnTask) == nil {
					check("commands file", func() string { return sh.run("runs enqueue preset", 0) })
				}
				if refusal != nil {
					for _, entry := range optionEntries(set) {
						wantRefusal(sh.T, sh.sched.DefineSchedule(sh.ctx, entry["id"].(string), 0, json.RawMessage(encode(entry))), refusal)
					}
					return
				}

				apitest.NoError(sh.T, sh.sched.Schedule(sh.ctx, "go", scheduler.Cron("@yearly"), inGo))
				sh.run("schedules set flags --task job --cron @yearly"+flagsOf(set), 0)
				sh.run("schedules set moved --task other --cron @yearly"+flagsOf(set), 0)
				sh.run("schedules set moved --task job", 0)
				sh.roundTrip([]string{"file", "step", "go", "flags", "moved"}, object{"cron": "@monthly"}, func(what, id string) {
					check(what, func() string { return sh.runSchedule(id) })
				})

				first := sh.runSchedule("file")
				sh.optionsOf(first)
				check("run again", func() string { return sh.run("runs again "+first, 0) })
			}, opts...)
		})
	}
}

// Definitions omit these values, unless a copy would then take the task's.
func TestLongRoundTrip_DefaultsThatAreTurnedOff(t *testing.T) {
	unplaced := object{"requires": taskDefaults["requires"]}
	on := object{"backoff_factor": 3, "backoff_jitter": 0, "uses": object{"gpu": 1}}
	off := object{"backoff_factor": 2, "backoff_jitter": 1, "uses": object{"gpu": 0}}
	for _, f := range runspec.Fields {
		switch {
		case f.Name == "at_most_once", f.Name == "timeout": // one cannot be turned off, and the other is always shown
		case f.Kind == runspec.KindBool:
			on[f.Name], off[f.Name] = true, false
		case f.Keyword == "none":
			on[f.Name], off[f.Name] = f.Example, "none"
		}
	}

	opts := slices.Concat(declareCommands(t, merged(unplaced, on), "job"), declareCommands(t, unplaced, "plain"), withEntries(t, optionEntries(off)...))
	withServer(t, func(sh *shell) {
		want := sh.optionsOf(sh.run("runs enqueue plain", 0))
		sh.roundTrip([]string{"file", "step"}, object{"cron": "@monthly"}, func(what, id string) {
			apitest.WantEqual(sh.T, what, sh.optionsOf(sh.runSchedule(id)), want)
		})
	}, opts...)
}

func TestLongRoundTrip_OptionsFollowTheTask(t *testing.T) {
	for _, f := range runspec.Fields {
		if f.Check(runspec.OnTask) != nil {
			continue
		}
		t.Run(f.Name, func(t *testing.T) {
			preset := merged(taskDefaults, object{f.Name: f.Example})
			withServer(t, func(sh *shell) {
				for _, change := range []struct{ task, flags string }{{"job", ""}, {"preset", ""}, {"preset", " --unset " + f.Name}, {"job", ""}} {
					sh.run("schedules set nightly --cron @yearly --task "+change.task+change.flags, 0)
					want := sh.optionsOf(sh.run("runs enqueue "+change.task, 0))
					apitest.WantEqual(sh.T, fmt.Sprint(change), sh.optionsOf(sh.runSchedule("nightly")), want)
				}
			}, slices.Concat(declareCommands(t, taskDefaults, "job"), declareCommands(t, preset, "preset"))...)
		})
	}
}

// exampleOf returns f's example and the options that it needs, as fields and as a call in Go.
func exampleOf(t *testing.T, f runspec.RunOptionField) (object, scheduler.Call) {
	t.Helper()
	option, ok := goForms[f.Name]
	if !ok {
		t.Fatal("add the option's Go function to goForms")
	}

	set, task := object{f.Name: f.Example}, scheduler.NewTask[any, any]("job")
	needed, hasNeed := runspec.Lookup(f.Needs)
	switch {
	case f.Name == "broadcast":
		return set, scheduler.Broadcast(task, scheduler.SkipIfLost).With(nil)
	case f.Name == "debounce_max_delay": // it shows only if it cuts the delay short
		return merged(set, object{"debounce": "a", "debounce_delay": "5m"}), task.With(nil, scheduler.Debounce("a", 5*time.Minute), option)
	case f.Name == "at_most_once": // in Go it replaces the retry policy, whose delays then have no effect
		return set, task.With(nil, option, retryWith(func(*scheduler.Backoff) {}))
	case hasNeed:
		return merged(set, object{f.Needs: needed.Example}), task.With(nil, goForms[f.Needs], option)
	}
	return set, task.With(nil, option)
}

func optionEntries(set object) []object {
	return []object{
		merged(set, object{"id": "file", "cron": "@yearly", "task": "job"}),
		{"id": "step", "cron": "@yearly", "steps": []object{merged(set, object{"name": "only", "task": "job"})}},
	}
}

func commandsFile(defaults object, tasks ...string) []byte {
	var commands []object
	for _, task := range tasks {
		commands = append(commands, merged(defaults, object{"task": task, "http": object{"url": "http://localhost/never-sent"}}))
	}
	return []byte(encode(object{"commands": commands}))
}

func declareCommands(t *testing.T, defaults object, tasks ...string) []scheduler.Option {
	t.Helper()
	f, err := commandfile.Parse(commandsFile(defaults, tasks...))
	apitest.NoError(t, err)
	opts, err := f.Options(func(string) string { return "" })
	apitest.NoError(t, err)
	return opts
}

func (sh *shell) getRun(id string) scheduler.Run {
	sh.Helper()
	parsed, err := scheduler.ParseRunID(strings.TrimSpace(id))
	apitest.NoError(sh.T, err)
	return apitest.Get(sh.T, sh.sched, parsed)
}

// runSchedule starts a schedule, and returns the ID of its run or of that run's only step.
func (sh *shell) runSchedule(schedule string) string {
	sh.Helper()
	id, err := sh.sched.RunNow(sh.ctx, schedule)
	apitest.NoError(sh.T, err)
	time.Sleep(time.Second)
	if step, ok := apitest.Steps(sh.T, sh.sched, id)["only"]; ok {
		id = step.ID
	}
	return id.String()
}

// optionsOfCall is like optionsOf for a new run. It repeats a debounced call.
func (sh *shell) optionsOfCall(enqueue func() string) object {
	sh.Helper()
	id := enqueue()
	if sh.getRun(id).DebounceKey != "" {
		time.Sleep(10 * time.Second)
		id = enqueue()
	}
	return sh.optionsOf(id)
}

// optionsOf cancels a run, and returns all options that it showed.
func (sh *shell) optionsOf(id string) object {
	sh.Helper()
	r := sh.getRun(id)
	apitest.NoError(sh.T, sh.sched.Cancel(sh.ctx, cmp.Or(r.Parent, r.ID)))
	time.Sleep(time.Second)

	shown := object{
		"queue": r.Queue, "tenant": r.Tenant, "key": r.Key, "priority": r.Priority, "meta": r.Meta, "broadcast": r.Broadcast,
		"unique": r.UniqueKey, "debounce": r.DebounceKey, "delay": r.Due.Sub(r.Created).Round(time.Second),
	}
	maps.Copy(shown, r.Options)
	return shown
}
