package breakage

import (
	"log/slog"
	"sync"
	"time"
)

// progressInterval is the time between a check's progress messages.
const progressInterval = 2 * time.Second

const (
	keyStage     = "stage"
	keyDone      = "done"
	keyTotal     = "total"
	keyAsOf      = "as_of"
	keyRuns      = "unfinished_runs"
	keySchedules = "schedules"
	keyExamined  = "examined"
	keySkipped   = "skipped"
	keyReason    = "reason"
)

// A Progress logs the stage of a check periodically, so a short check logs none. It is safe
// for concurrent use.
type Progress struct {
	log     *slog.Logger
	stop    chan struct{}
	running sync.WaitGroup

	mu          sync.Mutex
	stage       string
	done, total int64
}

// StartProgress starts to log. The caller must call Stop.
func StartProgress(log *slog.Logger) *Progress {
	p := &Progress{log: log, stop: make(chan struct{}), stage: "opening the source"}
	p.running.Go(func() {
		ticker := time.NewTicker(progressInterval)
		defer ticker.Stop()
		for {
			select {
			case <-p.stop:
				return
			case <-ticker.C:
				p.log.Info("checking", p.attrs()...)
			}
		}
	})
	return p
}

func (p *Progress) attrs() []any {
	p.mu.Lock()
	defer p.mu.Unlock()
	attrs := []any{keyStage, p.stage}
	if p.done > 0 {
		attrs = append(attrs, keyDone, p.done)
	}
	if p.total > 0 {
		attrs = append(attrs, keyTotal, p.total)
	}
	return attrs
}

// Set replaces the stage. total is 0 if it is unknown.
func (p *Progress) Set(stage string, done, total int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stage, p.done, p.total = stage, done, total
}

// Loaded logs the size and age of the data, so that an outdated or incomplete source is noticed. wall is
// the time of its last change, in ns.
func (p *Progress) Loaded(wall int64, runs, schedules int, warnings []string) {
	p.log.Info("stored work loaded", keyAsOf, time.Unix(0, wall).UTC().Format(time.RFC3339), keyRuns, runs, keySchedules, schedules)
	for _, w := range warnings {
		p.log.Warn("the backup is incomplete", keyReason, w)
	}
}

// Finished logs how much the check has covered.
func (p *Progress) Finished(t *Tally) {
	p.log.Info("stored work checked", keyExamined, t.Examined, keySkipped, t.Skipped)
}

// Stop ends the logging.
func (p *Progress) Stop() {
	close(p.stop)
	p.running.Wait()
}
