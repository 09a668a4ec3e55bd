// Package cron parses and evaluates cron expressions. Results depend only on the
// expression, its [Options], the given instant and the time zone database.
//
//	e, err := cron.Parse("0 9 * * MON-FRI", cron.WithZone("Asia/Shanghai"))
//	next := e.Next(time.Now())
//
// # Syntax
//
// The fields are minute, hour, day of month, month and day of week, separated by
// spaces or tabs. A [Dialect] can add leading seconds and a trailing year.
//
//	n, n-m, a,b,c   value, range, list
//	*, ?            any value; ? only in a day field
//	*/n, n-m/s      step through the field or a range
//	n/s             (NStep) step from n to the end of the field
//	22-2            (Wrap) 22, 23, 0, 1, 2
//	L, L-n          last day of the month; (Ext) n days before it
//	nL              (Ext) the nth, or the last day of a shorter month
//	nW              working day nearest to the nth, in the same month
//	LW, L-nW        (Ext) working day nearest to L or L-n
//	FRI#2, FRIL     second Friday of the month; last Friday (also FRI#L)
//	H, H(n-m), H/n  (Hashed) value or step offset derived from the hash key
//	@daily          also @yearly, @monthly, @weekly, @hourly; (Every) @every 90m
//
// Months and weekdays accept case-insensitive three-letter names. Both 0 and 7 are
// Sunday. Steps restart with their field: */7 minutes is 0, 7, … 56, then 0, and
// */90 minutes matches only 0. If both day fields are restricted, a day matches
// when either does, as in Vixie cron. A + before the weekday field, or the And
// dialect, requires both. Years range from 1970 to 2199; a search beyond them
// returns the zero Time.
//
// # Daylight saving time
//
// An expression whose minute or hour field is * or */n follows elapsed time: it
// fires whenever the local time matches, including in a repeated hour.
//
// Other expressions specify fixed times of day. By default ([RunOnce]), a skipped
// time fires right after the transition (02:30 fires at 03:00), and a repeated time
// fires only at its first occurrence. All skipped times, and any regular firing at
// the end of the gap, merge into one firing. This follows ISC cron, whereas
// robfig/cron drops skipped times and fires repeated ones twice. [Skip], [Shift]
// and [Both] are the alternatives.
//
// # Time zones
//
// Zones are resolved at parse time. An unknown or machine-dependent zone ("Local")
// is a [*ZoneError], never a fallback to UTC. The package embeds time/tzdata (about
// 450 KB) for systems without a zone database. Because zone rules change, nodes
// that must agree on a firing should compute it once and share the result.
//
// # Performance
//
// Next and Prev search bit masks field by field, do not allocate, and visit each
// year at most once. The first use of a zone builds its transition table, which
// takes about a millisecond and 25 KB.
package cron
