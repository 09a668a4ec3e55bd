// Package reconcile knows how a schedule is defined, and keeps the declared ones in force.
//
// A [Definition] comes from Go options, from a file, from the HTTP API or from another process. The rules that its data must
// obey are here, so that all of them get the same errors. A [Keeper] puts definitions in force: from a call once, from
// the application's code at each start, and from files whenever the files change.
package reconcile
