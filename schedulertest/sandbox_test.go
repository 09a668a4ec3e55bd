package schedulertest_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"google.golang.org/grpc"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/test/bufconn"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/offsite"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// In these tests, production is a server of the test under another name or address.
// Even without the sandbox, nothing would leave the process.
const productionHost = "production.invalid"

// A distantConn claims that its peer is on another machine.
type distantConn struct{ net.Conn }

func (distantConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IP{192, 0, 2, 1}, Port: 443} }

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func inProcess(h http.HandlerFunc) http.RoundTripper {
	return transportFunc(func(r *http.Request) (*http.Response, error) {
		w := httptest.NewRecorder()
		h(w, r)
		return w.Result(), nil
	})
}

// setTempRoot replaces the system's temporary directory.
func setTempRoot(t *testing.T, dir string) {
	for _, name := range []string{"GOTMPDIR", "TMPDIR", "TMP"} {
		t.Setenv(name, dir)
	}
}

func listFiles(t *testing.T, dir string) (files []string) {
	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			files = append(files, fmt.Sprint(path, info.Size()))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestLongSandbox_Backups(t *testing.T) {
	dir := t.TempDir()
	opts := []scheduler.Option{scheduler.WithDataDir("data"), scheduler.WithBackups(dir, time.Hour, 2), scheduler.WithAutoRestore(), withSubject(succeed)}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		valueOf(subject.Enqueue(t.Context(), s, 0, scheduler.In(time.Hour)))
		s.Advance(time.Minute)
	}, opts...)

	wantRestored := func(t *testing.T, runs int, mode ...scheduler.Option) {
		schedulertest.RunAt(t, time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC), func(t *testing.T, s *schedulertest.Scheduler) {
			s.Outage(time.Minute)
			s.Advance(61 * time.Minute)
			s.WantRuns(t, "subject", runs)
		}, append(mode, opts...)...)
	}
	t.Run("of production", func(t *testing.T) {
		setTempRoot(t, t.TempDir())
		before := listFiles(t, dir)
		wantRestored(t, 0)
		wantRestored(t, 0, schedulertest.RealIO())
		if after := listFiles(t, dir); !slices.Equal(after, before) {
			t.Errorf("backups changed from %q to %q", before, after)
		}
	})
	t.Run("of the test", func(t *testing.T) { wantRestored(t, 1) })
}

func TestSandbox_OwnsDir(t *testing.T) {
	root, outside := t.TempDir(), t.TempDir()
	setTempRoot(t, root)
	yesterday := time.Now().Add(-24 * time.Hour)
	for _, name := range []string{"service20260101", t.Name() + "123456"} {
		old := filepath.Join(root, name, "old")
		if err := errors.Join(os.MkdirAll(old, 0o700), os.Chtimes(old, yesterday, yesterday)); err != nil {
			t.Fatal(err)
		}
	}

	// A running service keeps its directories as fresh as a test does.
	for _, name := range []string{"busy", "busy-8080", t.Name() + "Service"} {
		if err := os.Mkdir(filepath.Join(root, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	own := valueOf(os.MkdirTemp(root, "fixture-*.d")) //nolint:usetesting // a fixture from TestMain has no t
	stamped := filepath.Join(own, "1.backup")
	if err := errors.Join(os.WriteFile(stamped, nil, 0o600), os.Chtimes(stamped, yesterday, yesterday)); err != nil {
		t.Fatal(err)
	}

	cases := map[string]bool{
		filepath.Join(root, t.Name()+"123456", "old"): true,
		own:                           true,
		filepath.Join(own, "backups"): true,

		filepath.Join(root, "missing20260101", "backups"): false,
		filepath.Join(root, "service20260101", "backups"): false,
		filepath.Join(root, "busy"):                       false,
		filepath.Join(root, "busy-8080"):                  false,
		filepath.Join(root, t.Name()+"Service"):           false,

		root:              false,
		root + "-sibling": false,
		outside:           false,
		"backups":         false,
	}
	if link := filepath.Join(root, "link"); os.Symlink(outside, link) == nil { // Windows may not permit it
		cases[filepath.Join(link, "backups")] = false
	}
	for dir, want := range cases {
		if got := sandbox.New(t).OwnsDir(dir); got != want {
			t.Errorf("OwnsDir(%q) = %v, want %v", dir, got, want)
		}
	}
}

func TestLongSandbox_HTTPDestinations(t *testing.T) {
	var requests atomic.Int32
	count := func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Connection", "close")
		w.WriteHeader(http.StatusForbidden)
	}
	server := httptest.NewServer(http.HandlerFunc(count))
	defer server.Close()
	address := server.Listener.Addr().String()
	dialing := func(wrap func(net.Conn) net.Conn) *http.Transport {
		return &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			conn, err := net.Dial("tcp", address)
			return wrap(conn), err
		}}
	}

	for name, c := range map[string]struct {
		host      string
		transport http.RoundTripper
		kept      bool
	}{
		"loopback":           {address, nil, true},
		"in process":         {productionHost, inProcess(count), true},
		"dialer to loopback": {productionHost, dialing(func(c net.Conn) net.Conn { return c }), true},
		"standard transport": {productionHost, &http.Transport{Proxy: http.ProxyURL(valueOf(url.Parse(server.URL)))}, false},
		"wrapped transport":  {productionHost, transportFunc(dialing(func(c net.Conn) net.Conn { return distantConn{c} }).RoundTrip), false},
	} {
		for kind, option := range map[string]scheduler.Option{
			"webhook": console.WithWebhook(console.Webhook{URL: "http://" + c.host, Transport: c.transport}),
			"bucket": offsite.WithBackups(offsite.Config{
				URL: "s3://backups/shop?region=test&addressing=path&endpoint=http://" + c.host, Transport: c.transport, Credentials: credentials.NewStaticV4("id", "key", ""),
			}),
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				requests.Store(0)
				schedulertest.Run(t, func(_ *testing.T, s *schedulertest.Scheduler) { s.Advance(3 * time.Minute) }, option, scheduler.WithDataDir("data"),
					scheduler.WithCron("broken", "* * * * *", func(context.Context) error { return scheduler.Permanent(errFlaky) }))
				if got := requests.Load(); (got > 0) != c.kept {
					t.Errorf("got %d requests, want some: %v", got, c.kept)
				}
			})
		}
	}
}

