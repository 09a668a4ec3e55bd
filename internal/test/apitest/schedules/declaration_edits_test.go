package schedules_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

const replacedEdit = "changed declaration replaced"

// wantDefinition checks that the schedule's JSON contains each text.
func (in *installation) wantDefinition(texts ...string) {
	in.t.Helper()
	got := in.schedule().Definition()
	for _, text := range texts {
		if !strings.Contains(string(got), text) {
			in.t.Errorf("got %s, want it to contain %s", got, text)
		}
	}
}

// wantIgnored checks whether both the log and Lint report an ignored change.
func (in *installation) wantIgnored(remedy string, want bool) {
	in.t.Helper()
	time.Sleep(time.Minute)
	in.wantLogged(remedy, want)
	findings, err := in.Lint(in.t.Context())
	apitest.NoError(in.t, err)
	got := slices.ContainsFunc(findings, func(f scheduler.Finding) bool {
		return f.Rule == "ignored" && f.Severity == scheduler.Note && strings.Contains(f.Text, remedy)
	})
	apitest.WantEqual(in.t, "Lint advises "+remedy, got, want)
}

func TestLongDeclaration_TaskOptionsKeepEdits(t *testing.T) {
	for name, file := range map[string]string{
		"code":  "",
		"file":  "task: settlement, input: 1s, cost: 2",
		"steps": "steps: [{name: pay, task: settlement, input: 1s, cost: 2}]",
	} {
		for _, level := range []uint16{store.Level8, store.Level9} {
			install(t, fmt.Sprint(name, " from level ", level), func(t *testing.T, in *installation) {
				release := func(seconds int, level uint16) {
					task := settlementWith(scheduler.Timeout(time.Duration(seconds)*time.Second), scheduler.Meta("build", fmt.Sprint(seconds)))
					declared := scheduler.WithSchedule("settle", tenMinutely, task.With("1s"), scheduler.Cost(2))
					if file != "" {
						declared = settlesFromFile(file)
					}
					in.releaseTask(task, declared, apitest.WithMaxLevel(level))
				}
				release(10, level)
				in.edit(`{"cron": "0 5 * * *", "zone": "Asia/Tokyo", "priority": "high", "meta": {"ticket": "77"}}`)

				for _, seconds := range []int{20, 20, 30} {
					release(seconds, store.Level9)
					in.wantDefinition("0 5 * * *", "Asia/Tokyo", `"high"`, `"ticket":"77"`, fmt.Sprintf(`"timeout":"%ds"`, seconds), fmt.Sprintf(`"build":"%d"`, seconds))
					in.wantLogged(replacedEdit, false)
				}
				apitest.WantEqual(t, "version", in.schedule().Version, 4)
			})
		}
	}
}

func TestLongDeclaration_WorkersTaskOptionsKeepEdits(t *testing.T) {
	install(t, "rolling deploy", func(t *testing.T, in *installation) {
		in.Scheduler = apitest.Start(t)
		release := func(generation uint64, timeout time.Duration, opts ...scheduler.ScheduleOption) {
			task := settlementWith(scheduler.Timeout(timeout))
			remotetest.StartWorker(t, in.Scheduler, scheduler.WithApp("bank", generation), scheduler.WithFunc(task, in.settle),
				scheduler.WithSchedule("settle", tenMinutely, task.With("1s"), opts...))
		}
		release(1, 10*time.Second)
		in.edit(`{"cron": "0 5 * * *"}`)
		release(2, 20*time.Second)
		in.wantDefinition("0 5 * * *", `"timeout":"20s"`)
		release(3, 20*time.Second, scheduler.Timeout(30*time.Second))
		in.wantDefinition("*/10", `"timeout":"30s"`)
		in.Scheduler = nil // the workers stop first
	})
}

