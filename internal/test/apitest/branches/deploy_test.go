package branches_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func (f *fixture) deploy() {
	f.deployed.Store(true)
	f.Outage(time.Second)
	f.Advance(time.Hour)
}

func TestLongDeploy_FromGoroutinesToBranches(t *testing.T) {
	for _, at := range []time.Duration{time.Minute, 4 * time.Minute, 6 * time.Minute} {
		run(t, func(ctx context.Context, f *fixture) (seen string, err error) {
			var mu sync.Mutex
			work := func(ctx context.Context, name string) error {
				if _, err := scheduler.WaitAny(ctx, "race "+name, message.Receive(ctx, "skip "+name), scheduler.Timer(ctx, "wait "+name, minutes(name))); err != nil {
					return err
				}
				mu.Lock()
				seen += name
				prefix := seen
				mu.Unlock()
				return errors.Join(perform(ctx, prefix), f.inline(ctx, "i"+prefix, 0))
			}

			names := []string{"7", "3", "5"}
			if f.deployed.Load() {
				err = each(ctx, work, names...)
				return seen, err
			}
			var wg sync.WaitGroup
			errs := make([]error, len(names))
			for i, name := range names {
				wg.Go(func() { errs[i] = work(ctx, name) })
			}
			wg.Wait()
			return seen, errors.Join(errs...)
		}, func(f *fixture) {
			f.start(at)
			f.deploy()
			f.wantResult("357")
			f.wantEffects("3", "35", "357", "i3", "i35", "i357")
		}, scheduler.WithDataDir("data"))
	}
}

// audited gains a step with the deploy, behind Version if versioned is true.
func audited(versioned bool) workflow {
	return func(ctx context.Context, f *fixture) (string, error) {
		slow := spawn(ctx, "slow", func(ctx context.Context) error { return f.inline(ctx, "slow", 30*time.Second) })
		return "", join(ctx, slow, spawn(ctx, "billing", func(ctx context.Context) error {
			err, audits := perform(ctx, "reserve"), f.deployed.Load()
			if audits && versioned {
				version, versionErr := scheduler.Version(ctx, "audit", 1)
				err, audits = errors.Join(err, versionErr), version == 1
			}
			if audits {
				err = errors.Join(err, perform(ctx, "audit"))
			}
			return errors.Join(err, perform(ctx, "pay"), scheduler.Sleep(ctx, "settle", 10*time.Minute))
		}))
	}
}

func TestDeploy_VersionKeepsOpenRunOnItsPath(t *testing.T) {
	run(t, audited(true), func(f *fixture) {
		f.start(time.Minute)
		f.deploy()
		f.wantResult("")
		f.wantEffects("pay", "reserve", "slow")
		f.start(time.Hour)
		f.wantEffects("audit", "pay", "reserve", "slow")
	}, scheduler.WithDataDir("data"))
}

func TestDeploy_MissedTurnWaitsForCompatibleCode(t *testing.T) {
	run(t, audited(false), func(f *fixture) {
		f.start(time.Minute, apitest.ExactBackoff(time.Second, 1))
		f.deploy()
		f.wantError(`branch "billing" waits for "audit"`)
		f.deployed.Store(false)
		f.Advance(time.Hour)
		f.wantResult("")
		f.wantEffects("pay", "reserve", "slow")
	}, scheduler.WithDataDir("data"))
}

func TestLongCheck_ReplaysBranches(t *testing.T) {
	dir, f := t.TempDir(), &fixture{t: t}
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, append(f.handlers(audited(false)), scheduler.WithDataDir(dir))...)
		apitest.Enqueue(t, s, subject, 0)
		time.Sleep(time.Minute)
	})
	check := func(versioned bool) string {
		findings, err := scheduler.Check(t.Context(), dir, append(f.handlers(audited(versioned)), silent, scheduler.WithWorkflowCheck())...)
		return fmt.Sprint(findings, err)
	}

	apitest.WantEqual(t, "unchanged code", check(false), "[] <nil>")
	f.deployed.Store(true)
	apitest.WantEqual(t, "versioned change", check(true), "[] <nil>")
	if got := check(false); !strings.Contains(got, `"audit"`) {
		t.Errorf("findings of an unversioned change do not name the step: %s", got)
	}
	f.wantEffects("pay", "reserve", "slow")

	findings, _ := scheduler.Check(t.Context(), dir, append(f.handlers(func(ctx context.Context, _ *fixture) (string, error) {
		return "", join(ctx, spawn(ctx, "billing", func(context.Context) error { panic("broken") }))
	}), silent, scheduler.WithWorkflowCheck())...)
	if got := fmt.Sprint(findings); !strings.Contains(got, "panics when it is replayed") {
		t.Errorf("findings do not have the panic of a branch: %s", got)
	}
}

func TestLongDeploy_BranchesContinueAfterUpgrade(t *testing.T) {
	dir, f := t.TempDir(), &fixture{t: t}
	opts := append(f.handlers(staggered), silent, scheduler.WithDataDir(dir))
	synctest.Test(t, func(t *testing.T) {
		old := apitest.Start(t, append(opts, apitest.WithMaxLevel(8))...)
		id := apitest.Enqueue(t, old, subject, 0, apitest.ExactBackoff(time.Second, 1)).ID()
		time.Sleep(10 * time.Minute)
		apitest.NoError(t, old.Shutdown(t.Context()))
		f.wantEffects()

		s := apitest.Start(t, opts...)
		time.Sleep(time.Hour)
		apitest.WantEqual(t, "state", apitest.Get(t, s, id).State, scheduler.Succeeded)
		f.wantEffects("1", "2", "3")
	})
}

func TestGo_ReplayWithTradedInputsStartsOver(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		payees := []string{"ann", "bob"}
		if f.attempts.Load() == 2 {
			payees = []string{"bob", "ann"}
		}
		report := spawn(ctx, "report", func(ctx context.Context) error {
			return errors.Join(scheduler.Sleep(ctx, "due", 5*time.Minute), f.inline(ctx, "report", 50*time.Second))
		})
		return "", join(ctx, report, spawn(ctx, "payroll", func(ctx context.Context) (err error) {
			for i, payee := range payees {
				_, payErr := effect.Step(ctx, fmt.Sprint("pay ", i), payee).Wait(ctx)
				err = errors.Join(err, payErr, scheduler.Sleep(ctx, fmt.Sprint("pause ", i), 310*time.Second))
			}
			return err
		}))
	}, func(f *fixture) {
		f.start(time.Hour)
		f.wantResult("")
		f.wantEffects("ann", "bob", "report")
	})
}

func TestGo_AbandonedReplayReturnsNoErrorToBranch(t *testing.T) {
	run(t, func(ctx context.Context, f *fixture) (string, error) {
		first, second := "ann", "bob"
		if f.attempts.Load() == 2 {
			first, second = second, first
		}
		report := spawn(ctx, "report", func(ctx context.Context) error {
			err := errors.Join(scheduler.Sleep(ctx, "due", 5*time.Minute), f.inline(ctx, "report", 50*time.Second), perform(ctx, "mail"))
			if err != nil {
				f.t.Errorf("the branch continued with an error: %v", err)
			}
			return err
		})
		effect.Step(ctx, "pay 1", first)
		err := scheduler.Sleep(ctx, "pause", 310*time.Second)
		effect.Step(ctx, "pay 2", second)
		return "", errors.Join(err, join(ctx, report))
	}, func(f *fixture) {
		f.start(time.Hour)
		f.wantResult("")
		f.wantEffects("ann", "bob", "mail", "report")
	})
}
