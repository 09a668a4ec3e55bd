package runs_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

type (
	feeV1 struct {
		Cents int
		Lines []struct{ SKU string }
	}
	feeRenamed struct {
		Amount int
		Lines  []struct{ SKU string }
	}
	feeTagged struct {
		Amount int `json:"cents"`
		Lines  []struct{ SKU string }
		Added  string
	}
	feeNested struct {
		Cents int
		Lines []struct{ Article string }
	}
	feeRetyped struct{ Cents string }
	feeCustom  struct{ Amount int }
)

func (f *feeCustom) UnmarshalJSON(data []byte) error {
	var old feeV1
	err := json.Unmarshal(data, &old)
	f.Amount = old.Cents
	return err
}

// storedFee has a value that no finding may show, and a field that no release reads.
var storedFee = json.RawMessage(`{"Cents": 98765, "Lines": [{"SKU": "98765"}], "Trace": 1}`)

var rawFee = scheduler.NewJob[json.RawMessage]("fee")

func handles[In any](task string) scheduler.Option {
	return scheduler.WithFunc(scheduler.NewJob[In](task), func(context.Context, In) error { return nil })
}

// deploy runs a release on dir, and stops it after use.
func deploy(t *testing.T, dir string, use func(s *scheduler.Scheduler), opts ...scheduler.Option) {
	t.Helper()
	s := apitest.Start(t, append(opts, scheduler.WithDataDir(dir))...)
	use(s)
	synctest.Wait()
	apitest.Shutdown(t, s)
}

func storeFees(t *testing.T) func(*scheduler.Scheduler) {
	return func(s *scheduler.Scheduler) {
		for range 3 {
			apitest.Enqueue(t, s, rawFee, storedFee, scheduler.In(time.Hour))
		}
		apitest.NoError(t, s.Schedule(t.Context(), "monthly", scheduler.Cron("@monthly"), rawFee.With(storedFee)))
	}
}

// wantCheck checks source. Each wanted line is the start of a finding's summary, and then
// after " ~ " a part of its cause.
func wantCheck(t *testing.T, source string, opts []scheduler.Option, want ...string) {
	t.Helper()
	found, err := scheduler.Check(t.Context(), source, opts...)
	fails := slices.ContainsFunc(want, func(line string) bool { return strings.HasPrefix(line, "fault") })
	if fails != errors.Is(err, scheduler.ErrConflict) || !fails && err != nil || len(found) != len(want) {
		t.Fatalf("got %v and error %v, want %q", found, err, want)
	}
	for i, f := range found {
		summary, cause, _ := strings.Cut(want[i], " ~ ")
		if got := fmt.Sprint(f.Severity, " ", f.Task, " ", f.Count, " ", f.Kind); got != summary || !strings.Contains(f.Cause, cause) {
			t.Errorf("got %s ~ %s, want %s", got, f.Cause, want[i])
		}
		if f.Example == "" || f.Remedy == "" || strings.Contains(f.Cause, "98765") {
			t.Errorf("got %+v, want an example, a remedy and no value", f)
		}
	}
}

func build(opts ...scheduler.Option) []scheduler.Option { return opts }

func TestLongCheck_ComparesInputsWithLastRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		deploy(t, dir, storeFees(t), handles[feeV1]("fee"))
		both := func(cause string) []string {
			return []string{"fault fee 3 run ~ " + cause, "fault fee 1 schedule ~ " + cause}
		}

		wantCheck(t, dir, build(handles[feeV1]("fee")))
		wantCheck(t, dir, build(handles[feeTagged]("fee")), "warning fee 3 run ~ lack: Added", "warning fee 1 schedule ~ lack: Added")
		wantCheck(t, dir, build(handles[*feeCustom]("fee")))
		wantCheck(t, dir, build(handles[struct{ feeV1 }]("fee")))
		wantCheck(t, dir, build(handles[map[string]any]("fee")))
		wantCheck(t, dir, build(scheduler.WithTasks("fee")))
		wantCheck(t, dir, build(handles[feeRenamed]("fee")), both("last release read: Cents")...)
		wantCheck(t, dir, build(handles[feeNested]("fee")), both("last release read: Lines.SKU")...)
		wantCheck(t, dir, build(handles[feeRetyped]("fee")), both("field Cents is a JSON number")...)
		wantCheck(t, dir, build(handles[feeV1]("fee"), scheduler.WithStrictInputs()), both("rejects these input fields: Trace")...)
		wantCheck(t, dir, build(handles[feeV1]("charge")), both("no longer has")...)
		wantCheck(t, dir, build(handles[feeV1]("charge"), scheduler.WithApp("other", 1)),
			"warning fee 3 run ~ may have lost", "warning fee 1 schedule ~ may have lost")
	})
}

