package store

import (
	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/format"
)

// checkpoint stores a running attempt's checkpoint. Progress resets the run's crash
// and interruption counts.
func (h *attemptCommandHandler) checkpoint(c *Checkpoint) Result {
	r := h.runs.leasedRun(c.Run, c.Fence)
	if r == nil {
		return Result{Code: CodeStale, Run: c.Run}
	}
	n := r.mutableCopy()
	n.More.Checkpoint = nilIfEmpty(c.Data)
	n.Crashes, n.Interrupts = 0, 0

	// Compare with the start of the attempt rather than the previous checkpoint. A
	// handler that starts over and repeats its checkpoints has not advanced either.
	if format.CheckpointProgress.Open(h) {
		p := r.attemptProgress()
		if p.Sum = checkpointSum(c.Data); p.Sum == p.StartSum {
			n.Crashes, n.Interrupts = p.Crashes, p.Interrupts
		}
		n.More.Progress = &p
	}
	h.runs.checkpointStreams(r, len(c.Data) > 0)
	h.runs.publish(r, &n, EventCheckpointed)
	return Result{}
}

func checkpointSum(data []byte) uint64 { return xxhash.Sum64(data) }

// attemptProgress returns the checkpoint progress of r's current attempt.
func (r *Run) attemptProgress() CheckpointProgress {
	var p CheckpointProgress
	if r.More != nil && r.More.Progress != nil {
		p = *r.More.Progress
	}
	if p.Fence == r.Fence {
		return p
	}
	return CheckpointProgress{Sum: p.Sum, Fence: r.Fence, StartSum: p.Sum, Crashes: r.Crashes, Interrupts: r.Interrupts}
}

// resetCrashes records progress other than a checkpoint, which an unchanged checkpoint
// must not revert. r must come from [Run.mutableCopy].
func (r *Run) resetCrashes() {
	r.Crashes = 0
	r.More.Quarantine = nil
	if p := r.More.Progress; p != nil && p.Crashes > 0 {
		r.More.Progress = new(*p)
		r.More.Progress.Crashes = 0
	}
}
