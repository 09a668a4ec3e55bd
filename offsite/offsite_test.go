package offsite_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup/s3"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/s3test"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/offsite"
	"github.com/escapement-go/scheduler/recovery"
)

func TestMain(m *testing.M) { testmain.Run(m) }

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// New only validates, so nothing is contacted.
func TestWithBackups_RejectsInvalidConfig(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	const endpoint = "?endpoint=http://127.0.0.1"
	const url = "s3://bucket/prefix" + endpoint
	for want, cfg := range map[string]offsite.Config{
		"malformed":               {URL: "/a/directory"},
		"endpoint must be set":    {URL: "s3://bucket/prefix"},
		"with no path":            {URL: url + "/bucket"},
		`"secret" is unknown`:     {URL: url + "&secret=hunter2"},
		"not contain credentials": {URL: "s3://key:hunter2@bucket" + endpoint},
		"path or virtual":         {URL: url + "&addressing=dns"},
		"prefix has":              {URL: "s3://bucket/a/../b" + endpoint},
		"Bucket name":             {URL: "s3:///prefix" + endpoint},
		"no credentials":          {URL: url},
		"SyncInterval":            {URL: url, Credentials: s3test.Credentials(), SyncInterval: -time.Second},
		"exceed Retention":        {URL: url, Credentials: s3test.Credentials(), Retention: time.Hour},
		"requires WithDataDir":    {URL: url, Credentials: s3test.Credentials()},
	} {
		_, err := scheduler.New(offsite.WithBackups(cfg))
		if !errors.Is(err, scheduler.ErrInvalid) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want an error about %q", err, want)
		}
	}
}

func TestLongWithBackups_SeaweedFS(t *testing.T) {
	url := s3test.Start(t)
	for name, test := range map[string]func(*testing.T, string){"bucket": testBucket, "disk-loss": testDiskLoss, "incremental": testIncremental, "misconfigured": testMisconfigured} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s3test.WithPrefix(url, name))
		})
	}
}

// testBucket checks the behavior that the in-memory bucket of other tests assumes.
func testBucket(t *testing.T, url string) {
	ctx := apitest.Context(t)
	b, err := s3.New(url, s3test.Credentials(), nil)
	noError(t, err)
	defer b.CloseIdleConnections()
	wantList := func(dir, after string, want ...string) {
		t.Helper()
		var got []string
		for _, o := range apitest.Collect(t, b.List(ctx, dir, after, 2)) {
			got = append(got, o.Key)
		}
		if !slices.Equal(got, want) {
			t.Errorf("list %q after %q: got %q, want %q", dir, after, got, want)
		}
	}

	wantList("", "")
	for _, key := range []string{"a/log/1-x", "a/log/2-x", "a/log/3-x", "a/log/4-x", "b/x", "c/x"} {
		noError(t, b.Put(ctx, key, strings.NewReader("x"), 1))
	}
	wantList("", "", "a/", "b/", "c/")
	noError(t, b.Put(ctx, "b.hold", strings.NewReader("x"), 1))
	if got := apitest.Collect(t, b.List(ctx, "", "", 10)); len(got) != 4 {
		t.Errorf("got %v, want three directories and an object", got)
	}
	wantList("a/log/", "a/log/2", "a/log/2-x", "a/log/3-x", "a/log/4-x")
	noError(t, b.Delete(ctx, nil))
	noError(t, b.Delete(ctx, []string{"a/log/2-x", "a/log/3-x", "missing"}))
	wantList("a/log/", "", "a/log/1-x", "a/log/4-x")
	_, err = b.Get(ctx, "a/log/2-x", 0)
	apitest.WantErr(t, "deleted object", err, fs.ErrNotExist)

	multipart := bytes.Repeat([]byte("seventeen bytes.."), 1<<20)
	noError(t, b.Put(ctx, "large", bytes.NewReader(multipart), int64(len(multipart))))
	r, err := b.Get(ctx, "large", 5)
	noError(t, err)
	defer r.Close()
	if got, err := io.ReadAll(r); !bytes.Equal(got, multipart[5:]) {
		t.Errorf("large object differs: %d bytes, error %v", len(got), err)
	}
}

