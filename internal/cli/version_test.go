package cli_test

import (
	"regexp"
	"runtime/debug"
	"testing"

	"github.com/escapement-go/scheduler/internal/version"
)

func TestVersion_AddsReleaseWithoutChangingLines(t *testing.T) {
	withServer(t, func(sh *shell) {
		release := regexp.QuoteMeta(version.Release)
		stdout := sh.run("version", 0, `node is built with Escapement `+release)
		if !regexp.MustCompile(`^client:  \S+\nserver:  \S+$`).MatchString(stdout) {
			sh.Errorf("got %q, want one line each for the client and the server", stdout)
		}
		sh.run("version --json", 0, `"client": "\S+"`, `"server": "`+release, `"client_release": "`+release, `"server_release": "`+release)
	})
}

func TestVersion_KeepsRecordedModuleVersions(t *testing.T) {
	const root = "github.com/escapement-go/scheduler"
	const untagged = "v0.0.0-20261228073438-9bc8fd90759a"
	for main, want := range map[debug.Module]string{
		{Path: root, Version: "v0.5.0"}:            "v0.5.0",
		{Path: root, Version: untagged}:            untagged,
		{Path: root, Version: "(devel)"}:           "v" + version.Release + "+devel",
		{Path: root + "/ai"}:                       "v" + version.Release + "+devel",
		{Path: root + "-app", Version: "(devel)"}:  "(devel)",
		{Path: "example.com/a", Version: "v2.1.0"}: "v2.1.0",
	} {
		if got := version.Of(main); got != want {
			t.Errorf("%s@%s: got %q, want %q", main.Path, main.Version, got, want)
		}
	}
}
