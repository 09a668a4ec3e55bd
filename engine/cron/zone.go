package cron

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // fallback for systems without a zone database

	"github.com/escapement-go/scheduler/internal/message"
)

// A zoneOffsetTable lists a time zone's UTC offsets over the supported years, in
// order. It is immutable and shared.
type zoneOffsetTable struct {
	loc     *time.Location
	periods []zoneOffsetPeriod
}

// A zoneOffsetPeriod is a span of time in which a zone's UTC offset is constant. It
// ends where the next period starts. At its start, the clocks moved forward (a gap)
// or back (an overlap) from the local time prevEnd:
//
//	gap:      local times [prevEnd, start+offset) are skipped
//	overlap:  local times [start+offset, prevEnd) are repeated
type zoneOffsetPeriod struct {
	start   int64 // Unix seconds; distantPast for the first period
	prevEnd int64 // highest local time reached before start, exclusive
	offset  int64 // seconds east of UTC
}

const (
	// unixStart and unixEnd bound the supported years in any zone.
	unixStart = -2 * daySeconds
	unixEnd   = localEnd + 2*daySeconds

	distantPast   = math.MinInt64 / 4
	distantFuture = math.MaxInt64 / 4
)

func (z *zoneOffsetTable) periodAt(t int64) int {
	lo, hi := 0, len(z.periods)
	for hi-lo > 1 {
		mid := int(uint(lo+hi) >> 1)
		if z.periods[mid].start <= t {
			lo = mid
		} else {
			hi = mid
		}
	}
	return lo
}

// periodAtLocal returns the index of the UTC offset period that contains local time l. If
// DST repeats l, it returns the earlier period. If DST skips l, it returns the
// period after the gap.
func (z *zoneOffsetTable) periodAtLocal(l int64) int {
	lo, hi := 0, len(z.periods)
	for hi-lo > 1 {
		mid := int(uint(lo+hi) >> 1)
		if z.periods[mid].prevEnd <= l {
			lo = mid
		} else {
			hi = mid
		}
	}
	return lo
}

// endLocal returns the local time at which the kth UTC offset period ends, exclusive.
func (z *zoneOffsetTable) endLocal(k int) int64 {
	if k+1 == len(z.periods) {
		return distantFuture
	}
	return z.periods[k+1].start + z.periods[k].offset
}

func (p zoneOffsetPeriod) startLocal() int64 { return p.start + p.offset }

// newZoneOffsetTable builds the table of loc's UTC offsets, using a few hundred lookups.
func newZoneOffsetTable(loc *time.Location) *zoneOffsetTable {
	z := &zoneOffsetTable{loc: loc}
	t := time.Unix(unixStart, 0).In(loc)
	_, offset := t.Zone()
	start, prevEnd := int64(distantPast), int64(distantPast)

	for {
		z.periods = append(z.periods, zoneOffsetPeriod{start: start, prevEnd: prevEnd, offset: int64(offset)})
		end, next, ok := offsetEnd(t, offset)
		if !ok {
			return z
		}

		start = end.Unix()
		prevEnd = max(prevEnd, start+int64(offset))
		t, offset = end, next
	}
}

// offsetEnd returns the first instant after t at which the offset changes from off,
// and the new offset. ok is false if there is none before unixEnd.
//
// time.Time.ZoneBounds alone is insufficient. It also stops where only the zone's
// name changes, and past the database's last transition it can return an end before
// t (Pacific/Auckland on 2040-12-31).
func offsetEnd(t time.Time, off int) (end time.Time, next int, ok bool) {
	for {
		_, end := t.ZoneBounds()
		if end.IsZero() {
			return end, 0, false
		}

		probe := !end.After(t)
		if probe {
			end = t.Add(time.Hour)
		}

		if end.Unix() >= unixEnd {
			return end, 0, false
		}

		if _, next := end.Zone(); next != off {
			if probe {
				end = findOffsetChange(t, end, off)
			}
			return end, next, true
		}

		t = end
	}
}

