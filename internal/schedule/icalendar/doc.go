// Package icalendar reads iCalendar files (RFC 5545) as sets of time ranges.
//
// It works in two stages. [Import] runs once, when a user supplies a file. It
// applies overrides, cancellations and filters, repairs the quirks of common
// exporters, and writes a small iCalendar file that holds only times. That file is
// replicated with the schedule, and [ExpandedCalendarCache.Load] evaluates it on every node.
//
// Only the first stage may change between releases. The second must give the same
// ticks on old and new nodes, including for files that earlier releases stored
// verbatim.
package icalendar
