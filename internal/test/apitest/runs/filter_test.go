package runs_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// inputs returns the inputs of the runs that match, as JSON.
func inputs(t *testing.T, s *scheduler.Scheduler, f scheduler.RunFilter) (lines []string) {
	t.Helper()
	for _, r := range apitest.Collect(t, s.Runs(t.Context(), f)) {
		lines = append(lines, string(r.Input))
	}
	return lines
}

func TestRunFilter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := func(_ context.Context, in string) (string, error) {
			if in == "c" {
				return "", scheduler.Permanent(errors.New("card declined"))
			}
			return in + "!", nil
		}
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, handler))
		var ids []scheduler.RunID
		for _, r := range []struct {
			in   string
			opts []scheduler.RunOption
		}{
			{"a", []scheduler.RunOption{scheduler.ForTenant("x"), scheduler.Meta("k", "1"), scheduler.Meta("l", "2")}},
			{`b "<ü>"`, []scheduler.RunOption{scheduler.ForTenant("y"), scheduler.Meta("k", "1")}},
			{"c", []scheduler.RunOption{scheduler.Key("shop"), scheduler.Unique("invoice")}},
			{"later", []scheduler.RunOption{scheduler.In(time.Hour), scheduler.Key("shop")}},
		} {
			ids = append(ids, apitest.Enqueue(t, s, apitest.Echo, r.in, r.opts...).ID())
			time.Sleep(time.Second)
		}
		const a, b, c, later = `"a"`, `"b \"\u003cü\u003e\""`, `"c"`, `"later"`
		for what, tt := range map[string]struct {
			f    scheduler.RunFilter
			want []string
		}{
			"tenants":             {scheduler.RunFilter{Tenants: []string{"x", "y"}}, []string{b, a}},
			"meta":                {scheduler.RunFilter{Meta: map[string]string{"k": "1"}}, []string{b, a}},
			"multiple meta keys":  {scheduler.RunFilter{Meta: map[string]string{"k": "1", "l": "2"}}, []string{a}},
			"meta value mismatch": {scheduler.RunFilter{Meta: map[string]string{"k": "2"}}, nil},
			"key":                 {scheduler.RunFilter{Key: "shop"}, []string{later, c}},
			"unique key":          {scheduler.RunFilter{UniqueKey: "invoice"}, []string{c}},
			"part of a key":       {scheduler.RunFilter{Key: "sho"}, nil},
			"key as a unique key": {scheduler.RunFilter{UniqueKey: "shop"}, nil},
			"finished since":      {scheduler.RunFilter{FinishedSince: apitest.Epoch.Add(time.Second)}, []string{c, b}},
			"text of an input":    {scheduler.RunFilter{Text: "late"}, []string{later}},
			"unescaped text":      {scheduler.RunFilter{Text: `"<ü`}, []string{b}},
			"text of a result":    {scheduler.RunFilter{Text: "a!"}, []string{a}},
			"text of an error":    {scheduler.RunFilter{Text: "declined"}, []string{c}},
			"limit":               {scheduler.RunFilter{Limit: 1}, []string{later}},
			"before a run":        {scheduler.RunFilter{Before: ids[2]}, []string{b, a}},
			"page":                {scheduler.RunFilter{Before: ids[3], Limit: 2}, []string{c, b}},
			"filtered page":       {scheduler.RunFilter{Before: ids[3], Limit: 1, Tenants: []string{"x"}}, []string{a}},
		} {
			apitest.WantLines(t, what, inputs(t, s, tt.f), tt.want...)
		}
		for _, err := range s.Runs(t.Context(), scheduler.RunFilter{Limit: -1}) {
			apitest.WantErr(t, "negative limit", err, scheduler.ErrInvalid)
		}
	})
}

// Paging returns each run exactly once across memory and history.
func TestRunFilter_Pagination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		for i := range 30 {
			apitest.Enqueue(t, s, apitest.Echo, string(rune('a'+i)))
			if i == 15 {
				time.Sleep(time.Hour) // these are in the history now
			}
		}
		all := inputs(t, s, scheduler.RunFilter{})
		var paged []string
		f := scheduler.RunFilter{Limit: 7}
		for {
			page := apitest.Collect(t, s.Runs(t.Context(), f))
			if len(page) == 0 {
				break
			}
			for _, r := range page {
				paged = append(paged, string(r.Input))
			}
			f.Before = page[len(page)-1].ID
		}
		if len(all) != 30 || !slices.Equal(all, paged) {
			t.Errorf("got pages of %q, want %q", paged, all)
		}
	})
}

