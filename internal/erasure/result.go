package erasure

import (
	"fmt"
	"strings"
)

// A Result has the fields of scheduler.Erasure.
type Result struct {
	Schedules, Versions, Canceled, Runs int
	Settings                            bool
	Remaining                           []Leftover
	UnpurgedSites                       []string
}

// A Leftover is a group of items that remain for one reason. It is an alias, so that a
// [Result] converts to the public type.
type Leftover = struct {
	Kind     string
	Reason   string
	Count    int
	Examples []string
	Pending  bool
}

// The kinds of leftovers. They are public; see [docs/reference/retention.md].
//
// [docs/reference/retention.md]: https://github.com/escapement-go/scheduler/blob/main/docs/reference/retention.md
const (
	kindDeclaredSchedule  = "declared_schedule"
	kindNewSchedule       = "new_schedule"
	kindScheduleStep      = "schedule_step"
	kindCanary            = "canary"
	kindUnfinished        = "unfinished"
	kindUndeleted         = "undeleted"
	kindForeignStep       = "foreign_step"
	kindSiteOffline       = "site_offline"
	kindSiteUnconfirmed   = "site_unconfirmed"
	kindDeclaredSettings  = "declared_settings"
	kindInheritedSettings = "inherited_settings"
	kindCorrupt           = "corrupt"
	kindUnchecked         = "unchecked"
)

const (
	maxExamples  = 5
	maxDescribed = 10 // groups in an error's text
)

func describe(left []Leftover) string {
	var parts []string
	for _, l := range left[:min(len(left), maxDescribed)] {
		parts = append(parts, fmt.Sprintf("%s (%d)", l.Reason, l.Count))
	}
	if more := len(left) - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return "data remains: " + strings.Join(parts, "; ")
}
