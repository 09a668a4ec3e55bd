package exec

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
)

// stopReportTimeout limits the wait for an engine to report why a container exited.
const stopReportTimeout = 5 * time.Second

// A containerStopWatcher detects that the engine stopped a container. The exit code does not
// show this, because many programs exit with 0 on SIGTERM.
//
// Docker emits an event for each signal. Its events are followed live, since it
// loses them when it shuts down. Podman's events omit stops, but recent versions
// record them in the container's state.
type containerStopWatcher struct {
	engine *dockerClient
	name   string
	cancel context.CancelFunc

	done     chan struct{} // closed once signaled is final
	signaled bool
}

// watchStops starts watching a container. The caller must close the watcher.
func watchStops(ctx context.Context, e *dockerClient, name, image string) *containerStopWatcher {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	w := &containerStopWatcher{engine: e, name: name, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(w.done)
		if e.podman {
			return
		}
		signal := signalNumber(e.stopSignal(ctx, image))
		for w.follow(ctx, signal) && clock.Sleep(ctx, time.Second) {
			continue // with live-restore, the container outlives an engine restart
		}
	}()
	return w
}

// follow reads past and new events to learn whether Docker stopped the container.
// If the container is sent stopSignal, follow sets w.signaled and returns. It also
// returns if the container exits. retry is true if the connection to Docker failed.
func (w *containerStopWatcher) follow(ctx context.Context, stopSignal int) (retry bool) {
	filter := url.QueryEscape(`{"container":["` + w.name + `"],"event":["kill","die"]}`)
	resp, err := w.engine.send(ctx, http.MethodGet, w.engine.version+"/events?since=1&filters="+filter, nil)
	if err != nil {
		_, rejected := errors.AsType[*dockerAPIError](err)
		return !rejected
	}
	defer resp.Body.Close() //nolint:errcheck // read-only

	for events := json.NewDecoder(resp.Body); !w.signaled; {
		var event struct {
			Action string
			Actor  struct{ Attributes struct{ Signal string } }
		}
		if err := events.Decode(&event); err != nil || event.Action == "die" {
			return err != nil
		}
		w.signaled = signalNumber(event.Actor.Attributes.Signal) == stopSignal
	}
	return false
}

// stopped reports whether Docker or Podman stopped the container before the program
// exited on its own. Without a response it returns false, because true would fail the
// attempt and could repeat finished work.
func (w *containerStopWatcher) stopped(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopReportTimeout)
	defer cancel()
	if w.engine.podman {
		var info struct{ State struct{ StoppedByUser bool } }
		return w.engine.do(ctx, http.MethodGet, "/libpod/containers/"+w.name+"/json", nil, &info) == nil && info.State.StoppedByUser
	}

	select {
	case <-w.done:
		return w.signaled
	case <-ctx.Done():
		return false
	}
}

func (w *containerStopWatcher) close() {
	w.cancel()
	<-w.done
}
