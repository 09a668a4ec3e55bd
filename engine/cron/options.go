package cron

import (
	"fmt"
	"slices"
	"strings"
)

// DialectVersion is the latest version of the parsing rules. Each schedule stores
// its version in its [Dialect], so rule changes never affect existing schedules.
const DialectVersion = 1

// Dialect selects the syntax that an expression may use. It is a set of flags with
// a version in the top byte, and can be persisted as an integer. Version zero means
// the latest; see [Dialect.Pinned].
type Dialect uint32

// Dialect flags. The values are persisted and must not change.
const (
	// Seconds requires a leading seconds field.
	Seconds Dialect = 1 << iota
	// OptionalSeconds allows a leading seconds field.
	OptionalSeconds
	// Year requires a trailing year field.
	Year
	// OptionalYear allows a trailing year field.
	OptionalYear
	// NStep allows N/step, which runs from N to the end of the field.
	NStep
	// Wrap allows ranges that wrap around, such as 22-2.
	Wrap
	// Ext allows LW, L-n, L-nW and nL as days of the month.
	Ext
	// Hashed allows H, a stable value derived from the hash key.
	Hashed
	// Every allows "@every <Go duration>".
	Every
	// ZonePrefix allows a leading TZ=Area/City or CRON_TZ=Area/City, which
	// overrides the zone option.
	ZonePrefix
	// And requires both day fields to match if both are restricted. By default they
	// are ORed, unless the weekday field starts with +.
	And
	// quartzDays numbers weekdays 1-7 from Sunday and requires ? in one day field.
	quartzDays

	flagsEnd
)

// Dialect presets.
const (
	// Plain allows only five fields with names, lists, ranges, steps on wildcards
	// and ranges, L, nW and weekday#n, or a macro.
	Plain Dialect = 0
	// Standard, the default, is Plain with all backward-compatible extensions.
	Standard = NStep | Wrap | Ext | Hashed | Every | ZonePrefix
	// Quartz is the syntax of the Java Quartz scheduler: seconds first, weekdays
	// 1-7 from Sunday, ? in exactly one day field, and an optional year. Weekdays
	// with L or # cannot appear in a list.
	Quartz = Seconds | OptionalYear | NStep | Wrap | Ext | quartzDays
	// AWS is the syntax of Amazon EventBridge. It is like Quartz, but has no seconds
	// and requires the year. The fields may be wrapped in cron(...).
	AWS = Year | NStep | Wrap | Ext | quartzDays
)

const (
	versionShift = 24
	flagMask     = Dialect(1)<<versionShift - 1
)

// Version returns the dialect's version, or zero if it is not pinned.
func (d Dialect) Version() int { return int(d >> versionShift) }

// Has reports whether all flags of f are set in d.
func (d Dialect) Has(f Dialect) bool { return d&f&flagMask == f&flagMask }

// Pinned returns d with an explicit syntax version: the latest, if d has none.
// Persist the result, so that an upgrade does not change the dialect.
func (d Dialect) Pinned() Dialect {
	if d.Version() == 0 {
		d |= DialectVersion << versionShift
	}
	return d
}

func (d Dialect) isAWS() bool { return d.Has(AWS) && !d.Has(Seconds) }

func (d Dialect) fieldCounts() (minCount, maxCount int) {
	minCount, maxCount = 5, 5
	switch {
	case d.Has(Seconds):
		minCount, maxCount = minCount+1, maxCount+1
	case d.Has(OptionalSeconds):
		maxCount++
	}

	switch {
	case d.Has(Year):
		minCount, maxCount = minCount+1, maxCount+1
	case d.Has(OptionalYear):
		maxCount++
	}
	return minCount, maxCount
}

// flagNames[i] is the name of the [Dialect] flag 1<<i in messages and configuration.
var flagNames = [...]string{
	"seconds", "seconds?", "year", "year?", "n/step", "wrap", "ext", "hash", "every", "tz", "and", "quartz",
}

