package cluster_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

var editionEcho = scheduler.WithHandler(scheduler.NewTask[string, string]("edition.echo", apitest.Untimed), apitest.Echoes)

// workerEditions returns the year of each worker, by name, or "remote" for a remote one.
func workerEditions(t *testing.T, s *scheduler.Scheduler) map[string]int {
	t.Helper()
	workers, err := s.Workers(t.Context())
	apitest.NoError(t, err)
	years := make(map[string]int)
	for _, w := range workers {
		if w.Remote {
			w.Node = "remote"
		}
		years[w.Node] = w.Edition
	}
	return years
}

func editionFindings(t *testing.T, s *scheduler.Scheduler) (n int) {
	t.Helper()
	found, err := s.Lint(t.Context())
	apitest.NoError(t, err)
	for _, f := range found {
		if f.Rule == "edition" {
			n++
		}
	}
	return n
}

func TestEdition_RejectsUnknownYear(t *testing.T) {
	for _, year := range []int{0, -1, 2026, 2028, 2027 + 1<<16} {
		_, err := scheduler.New(scheduler.WithEdition(year))
		apitest.WantErr(t, fmt.Sprint(year), err, scheduler.ErrInvalid)
	}
}

func TestLongEdition_LintReportsLastingMixture(t *testing.T) {
	with, other := scheduler.WithEdition(2027), scheduler.WithApp("other", 1)
	for name, c := range map[string]struct {
		node, worker []scheduler.Option
		want         int
	}{
		"neither":             {nil, nil, 0},
		"both":                {[]scheduler.Option{with}, []scheduler.Option{with}, 0},
		"only the node":       {[]scheduler.Option{with}, nil, 1},
		"only the worker":     {nil, []scheduler.Option{with}, 1},
		"another application": {[]scheduler.Option{with}, []scheduler.Option{other}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, append(c.node, apitest.Quiet)...) // it has no handlers
				time.Sleep(2 * time.Hour)
				remotetest.StartWorker(t, s, append(c.worker, editionEcho)...)

				time.Sleep(55 * time.Minute)
				apitest.WantEqual(t, "findings during a deploy", editionFindings(t, s), 0)
				time.Sleep(10 * time.Minute)
				apitest.WantEqual(t, "findings", editionFindings(t, s), c.want)
			})
		})
	}
}

// Processes that start before the last node is upgraded record their edition afterward.
func TestLongEdition_IsRecordedAfterUpgrade(t *testing.T) {
	upgraded := false
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		switch {
		case id != "c":
			return []scheduler.Option{editionEcho, scheduler.WithEdition(2027)}
		case upgraded:
			return []scheduler.Option{editionEcho}
		}
		return []scheduler.Option{editionEcho, apitest.WithMaxLevel(store.Level9)}
	}, func(w *apitest.SimCluster) {
		t, s := w.T, w.Nodes["a"]
		time.Sleep(20 * time.Second)
		apitest.WantEqual(t, "editions at level 9", workerEditions(t, s), map[string]int{"a": 0, "b": 0, "c": 0})

		w.Stop("c")
		upgraded = true
		apitest.NoError(t, w.NewNode("c", cluster.Config{Peers: w.Peers()}).Start(t.Context()))
		time.Sleep(time.Minute)
		apitest.WantEqual(t, "editions", workerEditions(t, s), map[string]int{"a": 2027, "b": 2027, "c": 0})
	})
}

func TestEdition_OfRemoteWorkerIsListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.Quiet, scheduler.WithNodeID("n"))
		remotetest.StartWorker(t, s, editionEcho, scheduler.WithEdition(2027))
		apitest.WantEqual(t, "editions", workerEditions(t, s), map[string]int{"n": 0, "remote": 2027})
	})
}
