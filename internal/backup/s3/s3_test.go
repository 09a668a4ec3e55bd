package s3_test

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/escapement-go/scheduler/internal/backup/objstore"
	"github.com/escapement-go/scheduler/internal/backup/s3"
)

// A fakeService answers requests in process, so no host is contacted.
type fakeService http.HandlerFunc

func (f fakeService) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Last-Modified", "Sat, 01 Jan 2000 00:00:00 GMT")
	f(w, r)
	return w.Result(), nil
}

func get(t *testing.T, query string, offset int64, service fakeService) (string, error) {
	t.Helper()
	b, err := s3.New("s3://jobs/p?region=eu-west-1&"+query, credentials.NewStaticV4("id", "secret", ""), service)
	if err != nil {
		t.Fatal(err)
	}
	r, err := b.Get(t.Context(), "key", offset)
	if err != nil {
		return "", err
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	return string(data), err
}

func TestBucket_UsesConfiguredHost(t *testing.T) {
	for query, want := range map[string]string{
		"endpoint=https://s3.example.com":                             "s3.example.com/jobs/p/key",
		"endpoint=https://s3.example.com&addressing=virtual":          "jobs.s3.example.com/p/key",
		"endpoint=https://s3.eu-west-1.amazonaws.com":                 "jobs.s3.eu-west-1.amazonaws.com/p/key",
		"endpoint=https://s3.eu-west-1.amazonaws.com&addressing=path": "s3.eu-west-1.amazonaws.com/jobs/p/key",
		"endpoint=https://s3.dualstack.eu-west-1.amazonaws.com":       "jobs.s3.dualstack.eu-west-1.amazonaws.com/p/key",
	} {
		got, err := get(t, query, 0, func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.URL.Host+r.URL.Path) })
		if got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", query, got, err, want)
		}
	}
}

func TestBucket_ResumesIfRangeIsIgnored(t *testing.T) {
	got, err := get(t, "endpoint=https://s3.example.com", 4, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.Copy(w, strings.NewReader("0123456")) })
	if got != "456" || err != nil {
		t.Errorf("got %q, %v; want 456", got, err)
	}
}

func TestBucket_ReportsRejectedCredentials(t *testing.T) {
	_, err := get(t, "endpoint=https://s3.example.com", 0, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	if !errors.Is(err, fs.ErrPermission) {
		t.Errorf("got %v, want a permission error", err)
	}
}

func TestBucket_ReachesRegionThatClientLacks(t *testing.T) {
	service := fakeService(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.Host+" "+r.Header.Get("Authorization"))
	})
	b, err := s3.New("s3://jobs/p?endpoint=https://s3.ap-southeast-6.amazonaws.com", credentials.NewStaticV4("id", "secret", ""), service)
	if err != nil {
		t.Fatal(err)
	}
	r, err := b.Get(t.Context(), "key", 0)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if got, _ := io.ReadAll(r); !strings.HasPrefix(string(got), "jobs.s3.ap-southeast-6.amazonaws.com ") || !strings.Contains(string(got), "/ap-southeast-6/s3/") {
		t.Errorf("got host and signature %q, want the region in both", got)
	}
}

func TestBucket_ReportsArchivedObject(t *testing.T) {
	_, err := get(t, "endpoint=https://s3.example.com", 0, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "<Error><Code>InvalidObjectState</Code></Error>")
	})
	if !errors.Is(err, objstore.ErrArchived) {
		t.Errorf("got %v, want ErrArchived", err)
	}
}
