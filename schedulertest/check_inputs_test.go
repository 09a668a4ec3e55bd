package schedulertest_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

var (
	payroll  = scheduler.NewJob[int]("payroll")
	transfer = scheduler.NewJob[string]("transfer")
)

func doTransfer(context.Context, string) error { return nil }

func ExampleCheckInputs() {
	t := new(errorRecorder) // the *testing.T of a test
	s, err := scheduler.New(schedulertest.ForceReplay(t), schedulertest.CheckInputs(t),
		scheduler.WithFunc(transfer, doTransfer),
		scheduler.WithFunc(payroll, func(ctx context.Context, _ int) error {
			reference := rand.Text() // bug: this should be a step
			_, err := transfer.Step(ctx, "pay", reference).Wait(ctx)
			return err
		}))
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	run, err := payroll.Enqueue(ctx, s, 0)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := run.Wait(ctx); err != nil {
		log.Fatal(err)
	}
	problem, _, _ := strings.Cut(t.text.String(), ":")
	fmt.Println(problem)
	// Output: task "payroll" is nondeterministic
}

// saltingCodec encodes equal values differently, like encryption does.
type saltingCodec struct{}

func (saltingCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return json.Marshal([]string{rand.Text(), string(plain)})
}

func (saltingCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	var parts [2]string
	err := json.Unmarshal(data, &parts)
	return []byte(parts[1]), err
}

func TestCheckInputs_ReportsChangedInputs(t *testing.T) {
	payees := make(map[string]bool)
	for i := range 20 {
		payees[fmt.Sprint("payee ", i)] = true
	}
	payAll := func(ctx context.Context, inputs ...string) error {
		for i, in := range inputs {
			if _, err := transfer.Step(ctx, fmt.Sprint("pay ", i), in).Wait(ctx); err != nil {
				return err
			}
		}
		return nil
	}

	for name, tc := range map[string]struct {
		body      func(ctx context.Context) error
		wantError string
	}{
		"map order": {func(ctx context.Context) error {
			return payAll(ctx, slices.Collect(maps.Keys(payees))...)
		}, `declared step "pay 0" with input "payee `},
		"sorted map": {func(ctx context.Context) error {
			return payAll(ctx, slices.Sorted(maps.Keys(payees))...)
		}, ""},
		"random ID": {func(ctx context.Context) error {
			id := rand.Text()
			return payAll(ctx, id, id)
		}, `declared step "pay 0" with input`},
		"recorded ID": {func(ctx context.Context) error {
			id, err := scheduler.Step(ctx, "id", func(context.Context) (string, error) { return rand.Text(), nil })
			return errors.Join(err, payAll(ctx, id, id))
		}, ""},
		"duplicate name, never awaited": {func(ctx context.Context) error {
			transfer.Step(ctx, "refund", "ann", scheduler.Undo())
			transfer.Step(ctx, "refund", "bob", scheduler.Undo())
			return nil
		}, `step "refund": name is already in use`},
		"step dropped by a failed attempt": {func(ctx context.Context) error {
			attempt := scheduler.Current(ctx).Attempt()
			if attempt == 1 {
				transfer.Step(ctx, "pay 0", "never stored")
				return errors.New("try again")
			}
			return payAll(ctx, "stored")
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			errs := new(errorRecorder)
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				if _, err := payroll.Enqueue(t.Context(), s, 0); err != nil {
					t.Fatal(err)
				}
				s.Advance(time.Minute)
				if name != "map order" { // that run stops rather than pay an employee twice
					s.WantRuns(t, "payroll", 1)
				}
			}, scheduler.WithFunc(payroll, func(ctx context.Context, _ int) error { return tc.body(ctx) }),
				scheduler.WithFunc(transfer, doTransfer), scheduler.WithCodec(saltingCodec{}),
				schedulertest.ForceReplay(errs), schedulertest.CheckInputs(errs))

			if got := errs.text.String(); (got == "") != (tc.wantError == "") || tc.wantError != "" && strings.Count(got, tc.wantError) != 1 {
				t.Errorf("reported %q, want %q once", got, tc.wantError)
			}
		})
	}
}

func TestCheckInputs_ReportsChangedMessages(t *testing.T) {
	ask, note, lines := scheduler.NewUpdate[int, string]("ask"), scheduler.NewSignal[string]("note"), scheduler.NewStream[string]("lines")
	for want, send := range map[string]func(context.Context, scheduler.Request[int, string], string) error{
		"sent the reply": func(ctx context.Context, req scheduler.Request[int, string], text string) error {
			return req.Reply(ctx, text, nil)
		},
		`sent signal "note"`: func(ctx context.Context, _ scheduler.Request[int, string], text string) error {
			return note.Step(ctx, "tell", scheduler.Current(ctx).ID(), text)
		},
		`to stream "lines"`: func(ctx context.Context, _ scheduler.Request[int, string], text string) error {
			return lines.Append(ctx, text)
		},
	} {
		for changes, text := range map[bool]func() string{true: rand.Text, false: func() string { return "same" }} {
			errs := new(errorRecorder)
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				if _, _, err := ask.CallOrStart(t.Context(), s, payroll.With(0, scheduler.Unique("june")), 0); err != nil && !errors.Is(err, scheduler.ErrRunEnded) {
					t.Fatal(err)
				}
				s.Advance(time.Hour)
			}, scheduler.WithFunc(payroll, func(ctx context.Context, _ int) error {
				req, err := ask.Receive(ctx, "ask").Wait(ctx)
				return errors.Join(err, send(ctx, req, text()), scheduler.Sleep(ctx, "rest", 2*time.Minute))
			}), scheduler.WithCodec(saltingCodec{}), schedulertest.CheckInputs(errs))
			if got := errs.text.String(); changes && !strings.Contains(got, want) || !changes && got != "" {
				t.Errorf("%s, changed = %v: got the report %q", want, changes, got)
			}
		}
	}
}