func TestRetryMany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fixed := false
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
			if !fixed && in != "good" {
				return "", scheduler.Permanent(errors.New("down"))
			}
			return in, nil
		}))
		for _, in := range []string{"a", "b", "good", "c"} {
			apitest.Enqueue(t, s, apitest.Echo, in)
		}
		synctest.Wait()
		for what, f := range map[string]scheduler.RunFilter{"no field": {}, "a limit alone": {Limit: 2}, "empty lists": {Tasks: []string{}}} {
			n, err := s.RetryMany(t.Context(), f)
			if apitest.WantErr(t, what, err, scheduler.ErrInvalid); n != 0 {
				t.Errorf("%s: retried %d runs, want 0", what, n)
			}
		}

		fixed = true
		retry := func(what string, f scheduler.RunFilter, want int) {
			t.Helper()
			if n, err := s.RetryMany(t.Context(), f); n != want || err != nil {
				t.Errorf("%s: got %d, %v; want %d", what, n, err, want)
			}
			synctest.Wait()
		}
		failed := scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}, Text: "down", Limit: 1}
		retry("newest run", failed, 1)
		retry("by task, skipping succeeded runs", scheduler.RunFilter{Tasks: []string{"echo"}}, 2)
		retry("no matching runs", failed, 0)
		apitest.WantLines(t, "succeeded", inputs(t, s, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}}), `"c"`, `"good"`, `"b"`, `"a"`)
	})
}

func TestRetryMany_CanceledContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(time.Hour))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if n, err := s.RetryMany(ctx, scheduler.RunFilter{Tasks: []string{"echo"}}); n != 0 || !errors.Is(err, context.Canceled) {
			t.Errorf("got %d, %v; want 0, context.Canceled", n, err)
		}
	})
}

func TestCancelMany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		ended := apitest.Enqueue(t, s, apitest.Echo, "ended")
		apitest.Wait(t, ended)
		calls := make([]string, 600) // more than one batch
		if _, err := apitest.Echo.EnqueueMany(t.Context(), s, calls, scheduler.In(time.Hour), scheduler.ForTenant("acme")); err != nil {
			t.Fatal(err)
		}
		other := apitest.Enqueue(t, s, apitest.Echo, "other", scheduler.In(time.Hour))

		for _, want := range []int{600, 0} {
			if n, err := s.CancelMany(t.Context(), scheduler.RunFilter{Tenants: []string{"acme"}}); n != want || err != nil {
				t.Errorf("canceled %d, %v, want %d", n, err, want)
			}
		}
		apitest.WantState(t, s, other.ID(), scheduler.Scheduled)
		apitest.WantState(t, s, ended.ID(), scheduler.Succeeded)
		_, err := s.CancelMany(t.Context(), scheduler.RunFilter{Limit: 3})
		apitest.WantErr(t, "empty filter", err, scheduler.ErrInvalid)
		apitest.Shutdown(t, s)
	})
}

func TestCancelMany_DoesNotReadFinishedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const runs = 500
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		_, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, runs), scheduler.In(time.Hour))
		apitest.NoError(t, err)
		cancel := func(f scheduler.RunFilter, want int) {
			if n, err := s.CancelMany(t.Context(), f); n != want || err != nil {
				t.Errorf("%+v: canceled %d, %v, want %d", f, n, err, want)
			}
		}

		// The restriction to unfinished runs must not widen a filter.
		cancel(scheduler.RunFilter{Retrying: true}, 0)
		cancel(scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}, 0)

		all := scheduler.RunFilter{Tasks: []string{apitest.Echo.Name()}}
		cancel(all, runs)
		synctest.Wait()
		if got := testing.AllocsPerRun(3, func() { cancel(all, 0) }); got >= runs {
			t.Errorf("got %v allocations, want fewer than one for each of the %d finished runs", got, runs)
		}
		apitest.Shutdown(t, s)
	})
}