func TestLongSandbox_KeepsReplacedDefaultTransport(t *testing.T) {
	original := http.DefaultTransport
	defer func() { http.DefaultTransport = original }()
	var posts atomic.Int32
	replaceLate := schedulertest.BeforeStart(func(*scheduler.Scheduler) error {
		http.DefaultTransport = inProcess(func(http.ResponseWriter, *http.Request) { posts.Add(1) })
		return nil
	})
	schedulertest.Run(t, func(_ *testing.T, s *schedulertest.Scheduler) { s.Advance(3 * time.Minute) },
		replaceLate, console.WithWebhook(console.Webhook{URL: "http://" + productionHost}),
		scheduler.WithCron("broken", "* * * * *", func(context.Context) error { return scheduler.Permanent(errFlaky) }))
	if posts.Load() == 0 {
		t.Error("no alert was posted")
	}
}

func TestSandbox_DroppedBucketNeedsNoCredentials(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	schedulertest.Run(t, enqueueAndWait, withSubject(succeed), scheduler.WithDataDir("data"), scheduler.WithAutoRestore(),
		offsite.WithBackups(offsite.Config{URL: "s3://backups/shop?endpoint=https://" + productionHost}))
}

type logRecorder struct {
	*testing.T
	lines []string
}

func (r *logRecorder) Log(args ...any) { r.lines = append(r.lines, fmt.Sprint(args...)) }

func TestSandbox_LogsDroppedOptionOnce(t *testing.T) {
	log := &logRecorder{T: t}
	box := sandbox.New(log)
	if _, ok := box.Transport("console.WithWebhook", productionHost, http.DefaultTransport); ok {
		t.Error("the default transport was kept")
	}

	lookups := 0
	guarded, _ := box.Transport("console.WithWebhook", productionHost, transportFunc(func(r *http.Request) (*http.Response, error) {
		lookups++
		httptrace.ContextClientTrace(r.Context()).DNSStart(httptrace.DNSStartInfo{Host: productionHost})
		return nil, r.Context().Err()
	}))
	for range 2 {
		if _, err := guarded.RoundTrip(httptest.NewRequest(http.MethodPost, "http://"+productionHost, nil)); !errors.Is(err, sandbox.ErrRemote) {
			t.Errorf("RoundTrip() = %v, want ErrRemote", err)
		}
	}
	if lookups != 1 || len(log.lines) != 1 || !strings.Contains(log.lines[0], "console.WithWebhook is dropped: "+productionHost) {
		t.Errorf("got %d lookups and the log %q, want one of each", lookups, log.lines)
	}
}

func TestLongSandbox_Hub(t *testing.T) {
	for name, c := range map[string]struct {
		address       string
		distant, kept bool
	}{
		"loopback":           {"localhost:7443", false, true},
		"in process":         {"passthrough:///hub", false, true},
		"host name":          {productionHost + ":7443", false, false},
		"distant connection": {"passthrough:///" + productionHost + ":7443", true, false},
	} {
		t.Run(name, func(t *testing.T) {
			var calls atomic.Int32
			var listener *bufconn.Listener
			var hub *grpc.Server
			startHub := schedulertest.BeforeStart(func(*scheduler.Scheduler) error { // in the bubble
				listener = bufconn.Listen(1 << 16)
				hub = grpc.NewServer(grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error {
					calls.Add(1)
					return errFlaky
				}))
				go func() { _ = hub.Serve(listener) }()
				return nil
			})

			names := manual.NewBuilderWithScheme("dns")
			names.InitialState(resolver.State{Addresses: []resolver.Address{{Addr: "hub"}}})
			dialer := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
				conn, err := listener.DialContext(ctx)
				if c.distant {
					conn = distantConn{conn}
				}
				return conn, err
			})

			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				defer hub.Stop()
				s.Advance(5 * time.Second)
				enqueueAndWait(t, s)
			}, startHub, withSubject(succeed), scheduler.WithDataDir("data"),
				remote.WithHub(remote.Config{Name: "shop", Addresses: []string{c.address}, Dial: []grpc.DialOption{dialer, grpc.WithResolvers(names)}}))
			if got := calls.Load(); (got > 0) != c.kept {
				t.Errorf("the hub got %d calls, want some: %v", got, c.kept)
			}
		})
	}
}
