package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A schedule that is deleted and restored runs and records the same ticks as one that was left alone.
func TestLongUndoSchedules_RestoresOwedTicks(t *testing.T) {
	for name, script := range map[string]string{
		"paused":             "pause wait wait undo wait resume",
		"paused, twice":      "pause wait undo wait undo undo resume",
		"queued":             "wait wait wait undo",
		"queued and paused":  "wait wait pause wait undo resume",
		"catching up":        "pause wait wait wait resume undo",
		"moved, then undone": "wait wait wait move undo",
		"undone, then moved": "pause wait wait undo move resume",
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := startTwins(t)
				for step := range strings.FieldsSeq(script + " recover wait") {
					w.do(step)
					time.Sleep(3 * time.Second)
					apitest.WantEqual(t, "history after "+step, w.history("undone"), w.history("control"))
				}
				bills := w.bills["undone"].Take()
				apitest.WantEqual(t, "bills", bills, w.bills["control"].Take())
				apitest.WantEqual(t, "number of bills", len(bills), strings.Count(script, "wait")+1)
			})
		})
	}
}

// twins are two daily schedules, whose runs are retried until the step "recover".
type twins struct {
	*testing.T
	s         *scheduler.Scheduler
	opts      []scheduler.Option
	bills     map[string]*apitest.LineRecorder
	recovered atomic.Bool
}

func startTwins(t *testing.T) *twins {
	w := &twins{T: t, bills: map[string]*apitest.LineRecorder{"control": {}, "undone": {}}}
	w.opts = []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, id string) (string, error) {
		if !w.recovered.Load() {
			return "", scheduler.RetryAfter(errors.New("unavailable"), 12*time.Hour)
		}
		w.bills[id].Add("%v", scheduler.Current(ctx).ScheduledAt())
		return "", nil
	})}
	w.s = apitest.Start(t, w.opts...)
	w.set("UTC")
	return w
}

func (w *twins) set(zone string) {
	for id := range w.bills {
		apitest.MustSchedule(w.T, w.s, id, scheduler.Cron("0 9 * * *", scheduler.Zone(zone), scheduler.OncePerDay()),
			scheduler.CatchUp{Policy: scheduler.CatchUpAll}, scheduler.Overlap(scheduler.OverlapQueue(12)))
	}
}

func (w *twins) do(step string) {
	ctx := w.Context()
	switch step {
	case "wait":
		time.Sleep(24 * time.Hour)
	case "pause":
		apitest.NoError(w.T, errors.Join(w.s.PauseSchedule(ctx, "control"), w.s.PauseSchedule(ctx, "undone")))
	case "resume":
		apitest.NoError(w.T, errors.Join(w.s.ResumeSchedule(ctx, "control"), w.s.ResumeSchedule(ctx, "undone")))
	case "move":
		w.set("Europe/Berlin")
	case "recover":
		w.recovered.Store(true)
	case "undo":
		operation := scheduler.NewRunID()
		apitest.NoError(w.T, apitest.ErrOf(w.s.DeleteSchedules(scheduler.AsOperation(ctx, operation), scheduler.ScheduleFilter{Prefix: "undone"})))
		apitest.Shutdown(w.T, w.s)
		w.s = apitest.Start(w.T, w.opts...)
		wantUndo(w.T, w.s, operation, scheduler.ScheduleCounts{Changed: 1})
	}
}

func (w *twins) history(id string) (lines []string) {
	for _, tick := range apitest.Collect(w.T, w.s.Ticks(w.Context(), id, time.Time{}, time.Time{})) {
		lines = append(lines, fmt.Sprint(tick.Nominal, tick.Outcome, tick.Reason))
	}
	return lines
}

func TestUndoSchedules_KeepsDeletionsByID(t *testing.T) {
	for level, want := range map[uint16][]string{store.Level7: {"client", "node", "remote", "stayed"}, store.Level8: {"stayed"}} {
		synctest.Test(t, func(t *testing.T) {
			s, ctx := apitest.Start(t, handlesEcho, apitest.WithMaxLevel(level)), t.Context()
			client, _ := remotetest.NewClient(t, s, remote.AllowSchedules())
			scheduleFor(t, s, "ash", "client", "node", "remote", "stayed")
			id := inBulk(t, s.DeleteSchedules)
			inBulk(t, s.DeleteSchedules) // repeating the mistake does not make it final

			apitest.WantErr(t, "node", s.DeleteSchedule(ctx, "node"), scheduler.ErrNotFound)
			apitest.WantErr(t, "client", scheduler.SchedulesOf(s).Delete(ctx, "client"), scheduler.ErrNotFound)
			apitest.WantErr(t, "remote", scheduler.SchedulesOf(client).Delete(ctx, "remote"), scheduler.ErrNotFound)
			wantUndo(t, s, id, scheduler.ScheduleCounts{Changed: len(want)})
			apitest.WantLines(t, "restored", foundIDs(t, s, scheduler.ScheduleFilter{}), want...)
		})
	}
}

func TestUndoSchedules_KeepsLaterDeletionsByFilter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := scheduler.WithDataDir(t.TempDir())
		s, ctx := apitest.Start(t, handlesEcho, dir), t.Context()
		remove := func(f scheduler.ScheduleFilter, want int) scheduler.RunID {
			id := scheduler.NewRunID()
			counts, err := s.DeleteSchedules(scheduler.AsOperation(ctx, id), f)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "deleted", counts.Changed, want)
			apitest.Shutdown(t, s)
			s = apitest.Start(t, handlesEcho, dir)
			return id
		}
		for _, tenant := range []string{"ash", "elm", "fir", "oak", "yew"} {
			scheduleFor(t, s, tenant, "bill-"+tenant)
		}
		scheduleFor(t, s, "yew", "digest-yew")

		remove(scheduler.ScheduleFilter{Tenants: []string{"yew"}}, 2)
		mistake := remove(scheduler.ScheduleFilter{Prefix: "bill-"}, 4)
		departure := remove(scheduler.ScheduleFilter{Tenants: []string{"ash"}}, 0)
		remove(scheduler.ScheduleFilter{Prefix: "bill-elm"}, 0)
		remove(scheduler.ScheduleFilter{Prefix: "bill-"}, 0) // a repetition
		apitest.NoError(t, apitest.ErrOf(s.EraseTenant(ctx, "fir")))
		wantUndo(t, s, mistake, scheduler.ScheduleCounts{Changed: 1})
		apitest.WantLines(t, "restored", foundIDs(t, s, scheduler.ScheduleFilter{}), "bill-oak")

		wantUndo(t, s, departure, scheduler.ScheduleCounts{})
		wantUndo(t, s, mistake, scheduler.ScheduleCounts{Changed: 1})
		apitest.WantLines(t, "both undone", foundIDs(t, s, scheduler.ScheduleFilter{}), "bill-ash", "bill-oak")
	})
}
