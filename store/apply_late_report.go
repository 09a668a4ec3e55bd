package store

import "github.com/escapement-go/scheduler/internal/format"

// maxReportDelay is the longest delay (ns) after which a report counts as prompt. The
// leader's clock then gives the finish time, so that such times follow the log's order.
const maxReportDelay = int64(1e9)

// finishTime returns when the attempt of r that ended with rep finished, in ns wall. For a
// report that an outage delayed, that is the worker's time, unless its clock is evidently wrong.
func (s *stateMachineContext) finishTime(r *Run, rep *Report) int64 {
	plausible := rep.Started != 0 && rep.Finished >= max(rep.Started, r.Created)
	if plausible && rep.Finished < s.meta.Wall-maxReportDelay && format.LateReportKeepsTime.Open(s) {
		return rep.Finished
	}
	return s.meta.Wall
}