// ParseDialect parses a |-separated list of presets (plain, standard, quartz, aws) and
// flag names as printed by [Dialect.String], such as "standard|year?|and". The
// result has the latest version. The error is an *OptionError.
func ParseDialect(text string) (Dialect, error) {
	presets := map[string]Dialect{"plain": Plain, "standard": Standard, "quartz": Quartz, "aws": AWS}
	var d Dialect
	for name := range strings.SplitSeq(text, "|") {
		name = strings.TrimSpace(name)
		flags, known := presets[name]
		if at := slices.Index(flagNames[:], name); !known && at >= 0 {
			flags, known = 1<<at, true
		}

		if !known {
			return 0, &OptionError{Option: "dialect", Msg: fmt.Sprintf("unknown name %q: want plain, standard, quartz, aws, or a |-separated combination of these and %s",
				name, strings.Join(flagNames[:len(flagNames)-1], ", "))}
		}
		d |= flags
	}
	return d.Pinned(), nil
}

// String returns the version and the flags, for messages: "v1 seconds|wrap".
func (d Dialect) String() string {
	var names []string
	if d.isAWS() { // naming its flags would select the quartz preset
		names, d = append(names, "aws"), d&^AWS
	}
	for i, name := range flagNames {
		if d.Has(1 << i) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		names = append(names, "plain")
	}
	return fmt.Sprintf("v%d %s", d.Version(), strings.Join(names, "|"))
}

// DSTPolicy specifies how a schedule treats local times that a UTC offset change
// skips or repeats.
//
// It applies only to fixed times of day. An expression whose minute or hour field
// is * or */n always fires twice for a repeated time, and never for a skipped one.
type DSTPolicy uint8

// DST policies. The values are persisted and must not change.
const (
	// RunOnce, the default, fires skipped times once at the end of the gap, and
	// repeated times only at their first occurrence.
	RunOnce DSTPolicy = iota
	// Skip is like RunOnce, but skipped times do not fire.
	Skip
	// Shift is like RunOnce, but delays each skipped time by the gap's length.
	Shift
	// Both is like RunOnce, but repeated times fire twice.
	Both

	policiesEnd
)

// String returns the policy's name in lower case: "run-once", "skip", "shift", "both".
func (p DSTPolicy) String() string {
	names := [...]string{"run-once", "skip", "shift", "both"}
	if p >= policiesEnd {
		return fmt.Sprintf("dst-policy-%d", uint8(p))
	}
	return names[p]
}

// Options control how an expression is interpreted. They are plain data, and can be
// stored with it to rebuild the same schedule on any machine.
//
// The zero value parses Plain expressions in UTC.
type Options struct {
	// Zone is an IANA time zone name; "" means UTC. "Local" is rejected because it
	// depends on the machine.
	Zone string
	// Dialect is the allowed syntax. Zero is Plain, although [Parse] defaults to Standard.
	Dialect Dialect
	// DST is the policy for skipped and repeated local times.
	DST DSTPolicy
	// HashKey determines the value of H. It is usually the schedule's ID.
	HashKey string
}

// Option configures [Parse].
type Option func(*Options)

// WithZone sets the zone by its IANA name; the default is UTC.
func WithZone(name string) Option { return func(o *Options) { o.Zone = name } }

// WithDialect sets the dialect; the default is Standard.
func WithDialect(d Dialect) Option { return func(o *Options) { o.Dialect = d } }

// WithDST sets the daylight saving time policy; the default is RunOnce.
func WithDST(p DSTPolicy) Option { return func(o *Options) { o.DST = p } }

// WithHashKey sets the string that is hashed to pick a fixed value for H, as in
// "H 9 * * *". Without a key, an expression that uses H is an error.
func WithHashKey(key string) Option { return func(o *Options) { o.HashKey = key } }

func (o Options) validate() error {
	switch d := o.Dialect; {
	case d.Version() > DialectVersion:
		return &OptionError{Option: "dialect", Msg: fmt.Sprintf("version %d is newer than the latest supported version, %d", d.Version(), DialectVersion)}
	case d&flagMask >= flagsEnd:
		return &OptionError{Option: "dialect", Msg: fmt.Sprintf("unknown dialect flags %#x", uint32(d&flagMask&^(flagsEnd-1)))}
	case o.DST >= policiesEnd:
		return &OptionError{Option: "dst", Msg: fmt.Sprintf("unknown DST policy %d", o.DST)}
	}
	return nil
}