func TestLongCheck_OnlyWarnsOfFieldsBelowLevel7(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, app := t.TempDir(), scheduler.WithApp("billing", 1)
		deploy(t, dir, storeFees(t), app, handles[feeV1]("fee"), apitest.WithMaxLevel(store.Level6))
		wantCheck(t, dir, build(app, handles[feeRenamed]("fee")), "warning fee 3 run ~ Cents, Trace", "warning fee 1 schedule ~ Cents, Trace")
		wantCheck(t, dir, build(app, handles[feeV1]("charge")), "fault fee 3 run ~ no longer", "fault fee 1 schedule ~ no longer")
		wantCheck(t, dir, build(handles[feeV1]("charge"), scheduler.WithApp("other", 1)),
			"warning fee 3 run ~ may have lost", "warning fee 1 schedule ~ may have lost")

		deploy(t, dir, func(*scheduler.Scheduler) {}, app, handles[feeV1]("fee"))
		wantCheck(t, dir, build(app, handles[feeRenamed]("fee")), "fault fee 3 run ~ read: Cents", "fault fee 1 schedule ~ read: Cents")
	})
}

func lintLines(t *testing.T, s *scheduler.Scheduler) (lines []string) {
	t.Helper()
	found, err := s.Lint(t.Context())
	apitest.NoError(t, err)
	for _, f := range found {
		_, cause, _ := strings.Cut(f.Text, "task ")
		lines = append(lines, fmt.Sprintf("%v %s %s: %s", f.Severity, f.Rule, f.Schedule, cause))
	}
	return lines
}

func TestLongCheck_RemembersEarlierReleases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		v1 := build(scheduler.WithApp("billing", 1), handles[feeV1]("fee"))
		v2 := build(scheduler.WithApp("billing", 2), handles[feeRenamed]("fee"))
		deploy(t, dir, storeFees(t), v1...)
		for range 2 { // a restart forgets nothing
			deploy(t, dir, func(s *scheduler.Scheduler) {
				const cause = `"fee" ignores input fields that the last release read: Cents`
				apitest.WantLines(t, "Lint", lintLines(t, s), "fault input monthly: "+cause, "fault input : "+cause)
				time.Sleep(5 * time.Minute)
			}, v2...)
		}

		wantCheck(t, dir, v2, "fault fee 3 run ~ Cents", "fault fee 1 schedule ~ Cents")
		v3 := build(scheduler.WithApp("billing", 3), handles[feeRenamed]("fee"))
		wantCheck(t, dir, v3, "warning fee 3 run ~ Cents", "warning fee 1 schedule ~ Cents")

		wantCheck(t, dir, v1)
		deploy(t, dir, func(s *scheduler.Scheduler) {
			apitest.Enqueue(t, s, scheduler.NewJob[feeRenamed]("fee"), feeRenamed{Amount: 1}, scheduler.In(time.Hour))
		}, v2...)
		wantCheck(t, dir, v1, "fault fee 1 run ~ last release read: Amount")
	})
}

func TestLongLint_ReportsLostTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		deploy(t, dir, storeFees(t), handles[feeV1]("fee"))
		deploy(t, dir, func(s *scheduler.Scheduler) {
			apitest.WantLines(t, "Lint", lintLines(t, s), `fault handler monthly: "fee"`, `fault handler : "fee"`)
		}, handles[feeV1]("charge"))
	})
}

func TestLongCheck_AcceptsWorkThatIsOverOrRedeclared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, app := t.TempDir(), scheduler.WithApp("billing", 1)
		paused := scheduler.NewJob[feeV1]("fee", scheduler.InQueue("held"))
		deploy(t, dir, func(s *scheduler.Scheduler) {
			apitest.NoError(t, s.PauseQueue(t.Context(), "held"))
			once := scheduler.NewJob[int]("once")
			apitest.NoError(t, s.Schedule(t.Context(), "reminder", scheduler.Times(time.Now().Add(time.Minute)), once.With(1)))
			time.Sleep(90 * time.Minute)
		}, app, handles[int]("once"), scheduler.WithFunc(paused, func(context.Context, feeV1) error { return nil }),
			scheduler.WithSchedule("hourly", scheduler.Cron("@hourly"), paused.With(feeV1{Cents: 1})),
			scheduler.WithCron("sweep", "@yearly", func(context.Context) error { return nil }))

		redeclared := scheduler.WithSchedule("hourly", scheduler.Cron("@hourly"), scheduler.NewJob[feeRenamed]("fee").With(feeRenamed{Amount: 1}))
		next := build(app, handles[feeRenamed]("fee"))
		wantCheck(t, dir, append(next, redeclared, scheduler.WithPrune()))
		wantCheck(t, dir, append(next, redeclared), "fault sweep 1 schedule ~ no longer has")
		wantCheck(t, dir, append(next, scheduler.WithPrune()), "fault fee 1 run ~ Cents")
	})
}

// reversingCodec makes payloads unreadable without it.
type reversingCodec struct{}

func (reversingCodec) Encode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	data = bytes.Clone(data)
	slices.Reverse(data)
	return data, nil
}

func (c reversingCodec) Decode(ctx context.Context, r scheduler.Run, data []byte) ([]byte, error) {
	return c.Encode(ctx, r, data)
}

