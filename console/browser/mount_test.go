package browser

import (
	"context"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

const mountAdvice = "set Path in console.Config"

// A proxy that strips a prefix leaves no trace in the request, so only the page can tell.
func TestMount_ExplainsMissingAssets(t *testing.T) {
	t.Parallel()
	h := console.New(start(t), console.Config{})
	mux := http.NewServeMux()
	mux.Handle("/jobs/", http.StripPrefix("/jobs", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.RequestURI = r.URL.RequestURI()
		h.ServeHTTP(w, r)
	})))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { // the browser logs no error for these
		w.Header().Set("Content-Type", mime.TypeByExtension(path.Ext(r.URL.Path)))
		w.WriteHeader(http.StatusNotFound)
	})
	p := open(t, "")
	perform(p, "visit the console", chromedp.Navigate(listen(t, mux).URL+"/jobs/"))
	p.waitForText(mountAdvice)
}

func TestMount_BehindTimeoutAndCSRFMiddleware(t *testing.T) {
	t.Parallel()
	next := make(chan struct{})
	work := scheduler.NewJob[int]("import.rows")
	s := start(t, scheduler.WithFunc(work, func(ctx context.Context, _ int) error {
		scheduler.Current(ctx).Logger().Info("first line")
		select {
		case <-next:
		case <-t.Context().Done(): // the test failed early
		}
		scheduler.Current(ctx).Logger().Info("second line")
		<-t.Context().Done()
		return nil
	}))
	buffered := http.TimeoutHandler(console.New(s, console.Config{}), time.Hour, "")
	mux := http.NewServeMux()
	mux.Handle("GET /jobs/", buffered)
	mux.HandleFunc("/jobs/", func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "missing token", http.StatusBadRequest) })

	p := open(t, listen(t, mux).URL+"/jobs/")
	p.visit("runs/" + enqueue(t, s, work, 1).ID().String())
	p.waitForText("first line")
	close(next)
	p.waitForText("second line")
	if strings.Contains(p.text(), mountAdvice) {
		t.Error("a working page shows the advice about the mount path")
	}

	p.visit("queues")
	p.press("Pause")
	p.waitForText("If the application has CSRF middleware, exempt /jobs/ from it")
}

// The system reuses ports, so a test can get the origin of an earlier one.
func TestOpen_SharesNoCacheWithEarlierPages(t *testing.T) {
	t.Parallel()
	h := console.New(start(t), console.Config{})
	var scripts atomic.Int32
	server := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/app.js" {
			scripts.Add(1)
		}
		h.ServeHTTP(w, r)
	}))
	for range 2 {
		open(t, server.URL+"/").visit("queues")
	}
	if got := scripts.Load(); got != 2 {
		t.Errorf("two pages requested the script %d times", got)
	}
}
