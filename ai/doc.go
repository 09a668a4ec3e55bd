// Package ai is the advisor. It reads what a scheduler has recorded, says what is wrong, foretells load, and proposes changes.
//
// Statistics do this alone: without a model and without a network there are [Advisor.Findings], [Advisor.Analyze],
// [Advisor.Forecast] and proposals. A language model, where one is configured, finds its way through the same facts and puts them
// into words ([Advisor.Ask]).
//
// There is one way to change anything, a [Proposal]:
//
//	Open ── Approve ─▶ Watched ── no worse ─▶ Kept          Open ─▶ Rejected, Expired or Stale
//	                      └────── worse ────▶ Reverted
//
// A person approves exactly what was shown. It is applied only to the version of the schedule that it was made for, watched
// afterwards, and taken back if it has made things worse. A model has no other hand.
//
// Nothing of it is in the path of a run.
//
// # Compatibility
//
// Programs written against a release of this package keep working, and data
// stored by a release opens in every later one. See docs/compatibility.md.
package ai