func TestLongCheck_ReadsStepsThroughCodec(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, codec := t.TempDir(), scheduler.WithCodec(reversingCodec{})
		quote, fee := scheduler.NewTask[int, feeV1]("quote"), scheduler.NewJob[feeV1]("fee")
		flow := scheduler.NewJob[int]("flow")
		common := build(
			scheduler.WithHandler(quote, func(context.Context, int) (feeV1, error) { return feeV1{Cents: 98765}, nil }),
			scheduler.WithGraph(flow, func(ctx context.Context, _ int) (scheduler.Future[scheduler.None], error) {
				fee.Step(ctx, "direct", feeV1{Cents: 98765}, scheduler.In(time.Hour))
				return fee.From(ctx, "piped", quote.Step(ctx, "quote", 1), scheduler.In(time.Hour)), nil
			}))
		deploy(t, dir, func(s *scheduler.Scheduler) {
			apitest.Enqueue(t, s, flow, 1)
			time.Sleep(time.Minute)
		}, append(common, codec, handles[feeV1]("fee"))...)

		wantCheck(t, dir, append(common, codec, handles[feeV1]("fee")))
		wantCheck(t, dir, append(common, codec, handles[feeRenamed]("fee")), "fault fee 2 step ~ read: Cents")
		wantCheck(t, dir, append(common, handles[feeV1]("fee")), "fault fee 2 step ~ codec", "warning flow 1 workflow ~ codec")
	})
}

func TestLongCheck_ReportsUnusableSource(t *testing.T) {
	dir := t.TempDir()
	junk := filepath.Join(t.TempDir(), "junk")
	apitest.NoError(t, os.WriteFile(junk, []byte("not a backup at all"), 0o600))
	apitest.StartRealTime(t, scheduler.WithDataDir(dir))
	for source, want := range map[string]error{
		dir: scheduler.ErrInUse, junk: scheduler.ErrCorrupt, t.TempDir(): scheduler.ErrNotFound,
		junk + "-missing": scheduler.ErrNotFound, filepath.Join(dir, "state.db"): scheduler.ErrInvalid,
	} {
		apitest.WantErr(t, source, apitest.ErrOf(scheduler.Check(t.Context(), source)), want)
	}
}

func TestLongCheck_ReadsLogOfCrashedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		storeFees(t)(apitest.Start(t, scheduler.WithDataDir(dir), handles[feeV1]("fee")))
		wantCheck(t, apitest.CrashCopy(t, dir), build(handles[feeRenamed]("fee")), "fault fee 3 run", "fault fee 1 schedule")
	})
}

// slowFee takes a second to decode.
type slowFee struct{}

func (*slowFee) UnmarshalJSON([]byte) error {
	time.Sleep(time.Second)
	return nil
}

func TestLongCheck_LogsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		deploy(t, dir, storeFees(t), handles[feeV1]("fee"))
		var log bytes.Buffer
		wantCheck(t, dir, build(handles[slowFee]("fee"), scheduler.WithLogger(slog.New(slog.NewTextHandler(&log, nil)))))
		if !strings.Contains(log.String(), "msg=checking stage=") {
			t.Errorf("got log %q, want progress", &log)
		}
	})
}

// BenchmarkCheck_MillionItems checks a backup of 900,000 pending runs and 100,000 schedules,
// all of which the build would break.
func BenchmarkCheck_MillionItems(b *testing.B) {
	path := filepath.Join(b.TempDir(), "backup")
	writeMillionItems(b, path)
	for b.Loop() {
		found, _ := scheduler.Check(b.Context(), path, handles[feeRenamed]("fee")) // it fails because of the findings
		if len(found) != 2 || found[0].Count+found[1].Count != 1_000_000 {
			b.Fatalf("got %v, want findings for a million items", found)
		}
	}
}

func writeMillionItems(b *testing.B, path string) {
	b.Helper()
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	s, err := scheduler.New(scheduler.WithDataDir(b.TempDir()), handles[feeV1]("fee"), apitest.Quiet)
	must(err)
	must(s.Start(b.Context()))
	defer s.Shutdown(b.Context())

	input := json.RawMessage(`{"Cents": 1, "Lines": [{"SKU": "` + strings.Repeat("x", 150) + `"}]}`)
	calls := slices.Repeat([]scheduler.Call{rawFee.With(input, scheduler.In(24*time.Hour))}, 1000)
	for range 900 {
		must(apitest.ErrOf(s.EnqueueMany(b.Context(), calls)))
	}
	errs := make(chan error)
	for g := range 500 {
		go func() {
			var err error
			for i := 0; i < 200 && err == nil; i++ {
				err = s.Schedule(b.Context(), fmt.Sprint("fee-", g, "-", i), scheduler.Every(24*time.Hour), rawFee.With(input))
			}
			errs <- err
		}()
	}
	for range 500 {
		must(<-errs)
	}

	f, err := os.Create(path)
	must(err)
	must(errors.Join(s.Backup(b.Context(), f), f.Close()))
}
