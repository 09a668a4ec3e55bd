package telemetry

import "time"

// A histogramSample is a measurement waiting to be recorded in a histogram. Samples
// are queued because recording calls the application's metrics provider, which may block.
type histogramSample struct {
	histogram histogramID
	value     int64         // nanoseconds, bytes or a count
	series    *metricSeries // nil if the histogram has no attributes
}

// At most maxSamples measurements wait to be added to the histograms. Further ones are
// dropped; counters are unaffected.
const (
	maxSamples       = 1 << 16
	sampleBatchDelay = 100 * time.Millisecond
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
	switch s.histogram {
	case runWait:
		m.wait.Record(noSpan, seconds, s.series.recordOptions...)
	case startLateness:
		m.lateness.Record(noSpan, seconds, s.series.recordOptions...)
	case attemptDuration:
		m.attemptTime.Record(noSpan, seconds, s.series.recordOptions...)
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
