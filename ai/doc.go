// Package ai provides an advisor that analyzes a scheduler's history, reports
// problems, forecasts load and proposes changes.
//
// [Advisor.Findings], [Advisor.Analyze], [Advisor.Forecast] and proposals are
// statistical and need no model or network access. An optional language model
// answers questions from the same data; see [Advisor.Ask].
//
// Every change, including one from a model, goes through a [Proposal]:
//
//	Open ── Approve ─▶ Watched ── no regression ─▶ Kept
//	  │                   └─────── regression ───▶ Reverted
//	  └─▶ Rejected, Withdrawn, Expired or Stale
//
// A proposal is applied exactly as reviewed, and only to the schedule version it
// was created for. The advisor is never on the execution path of a run.
//
// # Compatibility
//
// Programs written against a release of this package keep working, and data stored
// by a release opens in every later one. See [docs/compatibility.md].
//
// [docs/compatibility.md]: https://github.com/escapement-go/scheduler/blob/main/docs/compatibility.md
package ai
