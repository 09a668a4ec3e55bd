package runs_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// branch echoes its input, or fails if the input contains "fails".
var branch = scheduler.NewTask[string, string]("branch", apitest.ExactBackoff(time.Second, 3))

// branches declares the graph A → B → D → E and A → C.
func branches(ctx context.Context, fails string) []scheduler.Future[string] {
	declare := func(name string, opts ...scheduler.StepOption) scheduler.Future[string] {
		if strings.Contains(fails, name) {
			name += " fails"
		}
		return branch.Step(ctx, name[:1], name, opts...)
	}
	a := declare("A")
	b := branch.From(ctx, "B", a, scheduler.InQueue("of B"))
	c := declare("C", scheduler.Needs(a))
	d := declare("D", scheduler.Needs(b), scheduler.In(3*time.Hour))
	return []scheduler.Future[string]{a, b, c, d, branch.From(ctx, "E", d)}
}

// A workflow finishes once no step can run, and leaves none pending.
func TestFieldBug25_StepsBehindAFailure(t *testing.T) {
	waiting, declarative := scheduler.NewTask[string, string]("waits"), scheduler.NewTask[string, string]("hands over")
	for _, tt := range []struct {
		name, fails string
		cancelB     bool
		want        string // the states of A to E
	}{
		{"C and D fail", "CD", false, "succeeded succeeded failed failed skipped"},
		{"C fails", "C", false, "succeeded succeeded failed succeeded succeeded"},
		{"B is canceled in its queue", "", true, "succeeded canceled succeeded skipped skipped"},
		{"all succeed while history is pruned", "", false, "succeeded succeeded succeeded succeeded succeeded"},
	} {
		for _, form := range []scheduler.Task[string, string]{waiting, declarative} {
			t.Run(tt.name+", "+form.Name(), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := apitest.Start(t, apitest.Quiet, scheduler.WithRetention(scheduler.Retention{MaxAge: time.Minute}), scheduler.WithQueue("of B", scheduler.Queue{}),
						scheduler.WithHandler(branch, func(_ context.Context, in string) (string, error) {
							if strings.Contains(in, "fails") {
								return "", errors.New(in)
							}
							return in, nil
						}),
						scheduler.WithWorkflow(declarative, func(ctx context.Context, fails string) (scheduler.Future[string], error) {
							return branches(ctx, fails)[4], nil
						}),
						scheduler.WithHandler(waiting, func(ctx context.Context, fails string) (last string, err error) {
							for _, step := range branches(ctx, fails) {
								var wrong error
								if last, wrong = step.Wait(ctx); wrong != nil {
									err = wrong
								}
							}
							return last, err
						}))
					if tt.cancelB {
						if err := s.PauseQueue(t.Context(), "of B"); err != nil {
							t.Fatal(err)
						}
					}
					run := apitest.Enqueue(t, s, form, tt.fails)
					time.Sleep(time.Minute)
					if tt.cancelB {
						steps := apitest.Steps(t, s, run.ID())
						apitest.Get(t, s, run.ID()) // the workflow must still be readable
						if err := s.Cancel(t.Context(), steps["B"].ID); err != nil {
							t.Fatal(err)
						}
					}

					_, err := run.Wait(t.Context())
					r, steps := apitest.Get(t, s, run.ID()), apitest.Steps(t, s, run.ID())
					var states []string
					for _, name := range []string{"A", "B", "C", "D", "E"} {
						states = append(states, steps[name].State.String())
					}
					if got := strings.Join(states, " "); got != tt.want {
						t.Errorf("got %s\nwant %s", got, tt.want)
					}
					if ok := !strings.Contains(tt.want, "failed") && !tt.cancelB; ok != (err == nil) || ok != (r.State == scheduler.Succeeded) {
						t.Errorf("workflow state = %v, %v; want success = %v", r.State, err, ok)
					}
					if e := steps["E"]; e.State == scheduler.Skipped && !strings.Contains(e.Error, `step "D"`) {
						t.Errorf("step E error = %q, want it to name step D", e.Error)
					}
				})
			})
		}
	}
}
