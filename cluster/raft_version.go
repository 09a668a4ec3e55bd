package cluster

import (
	"cmp"
	"runtime/debug"
	"slices"
)

const raftModule = "github.com/hashicorp/raft"

// reviewedRaftVersions are those for which the argument under "Asynchronous appends" in
// DESIGN.md has been checked. An application's go.mod can select any other.
var reviewedRaftVersions = []string{"v1.7.3", "v1.8.0"}

// linksReviewedRaft reports whether a program is known to link one of reviewedRaftVersions.
// info may be nil.
func linksReviewedRaft(info *debug.BuildInfo) bool {
	if info == nil {
		return false
	}
	for _, dep := range info.Deps {
		if dep.Path == raftModule {
			linked := cmp.Or(dep.Replace, dep)
			return linked.Path == raftModule && slices.Contains(reviewedRaftVersions, linked.Version)
		}
	}

	// Test binaries list no dependencies. This module's own go.mod selects a reviewed version.
	return info.Main.Path == "github.com/escapement-go/scheduler"
}
