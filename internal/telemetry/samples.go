package telemetry

import "time"

// A histogramSample is a measurement waiting to be recorded in a histogram. Samples
// are queued because recording calls the application's metrics provider, which may block.
type histogramSample struct {
	of    histogramID
	value int64         // nanoseconds, bytes or a count
	with  *metricSeries // nil if the histogram has no attributes
}

// Samples beyond maxSamples are dropped from the histograms; counters are unaffected.
const (
	maxSamples = 1 << 16
	gatherFor  = 100 * time.Millisecond
)

type histogramID uint8

const (
	runWait histogramID = iota
	startLateness
	attemptDuration
	reportDelay
	commitDuration
	flushDuration
	commitCommands
	commitBytes
	flushedRows
)

func (m *metricRegistry) record(s histogramSample) {
	seconds := time.Duration(s.value).Seconds()
	switch s.of {
	case runWait:
		m.wait.Record(noSpan, seconds, s.with.record...)
	case startLateness:
		m.lateness.Record(noSpan, seconds, s.with.record...)
	case attemptDuration:
		m.attemptTime.Record(noSpan, seconds, s.with.record...)
	case reportDelay:
		m.reportTime.Record(noSpan, seconds)
	case commitDuration:
		m.commitTime.Record(noSpan, seconds)
	case flushDuration:
		m.flushTime.Record(noSpan, seconds)
	case commitCommands:
		m.batchSize.Record(noSpan, s.value)
	case commitBytes:
		m.entrySize.Record(noSpan, s.value)
	case flushedRows:
		m.flushRows.Record(noSpan, s.value)
	}
}
