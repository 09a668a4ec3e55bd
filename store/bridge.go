package store

import (
	"iter"

	"github.com/escapement-go/scheduler/internal/storebridge"
)

var _ = storebridge.Register(&storebridge.StoreOperations[State, Image, Run, Spec, TaskDefaults, Schedule, ScheduleQuery, ScheduleRef]{
	CheckRunChange: checkRunChange,
	PendingVariety: func(s *State) storebridge.PendingVariety { return varietyReader{s.queueTable} },
	UnsettledRuns: func(s *State, kind storebridge.Unsettled, sample int) []storebridge.UnsettledGroup {
		return s.unsettled[kind].summarize(sample)
	},
	Stopping:   func(s *State) storebridge.StoppingHandlers[Run, Schedule] { return s.stopping },
	Objectives: func(s *State) storebridge.Objectives { return objectiveReader{s} },

	MayLiftAttempts: (*Run).mayLiftAttempts,
	EndlessRetries:  func(s *State) storebridge.EndlessRetries { return retryReader{s} },

	Unreceived: func(r *Run) (failure string, since int64, final bool) {
		if oldest, final := oldestUnreceived(r); oldest != nil {
			return oldest.Error, oldest.Since, final
		}
		return "", 0, false
	},
	WithUnreceived: func(s *State) iter.Seq[*Run] { return s.runTable.withUnreceived() },

	TaskChanges: func(s *State) storebridge.TaskChanges { return taskChanges{s} },
	ReviewPlacements: func(s *State, presence func(uint64) storebridge.Presence) ([]storebridge.PlacementVerdict, bool) {
		return s.sessionTable.reviewPlacements(presence)
	},
	DisputedOptions: func(s *State, task string) []string { return s.sessionTable.disputedOptions(task) },
	Pinned:          (*TaskDefaults).pinned,

	ScheduleUrgency: scheduleUrgency,
	OlderRun:        blockingOlderRun,
	WithOlderRuns:   schedulesWithOlderRuns,
	SelectSchedules: selectSchedules,
	RestorablePage:  func(s *State, q *ScheduleQuery) ([]ScheduleRef, string) { return s.scheduleTable.restorablePage(q) },
	DeletionSize:    func(s *State, operation [16]byte) int { return s.scheduleTable.restorable.sizes[operation] },
	Tombstones: func(s *State, wall, elapsed int64) iter.Seq[storebridge.Tombstone] {
		return s.scheduleTable.describeTombstones(wall, elapsed)
	},
	FlushedSchedule: encodeFlushedSchedule,
	SetScheduleScan: func(img *Image, scan storebridge.ScheduleScan) { img.scanSchedules = scan },
})
