package console_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/console"
)

func TestUI_ServesAssetsUnderMountPath(t *testing.T) {
	withConsole(t, console.Config{Path: "/tools/jobs"}, func(w *fixture) {
		page := string(readBody(t, w.do("GET /tools/jobs/runs/x", "")))
		script := regexp.MustCompile(`src="(/tools/jobs/app\.js\?v=[0-9a-f]+)"`).FindStringSubmatch(page)
		if script == nil || strings.Contains(page, "__mount__") {
			t.Fatalf("no script under the mount path: %s", page)
		}

		res := w.do("GET "+script[1], "", "Accept-Encoding: gzip")
		if !strings.Contains(res.Header.Get("Cache-Control"), "immutable") {
			t.Errorf("Cache-Control = %q, want immutable", res.Header.Get("Cache-Control"))
		}
		if again := w.do("GET /tools/jobs/app.js", "", "If-None-Match: "+res.Header.Get("ETag")); again.StatusCode != http.StatusNotModified {
			t.Errorf("cached script: got %s, want 304", again.Status)
		}
		unzipped, err := gzip.NewReader(res.Body)
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(unzipped)
		if plain := readBody(t, w.do("GET /tools/jobs/app.js", "")); err != nil || string(data) != string(plain) || len(plain) == 0 {
			t.Errorf("decompressed %d bytes, want %d: %v", len(data), len(plain), err)
		}
	})
}

func TestRouter_ReturnsProblemForUnknownRoute(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.wantProblem(http.StatusNotFound, "PUT runs", "{}")
	})
}
