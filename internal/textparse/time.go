package textparse

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// timestamp captures the date, hour and minute, seconds, UTC designator, offset
// hours and offset minutes.
var timestamp = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)(?:[T ](\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)? ?(?:(Z|UTC)|([+-]\d\d)(?::?(\d\d))?)?)?$`)

// Time parses an RFC 3339 time and the variants that YAML and SQL databases use:
// a space for the T, omitted seconds, and offsets such as +01, +0100 or UTC. The
// offset is required.
func Time(text string) (time.Time, error) {
	m := timestamp.FindStringSubmatch(strings.ToUpper(collapseSpace(text)))
	if m == nil {
		return time.Time{}, fmt.Errorf("%.64q is not a time such as 2026-01-31T09:00:00Z", text)
	}

	local, offset := m[1]+"T"+cmp.Or(m[2], "00:00")+cmp.Or(m[3], ":00"), "Z"
	if m[5] != "" {
		offset = m[5] + ":" + cmp.Or(m[6], "00")
	}
	t, err := time.Parse(time.RFC3339, local+offset)
	switch {
	case err != nil:
		return time.Time{}, fmt.Errorf("%.64q is not a time: the date, time of day or offset is out of range", text)
	case m[4] == "" && m[5] == "":
		return time.Time{}, fmt.Errorf("%.64q has no UTC offset: write %s for UTC, or replace Z with an offset such as +01:00", text, t.Format(time.RFC3339Nano))
	}
	return t, nil
}

func collapseSpace(text string) string { return strings.Join(strings.Fields(text), " ") }