func TestLongDeclaration_ReportsReplacedEdit(t *testing.T) {
	const moved = `{"cron": "0 5 * * *"}`
	declare := func(input string, ofTask scheduler.RunOption, opts ...scheduler.ScheduleOption) scheduler.Option {
		return scheduler.WithSchedule("settle", tenMinutely, scheduler.NewJob[string]("settlement", ofTask).With(input), opts...)
	}
	timeout, cost := scheduler.Timeout(time.Minute), scheduler.Cost(2)
	for name, c := range map[string]struct {
		edit           string
		next           scheduler.Option
		want, replaced string
	}{
		"input":                   {moved, declare("2s", timeout, cost), "*/10", "trigger"},
		"own option changed":      {moved, declare("1s", timeout, scheduler.Cost(3)), "*/10", "trigger"},
		"own option removed":      {moved, declare("1s", timeout), "*/10", "trigger"},
		"conflict":                {`{"attempts": 3}`, declare("1s", scheduler.AtMostOnce(), cost), `"at_most_once":true`, "attempts"},
		"same option of the task": {`{"timeout": "5s"}`, declare("1s", scheduler.Timeout(time.Hour), cost), `"timeout":"5s"`, ""},
		"edit copied":             {`{"input": "2s"}`, declare("2s", timeout), `"2s"`, ""},
		"no edit":                 {`{}`, declare("2s", timeout), `"2s"`, ""},
	} {
		install(t, name, func(_ *testing.T, in *installation) {
			in.release(declare("1s", timeout, cost))
			in.edit(c.edit)
			in.release(c.next)
			in.wantDefinition(c.want)
			in.wantLogged("fields="+c.replaced, c.replaced != "")
		})
	}

	install(t, "queue and tenant", func(t *testing.T, in *installation) {
		release := func(limit int) {
			in.release(scheduler.WithQueue("wires", scheduler.Queue{Limit: limit}), scheduler.WithTenant("acme", scheduler.Tenant{Limit: limit}))
		}
		for limit := 1; limit <= 2; limit++ {
			release(limit)
			in.wantLogged(replacedEdit, false)
		}
		apitest.NoError(t, in.SetQueue(t.Context(), "wires", scheduler.Queue{Limit: 9}))
		apitest.NoError(t, in.SetTenant(t.Context(), "acme", scheduler.Tenant{Limit: 9}))
		release(2)
		in.wantLogged(replacedEdit, false)
		release(3)
		in.wantLogged("kind=queue name=wires", true)
		in.wantLogged("kind=tenant name=acme", true)
	})
}

func TestLongDeclaration_ReportsIgnoredPause(t *testing.T) {
	const pause, resume = "schedules pause", "schedules resume"
	active, paused := settles("0s"), settles("0s", scheduler.Paused())
	for _, level := range []uint16{store.Level8, store.Level9} {
		install(t, fmt.Sprint("added after level ", level), func(t *testing.T, in *installation) {
			in.release(active, apitest.WithMaxLevel(level))
			for range 2 {
				in.release(paused)
				in.wantIgnored(pause, true)
			}
			apitest.NoError(t, in.PauseSchedule(t.Context(), "settle"))
			apitest.NoError(t, in.ResumeSchedule(t.Context(), "settle"))
			in.release(paused)
			in.wantIgnored(pause, false)

			in.release(active)
			in.release(paused)
			in.wantIgnored(pause, true)
		})
		install(t, fmt.Sprint("removed after level ", level), func(t *testing.T, in *installation) {
			in.release(paused, apitest.WithMaxLevel(level))
			in.release(active)
			in.wantIgnored(resume, true)
			apitest.NoError(t, in.PauseSchedule(t.Context(), "settle"))
			in.release(active)
			in.wantIgnored(resume, false)
		})
		install(t, fmt.Sprint("on purpose at level ", level), func(t *testing.T, in *installation) {
			in.release(paused, apitest.WithMaxLevel(level))
			apitest.NoError(t, in.ResumeSchedule(t.Context(), "settle"))
			in.release(paused)
			in.wantIgnored(pause, false)
			apitest.NoError(t, in.PauseSchedule(t.Context(), "settle"))
			in.release(active)
			in.wantIgnored(resume, false)
		})
	}
}

func TestLongDeclaration_ReportsIgnoredCalendar(t *testing.T) {
	const remedy = "SetCalendar"
	one, two := scheduler.Days("2000-05-01"), scheduler.Days("2000-05-01", "2000-10-03")
	install(t, "holiday added", func(t *testing.T, in *installation) {
		in.release(scheduler.WithCalendar("closed", one))
		in.wantIgnored(remedy, false)
		for range 2 {
			in.release(scheduler.WithCalendar("closed", two))
			in.wantIgnored(remedy, true)
		}
		in.release(scheduler.WithCalendar("closed", two))
		apitest.NoError(t, in.SetCalendar(t.Context(), "closed", two))
		in.wantIgnored(remedy, false)
	})
	install(t, "set at run time", func(t *testing.T, in *installation) {
		in.release(scheduler.WithCalendar("closed", one))
		apitest.NoError(t, in.SetCalendar(t.Context(), "closed", scheduler.Days("2000-12-24")))
		in.release(scheduler.WithCalendar("closed", one))
		in.wantIgnored(remedy, false)
		in.release(scheduler.WithCalendar("closed", two))
		in.stop()
		in.wantLogged(remedy, true)
	})
	install(t, "feed", func(_ *testing.T, in *installation) {
		feed := func(title, day string) scheduler.Option {
			text := "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:" + title + "\nDTSTART;VALUE=DATE:" + day + "\nEND:VEVENT\nEND:VCALENDAR"
			return scheduler.WithCalendar("closed", scheduler.ICS([]byte(text)))
		}
		in.release(feed("May Day", "20000501"))
		in.release(feed("Labor Day", "20000501"))
		in.wantIgnored(remedy, false)
		in.release(feed("Labor Day", "20000904"))
		in.wantIgnored(remedy, true)
	})
}
