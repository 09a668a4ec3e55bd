package cluster

import (
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"testing"
)

func TestRaftVersion_OnlyReviewedOnesAppendAsynchronously(t *testing.T) {
	linking := func(version string, replace *debug.Module) *debug.BuildInfo {
		return &debug.BuildInfo{Deps: []*debug.Module{{Path: raftModule, Version: version, Replace: replace}}}
	}
	own, _ := debug.ReadBuildInfo()
	for name, tc := range map[string]struct {
		info *debug.BuildInfo
		want bool
	}{
		"this test":      {own, true}, // or no test would cover asynchronous appends
		"reviewed":       {linking("v1.8.0", nil), true},
		"next patch":     {linking("v1.8.1", nil), false},
		"held back":      {linking("v1.9.0", &debug.Module{Path: raftModule, Version: "v1.7.3"}), true},
		"fork":           {linking("v1.7.3", &debug.Module{Path: "example.com/raft", Version: "v1.7.3"}), false},
		"no modules":     {new(debug.BuildInfo), false},
		"no information": {nil, false},
	} {
		if got := linksReviewedRaft(tc.info); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}

func TestRaftVersion_RequiredOneIsReviewed(t *testing.T) {
	text, err := os.ReadFile("../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	version := regexp.MustCompile(raftModule + ` (\S+)`).FindStringSubmatch(string(text))[1]
	if !slices.Contains(reviewedRaftVersions, version) {
		t.Errorf("go.mod requires Raft %s; review it as DESIGN.md describes, and add it to reviewedRaftVersions", version)
	}
}
