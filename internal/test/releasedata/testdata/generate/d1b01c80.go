package main

import (
	"slices"
	_ "unsafe" // for go:linkname

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/threshold"
)

//go:linkname minSealBytes github.com/escapement-go/scheduler/store/boltstore.minSealBytes
var minSealBytes *threshold.Limit

//go:linkname sealIdleSeconds github.com/escapement-go/scheduler/store/boltstore.sealIdleSeconds
var sealIdleSeconds *threshold.Limit

// History files are written after a second instead of ten minutes. threshold.Shrink
// would also make flushes so frequent that a kill leaves nothing only in the log.
func init() {
	*minSealBytes, *sealIdleSeconds = *threshold.New(64, 64), *threshold.New(1, 1)
}

func releaseOptions() []scheduler.Option {
	return slices.Concat(workflows(func(string) {}), level2Workflows(), level3Options(), level4Options(), []scheduler.Option{
		scheduler.WithQueue("limited", scheduler.Queue{Limit: 1}),
	})
}

func startWorkflows(s *scheduler.Scheduler, phase string) {
	await(func() bool { return s.Health(ctx).Level == 9 })
	if onlyInLog(phase) {
		go blockFlushes(s)
	}
	useLevel2(s, phase)
	reportCrashes(s, phase)
	useLevel4(s, phase) // before the history is sealed
	useLevel3(s, phase)
}
