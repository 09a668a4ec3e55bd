// Package reconcile validates schedule definitions and keeps stored schedules in
// sync with declared ones.
//
// Definitions from Go options, files and APIs all pass the same validation. A
// [Reconciler] applies those declared in code at startup, and those declared in
// files whenever the files change.
package reconcile