// findOffsetChange returns the first whole second in (lo, hi] whose offset is not off.
func findOffsetChange(lo, hi time.Time, off int) time.Time {
	for hi.Sub(lo) > time.Second {
		mid := lo.Add(hi.Sub(lo) / 2).Truncate(time.Second)
		if _, o := mid.Zone(); o == off {
			lo = mid
		} else {
			hi = mid
		}
	}
	return hi
}

var (
	utc = newZoneOffsetTable(time.UTC)

	// zoneCache caches tables, which are expensive to build. It holds only valid names,
	// so the zone database bounds its size.
	zoneCache sync.Map // name → *zoneOffsetTable
)

// loadZone returns the named zone, or a *ZoneError whose Pos is pos.
func loadZone(name string, pos int) (*zoneOffsetTable, error) {
	if name == "" || name == "UTC" {
		return utc, nil
	}

	if z, ok := zoneCache.Load(name); ok {
		return z.(*zoneOffsetTable), nil
	}
	if msg, hint := checkZoneName(name); msg != "" {
		return nil, &ZoneError{Zone: name, Pos: pos, Msg: msg, Hint: hint}
	}

	name = strings.Clone(name) // the cache outlives the caller's buffer
	loc, err := time.LoadLocation(name)
	if err != nil {
		return nil, &ZoneError{Zone: name, Pos: pos, Msg: message.ZoneUnknown, Hint: zoneHint(name)}
	}

	z, _ := zoneCache.LoadOrStore(name, newZoneOffsetTable(loc))
	return z.(*zoneOffsetTable), nil
}

// checkZoneName returns a message if name is malformed or machine-dependent.
func checkZoneName(name string) (msg, hint string) {
	switch name {
	case "Local", "localtime", "posixrules", "Factory":
		return message.ZoneMachineDependent, message.HintZoneName
	}
	if strings.HasPrefix(name, "right/") || strings.HasPrefix(name, "posix/") {
		return message.ZoneNotPortable, fmt.Sprintf(message.HintRemove, name[:6])
	}
	// The file system would accept doubled slashes, giving one zone many names.
	if len(name) > 64 || strings.ContainsFunc(name, invalidZoneChar) || strings.Contains("/"+name+"/", "//") {
		return message.ZoneUnknown, zoneHint(name)
	}
	return "", ""
}

func invalidZoneChar(r rune) bool {
	switch {
	case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		return false
	default:
		return !strings.ContainsRune("_+-/", r)
	}
}

func zoneHint(name string) string {
	rest := strings.TrimPrefix(strings.TrimPrefix(strings.ToUpper(name), "UTC"), "GMT")
	switch suggestion := respellZone(name); {
	case rest == "" || rest == "Z":
		return fmt.Sprintf(message.HintUse, "UTC")
	case rest[0] == '+' || rest[0] == '-' || rest[0] >= '0' && rest[0] <= '9':
		return message.HintZoneOffset
	case suggestion != "":
		return fmt.Sprintf(message.HintUse, suggestion)
	default:
		return message.HintZoneName
	}
}

// zoneCapitals matches the parts of a lowercased time zone name to capitalize.
var zoneCapitals = regexp.MustCompile(`^us/.|/gmt|/utc|(^|[/_])[a-z]`)

// respellZone returns the Area/City name that differs from name only in case or
// spacing, or "" if there is none.
func respellZone(name string) string {
	name = strings.ToLower(strings.Join(strings.Fields(name), "_"))
	if name = zoneCapitals.ReplaceAllStringFunc(name, strings.ToUpper); name == "Asia/Beijing" {
		return "Asia/Shanghai" // the IANA name of Beijing time
	}
	if !strings.Contains(name, "/") || strings.Contains(name, "//") || strings.ContainsFunc(name, invalidZoneChar) {
		return ""
	}
	if _, err := time.LoadLocation(name); err != nil {
		return ""
	}
	return name
}
