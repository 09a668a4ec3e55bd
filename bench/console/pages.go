package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// node creates dir, a data directory from which a scheduler node can start. It backs
// up s, the database of synthetic runs, and restores that backup into dir.
func (w *syntheticRunHistory) node(p *program.BenchmarkConfig, s *boltstore.Store, dir string) (err error) {
	members, err := cluster.Restored(filepath.Join(p.Dir, "members"), w.meta, "bench")
	if err != nil {
		return err
	}
	if err := s.Commit(&store.Flush{Meta: w.meta}, members); err != nil {
		return err
	}

	copied, err := os.Create(filepath.Join(p.Dir, "copy"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, copied.Close(), os.Remove(copied.Name())) }()
	if _, _, err := s.Backup(copied); err != nil {
		return err
	}
	if _, err := copied.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return scheduler.Restore(dir, copied, "bench")
}

// pages times the web console's API requests by calling h directly, with no network.
func pages(ctx context.Context, h http.Handler) error {
	fmt.Printf("\n%-32s %8s %8s %8s %8s %8s %10s %8s\n", "path of the HTTP API", "first ms", "full ms", "p50 ms", "p99 ms", "max ms", "CPU ms", "bytes")
	for _, path := range []string{
		"overview", "pulse?minutes=60", "runs", "runs?state=failed", "runs?task=none", "runs/tally?by=state", "runs/tally?by=task", "tasks",
		"causes", "queues", "schedules", "nodes",
	} {
		times := make([]time.Duration, *repeat)
		before, bytes := conditions.CPU(), 0
		first, known, err := firstOf(ctx, h, path)
		if err != nil {
			return err
		}
		for i := range times {
			began := time.Now()
			resp, _, err := get(ctx, h, path)
			if err != nil {
				return err
			}
			times[i], bytes = time.Since(began), len(resp)
		}
		spent := conditions.CPU() - before
		all := spread.Of(times)
		fmt.Printf("%-32s %8s %8s %8s %8s %8s %10s %8d\n", path, spread.Ms(first), spread.Ms(known), spread.Ms(all.At(50)), spread.Ms(all.At(99)), spread.Ms(all.At(100)),
			spread.Ms(spent/time.Duration(*repeat)), bytes)
	}
	return nil
}

// firstOf polls a console API path. It returns the time to the first response, and
// the time to the first response whose run counts have finished loading.
func firstOf(ctx context.Context, h http.Handler, path string) (first, known time.Duration, err error) {
	for began := time.Now(); ; {
		_, whole, err := get(ctx, h, path)
		if first == 0 {
			first = time.Since(began)
		}
		if whole || err != nil {
			return first, time.Since(began), err
		}
		if err := program.Pause(ctx, 100*time.Millisecond); err != nil {
			return first, 0, err
		}
	}
}

// get fetches a console API path. whole is false if the response is partial or too slow.
func get(ctx context.Context, h http.Handler, path string) (text string, whole bool, err error) {
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/api/v1/"+path, nil)
	r.RemoteAddr = "127.0.0.1:1"
	resp := httptest.NewRecorder()
	h.ServeHTTP(resp, r)
	text = resp.Body.String()
	switch {
	case resp.Code == http.StatusServiceUnavailable && strings.Contains(text, "problem:slow"):
		return text, false, nil
	case resp.Code != http.StatusOK:
		return "", false, fmt.Errorf("GET %s: %d %s", path, resp.Code, text)
	}
	return text, !strings.Contains(text, `"counting":true`), nil
}

const consoles = 10

var light = scheduler.NewTask[int, int]("bench.light")

// openConsoles compares scheduler performance with zero and ten open consoles.
func openConsoles(ctx context.Context, p *program.BenchmarkConfig, s *scheduler.Scheduler, h http.Handler) error {
	server := httptest.NewServer(h)
	defer server.Close()
	var alone, watched [3][]float64 // see load

	for range program.Pick(p, *passes, 1) {
		if err := load(ctx, p, s, &alone); err != nil {
			return err
		}

		pollCtx, stop := context.WithCancel(ctx)
		var all sync.WaitGroup
		for range consoles {
			all.Go(func() { pollOverview(pollCtx, server.URL) })
		}
		err := load(ctx, p, s, &watched)
		stop()
		all.Wait()
		if err != nil {
			return err
		}
	}

	for i, what := range []string{"µs CPU per run", "runs/s", "cores used when idle"} {
		a, w := slices.Sorted(slices.Values(alone[i])), slices.Sorted(slices.Values(watched[i]))
		fmt.Printf("\n%s: %.3f with no console (%.3f to %.3f), %.3f with %d open consoles (%.3f to %.3f)", what,
			spread.Median(a), a[0], a[len(a)-1], spread.Median(w), consoles, w[0], w[len(w)-1])
	}
	fmt.Println()
	return nil
}

// load executes runs and appends three measurements: CPU µs per run to to[0], runs
// per second to to[1], and cores used while idle afterward to to[2]. It runs long
// enough to amortize the initial requests of an open web console.
func load(ctx context.Context, p *program.BenchmarkConfig, s *scheduler.Scheduler, to *[3][]float64) error {
	const perCall = 1000
	before, began := conditions.CPU(), time.Now()
	for range *runs / perCall {
		calls := make([]scheduler.Call, perCall)
		for i := range calls {
			calls[i] = light.With(i)
		}
		ids, _, err := program.EnqueueMany(ctx, s, calls)
		if err != nil {
			return err
		}
		if _, err := s.Await(ctx, ids[len(ids)-1]); err != nil {
			return err
		}
	}
	to[0] = append(to[0], float64(conditions.CPU()-before)/1e3/float64(*runs))
	to[1] = append(to[1], float64(*runs)/time.Since(began).Seconds())

	pause := program.Pick(p, *rest, 100*time.Millisecond)
	if err := program.Pause(ctx, pause); err != nil { // let flushes finish
		return err
	}
	before, began = conditions.CPU(), time.Now()
	if err := program.Pause(ctx, pause); err != nil {
		return err
	}
	to[2] = append(to[2], float64(conditions.CPU()-before)/float64(time.Since(began)))
	return nil
}

// pollOverview simulates the overview page, which refetches on change events at
// most once per second.
func pollOverview(ctx context.Context, url string) {
	changed := make(chan struct{}, 1)
	var stream sync.WaitGroup
	stream.Go(func() {
		resp, err := fetch(ctx, url+"/api/v1/events?topics=health")
		if err != nil {
			return
		}
		defer resp.Close()
		for lines := bufio.NewScanner(resp); lines.Scan(); {
			if strings.HasPrefix(lines.Text(), "event: change") {
				select {
				case changed <- struct{}{}:
				default:
				}
			}
		}
	})
	defer stream.Wait()

	pulse := time.NewTicker(4 * time.Second)
	defer pulse.Stop()
	show := []string{"overview", "pulse?minutes=60"}
	for ctx.Err() == nil {
		for _, path := range show {
			if resp, err := fetch(ctx, url+"/api/v1/"+path); err == nil {
				_, _ = io.Copy(io.Discard, resp)
				resp.Close()
			}
		}
		if program.Pause(ctx, time.Second) != nil {
			return
		}
		select {
		case <-changed:
			show = []string{"overview"}
		case <-pulse.C:
			show = []string{"pulse?minutes=60"}
		case <-ctx.Done():
		}
	}
}

func fetch(ctx context.Context, url string) (io.ReadCloser, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}