func newNode(t *testing.T, dir string, cfg offsite.Config) *scheduler.Scheduler {
	s, err := scheduler.New(apitest.Quiet, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
		scheduler.WithDataDir(dir), offsite.WithBackups(cfg), scheduler.WithAutoRestore())
	noError(t, err)
	t.Cleanup(func() { apitest.Shutdown(t, s) })
	return s
}

func testDiskLoss(t *testing.T, url string) {
	ctx, first := apitest.Context(t), t.TempDir()
	var times []time.Time
	for i, dir := range []string{first, first, t.TempDir()} {
		s := newNode(t, dir, offsite.Config{URL: url, Credentials: s3test.Credentials()})
		noError(t, s.Start(ctx))
		if got := apitest.Live(t, s); got != i {
			t.Errorf("start %d: got %d runs", i, got)
		}
		apitest.Enqueue(t, s, apitest.Echo, fmt.Sprint(i), scheduler.In(time.Hour))
		apitest.Shutdown(t, s)
		times = append(times, time.Now())
	}

	for i, at := range times {
		opts := recovery.Options{At: at, Credentials: s3test.Credentials(), Transport: &http.Transport{DisableKeepAlives: true}}
		if report, err := recovery.Verify(ctx, url, opts); err != nil || report.UnfinishedRuns != int64(i+1) {
			t.Errorf("time %d: got %+v, %v", i, report, err)
		}
	}
}

// testIncremental backs up a state that is large enough to be split into parts.
func testIncremental(t *testing.T, url string) {
	ctx, dir := apitest.Context(t), t.TempDir()
	s := apitest.StartRealTime(t, apitest.Quiet, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
	for i := range 20 {
		apitest.Enqueue(t, s, apitest.Echo, strings.Repeat(fmt.Sprintf("%4d", i), 25_000), scheduler.In(time.Hour))
	}
	apitest.Shutdown(t, s)
	for _, dir := range []string{dir, t.TempDir()} {
		s = newNode(t, dir, offsite.Config{URL: url, Credentials: s3test.Credentials()})
		noError(t, s.Start(ctx))
		apitest.WantEqual(t, "pending runs", apitest.Live(t, s), 20)
		apitest.Shutdown(t, s)
	}

	opts := recovery.Options{Credentials: s3test.Credentials(), Transport: &http.Transport{DisableKeepAlives: true}}
	list, err := recovery.ListBackups(ctx, url, opts)
	if noError(t, err); len(list) != 2 || !strings.HasSuffix(list[0].Snapshots[0].Name, ".index") {
		t.Fatalf("got %+v, want two histories with incremental snapshots", list)
	}
	noError(t, recovery.DeleteHistory(ctx, url, list[0].ID, opts))
	noError(t, apitest.ErrOf(recovery.Verify(ctx, url, opts)))
}

func testMisconfigured(t *testing.T, url string) {
	for name, cfg := range map[string]offsite.Config{
		"wrong secret":   {URL: url, Credentials: credentials.NewStaticV4(s3test.AccessKey, "mistyped", "")},
		"missing bucket": {URL: strings.Replace(url, "s3://", "s3://no-", 1), Credentials: s3test.Credentials()},
	} {
		if err := newNode(t, t.TempDir(), cfg).Start(apitest.Context(t)); err == nil {
			t.Errorf("%s: the node started empty", name)
		}
		_, err := recovery.ListBackups(apitest.Context(t), cfg.URL, recovery.Options{Credentials: cfg.Credentials, Transport: &http.Transport{DisableKeepAlives: true}})
		apitest.WantErr(t, name, err, map[string]error{"wrong secret": fs.ErrPermission, "missing bucket": scheduler.ErrNotFound}[name])
	}
}
