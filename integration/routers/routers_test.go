package routers

import (
	"bufio"
	"context"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/gin-gonic/gin"
	"github.com/go-chi/chi/v5"
	chimiddleware "github.com/go-chi/chi/v5/middleware"
	echo4 "github.com/labstack/echo/v4"
	middleware4 "github.com/labstack/echo/v4/middleware"
	"github.com/labstack/echo/v5"
	"github.com/labstack/echo/v5/middleware"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

const (
	mount   = "/admin/jobs/"
	timeout = time.Hour // never reached
)

var (
	access = console.Config{Token: "secret"}
	greet  = scheduler.NewJob[string]("greet")
)

// An application builds a router with the console at mount.
type application func(s *scheduler.Scheduler) http.Handler

func newGin() *gin.Engine {
	gin.SetMode(gin.TestMode)
	return gin.New()
}

var applications = map[string]application{
	"chi": func(s *scheduler.Scheduler) http.Handler {
		r := chi.NewRouter()
		r.Use(http.NewCrossOriginProtection().Handler, chimiddleware.Timeout(timeout), chimiddleware.Compress(5))
		mountChi(r, s, access)
		return r
	},
	"chi subrouter with a parameter": func(s *scheduler.Scheduler) http.Handler {
		r := chi.NewRouter()
		r.Use(chimiddleware.StripSlashes)
		r.Route("/{area}", func(r chi.Router) { r.Mount("/jobs", console.New(s, access)) })
		return r
	},
	"chi with StripPrefix": func(s *scheduler.Scheduler) http.Handler {
		r := chi.NewRouter()
		r.Mount("/admin/jobs", http.StripPrefix("/admin/jobs", console.New(s, access)))
		return r
	},
	"echo v5": func(s *scheduler.Scheduler) http.Handler {
		e := echo.New()
		e.Use(middleware.CSRF(), middleware.ContextTimeout(timeout), middleware.Gzip())
		mountEcho(e, s, access)
		return e
	},
	"echo v5 group with a parameter": func(s *scheduler.Scheduler) http.Handler {
		e := echo.New()
		e.Pre(middleware.RemoveTrailingSlash())
		e.Group("/:area").Any("/jobs*", echo.WrapHandler(console.New(s, access)))
		return e
	},
	"echo v5 in TimeoutHandler": func(s *scheduler.Scheduler) http.Handler {
		e := echo.New()
		mountEcho(e, s, access)
		return http.TimeoutHandler(e, timeout, "")
	},
	"echo v4": func(s *scheduler.Scheduler) http.Handler {
		e := echo4.New()
		e.Use(middleware4.CSRF(), middleware4.ContextTimeout(timeout), middleware4.Gzip())
		mountEcho4(e, s, access)
		return e
	},
	"echo v4 with Timeout": func(s *scheduler.Scheduler) http.Handler {
		e := echo4.New()
		e.Pre(middleware4.RemoveTrailingSlash())
		e.Use(middleware4.TimeoutWithConfig(middleware4.TimeoutConfig{Timeout: timeout}), middleware4.Gzip()) //nolint:staticcheck // deprecated, but in use
		mountEcho4(e, s, access)
		return e
	},
	"echo v4 with Timeout inside Gzip": func(s *scheduler.Scheduler) http.Handler {
		e := echo4.New()
		e.Use(middleware4.Gzip(), middleware4.TimeoutWithConfig(middleware4.TimeoutConfig{Timeout: timeout})) //nolint:staticcheck // deprecated, but in use
		mountEcho4(e, s, access)
		return e
	},
	"echo v4 with StripPrefix": func(s *scheduler.Scheduler) http.Handler {
		e := echo4.New()
		e.Group("/admin").Any("/jobs*", echo4.WrapHandler(http.StripPrefix("/admin/jobs", console.New(s, access))))
		return e
	},
	"gin": func(s *scheduler.Scheduler) http.Handler {
		r := newGin()
		mountGin(r, s, access)
		return http.NewCrossOriginProtection().Handler(r)
	},
	"gin with StripPrefix in TimeoutHandler": func(s *scheduler.Scheduler) http.Handler {
		r := newGin()
		r.Group("/admin").Any("/jobs/*path", gin.WrapH(http.StripPrefix("/admin/jobs", console.New(s, access))))
		return http.TimeoutHandler(r, timeout, "")
	},
}

// A site is a running application. Anything in its server's error log, such as a
// panic, fails the test.
type site struct {
	*testing.T
	server *httptest.Server
}

func serve(t *testing.T, app application) *site {
	t.Helper()
	s, err := scheduler.New(scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithFunc(greet, func(ctx context.Context, name string) error {
		scheduler.Current(ctx).Logger().Info("hello " + name)
		<-t.Context().Done()
		return nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}

	w := &site{t, httptest.NewUnstartedServer(app(s))}
	w.server.Config.ErrorLog = log.New(w, "", 0)
	w.server.Start()
	t.Cleanup(func() {
		w.server.Close()
		s.Shutdown(context.WithoutCancel(t.Context()))
	})
	return w
}

func (w *site) Write(message []byte) (int, error) {
	w.Errorf("server log: %s", message)
	return len(message), nil
}

// open sends a request with the given Sec-Fetch-Site header, which browsers omit
// over plain HTTP.
func (w *site) open(method, path, body, fetchSite string) *http.Response {
	w.Helper()
	r, err := http.NewRequestWithContext(w.Context(), method, w.server.URL+path, strings.NewReader(body))
	if err != nil {
		w.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+access.Token)
	r.Header.Set("Content-Type", "application/json")
	if fetchSite != "" {
		r.Header.Set("Sec-Fetch-Site", fetchSite)
	}
	res, err := w.server.Client().Do(r)
	if err != nil {
		w.Fatal(err)
	}
	return res
}

// want checks the status of a response, and returns its body and headers.
func (w *site) want(status int, method, path, body, fetchSite string) (string, http.Header) {
	w.Helper()
	res := w.open(method, path, body, fetchSite)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != status {
		w.Fatalf("%s %s: got %s, %v; want %d:\n%.500s", method, path, res.Status, err, status, text)
	}
	return string(text), res.Header
}

func (w *site) get(path string) (string, http.Header) {
	w.Helper()
	return w.want(http.StatusOK, http.MethodGet, path, "", "same-origin")
}

// awaitEvent reads an event stream until a line contains text. Like a browser, it
// reconnects when the stream ends.
func (w *site) awaitEvent(path, text string) {
	w.Helper()
	for ; ; time.Sleep(10 * time.Millisecond) {
		res := w.open(http.MethodGet, path, "", "same-origin")
		lines, found := bufio.NewScanner(res.Body), false
		for !found && lines.Scan() {
			found = strings.Contains(lines.Text(), text)
		}
		res.Body.Close()
		if res.StatusCode != http.StatusOK || lines.Err() != nil {
			w.Fatalf("GET %s: %s, %v", path, res.Status, lines.Err())
		}
		if found {
			return
		}
	}
}

const enqueue = `{"task": "greet", "input": "world"}`

func TestConsole_WorksUnderRouters(t *testing.T) {
	script := regexp.MustCompile(`src="(` + mount + `app\.js[^"]*)"`)
	for name, app := range applications {
		t.Run(name, func(t *testing.T) {
			w := serve(t, app)
			for _, path := range []string{strings.TrimSuffix(mount, "/"), mount, mount + "runs", mount + "schedules/a%2Fb/versions"} {
				page, _ := w.get(path)
				found := script.FindStringSubmatch(page)
				if found == nil {
					t.Fatalf("GET %s: no script under %s:\n%s", path, mount, page)
				}
				if code, header := w.get(found[1]); !strings.Contains(header.Get("Content-Type"), "javascript") || !utf8.ValidString(code) {
					t.Errorf("GET %s: got %s that starts with %.20q", found[1], header.Get("Content-Type"), code)
				}
			}

			_, header := w.want(http.StatusCreated, http.MethodPost, mount+"api/v1/schedules", `{"id": "a/b", "every": "24h", "task": "greet"}`, "same-origin")
			if schedule, _ := w.get(header.Get("Location")); !strings.Contains(schedule, `"id":"a/b"`) {
				t.Errorf("GET %s: %s", header.Get("Location"), schedule)
			}
			w.want(http.StatusForbidden, http.MethodPost, mount+"api/v1/runs", enqueue, "cross-site")
			_, header = w.want(http.StatusCreated, http.MethodPost, mount+"api/v1/runs", enqueue, "same-origin")

			w.awaitEvent(mount+"api/v1/events?topics=runs&after=1", "event: change")
			w.awaitEvent(header.Get("Location")+"/log?as=events", "hello world")
			w.get(mount + "api/v1/journal")
			w.get(header.Get("Location") + "/log?as=text")
		})
	}
}

func TestConsole_AsksForPathIfRouterHidesIt(t *testing.T) {
	for name, app := range map[string]application{
		"echo v4": func(s *scheduler.Scheduler) http.Handler {
			e := echo4.New()
			e.Any("/admin/jobs/*", echo4.WrapHandler(console.New(s, access)))
			return e
		},
		"gin": func(s *scheduler.Scheduler) http.Handler {
			r := newGin()
			r.Any("/admin/jobs/*path", gin.WrapH(console.New(s, access)))
			return r
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := serve(t, app)
			for _, path := range []string{"", "runs", "api/v1/health"} {
				if body, _ := w.want(http.StatusNotFound, http.MethodGet, mount+path, "", ""); !strings.Contains(body, "set Path in console.Config") {
					t.Errorf("GET %s does not name the setting:\n%s", path, body)
				}
			}
		})
	}
}

// Without Sec-Fetch-Site, echo's middleware requires a token, which the console does not send.
func TestConsole_ExemptFromTokenCSRF(t *testing.T) {
	serve(t, applications["echo v5"]).want(http.StatusBadRequest, http.MethodPost, mount+"api/v1/runs", enqueue, "")

	w := serve(t, func(s *scheduler.Scheduler) http.Handler {
		e := echo.New()
		exemptFromCSRF(e)
		mountEcho(e, s, access)
		return e
	})
	w.want(http.StatusCreated, http.MethodPost, mount+"api/v1/runs", enqueue, "")
	w.want(http.StatusForbidden, http.MethodPost, mount+"api/v1/runs", enqueue, "cross-site")
}
