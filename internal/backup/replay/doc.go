// Package replay has a scheduler decide once more what was decided before. So a release is tried against what has happened in
// production, before it is rolled out.
//
// A [Story] is what a log tells of some time: which calls came and when, how long each attempt took and how it ended, and what became of
// all ticks and runs. A [Player] makes the calls again at their times, on a scheduler without a log. In the place of handlers it has
// stand-ins, which take as long and end as the attempts did. What the scheduler decides, it decides again: ticks, leases, retries, expiry.
// [Story.Differences] says what has come out otherwise.
package replay
