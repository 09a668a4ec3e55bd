// Package replay repeats recorded scheduling decisions, to test a release against
// production traffic.
//
// A [Trace] is extracted from the log: the external calls, each attempt's duration
// and result, and the outcomes of ticks and runs. A [TracePlayer] repeats the calls on
// an offline scheduler, whose simulated workers reproduce the attempts. The
// dispatcher decides ticks, leases, retries and expiry afresh, and
// [Trace.Differences] reports what changed.
package replay
