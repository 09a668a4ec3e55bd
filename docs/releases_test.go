package docs_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/version"
)

var releaseRow = regexp.MustCompile("(?m)^\\| (\\d+\\.\\d+\\.\\d+) \\| `(\\w+)` \\| ([^|]+) \\| ([^|]+) \\|$")

func TestDocs_AgreeWithReleaseTable(t *testing.T) {
	rows := releaseRow.FindAllStringSubmatch(readProse(t, "compatibility.md"), -1)
	if len(rows) == 0 || rows[0][1] != version.Release {
		t.Fatalf("got the releases %q, want %s first", rows, version.Release)
	}
	want := func(file, text string) {
		t.Helper()
		if !strings.Contains(readProse(t, file), text) {
			t.Errorf("%s lacks %q", file, text)
		}
	}

	var baseline []string
	for _, row := range rows[:len(rows)-1] { // the first release has no upgrade notes and is no baseline
		want("../CHANGELOG.md", "\n## "+row[1]+"\n")
		want("upgrading.md", "\n## "+row[1]+"\n")
		if row[2] != "main" {
			baseline = append(baseline, row[2])
		}
	}
	want("../Makefile", "\nBASELINE ?= "+strings.Join(baseline, " ")+"\n")
	want("../python/pyproject.toml", `version = "`+rows[0][4]+`"`)
}
