package ai

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A change to a declared schedule is lost when its declaration next changes, so
// proposals include the equivalent Go code and schedule file fields.

// goOptions maps common schedule fields to a format string for the Go code that sets it.
var goOptions = map[string]string{
	"timeout":        "scheduler.Timeout(%s)",
	"expire_after":   "scheduler.ExpireAfter(%s)",
	"jitter":         "scheduler.Jitter(%s)",
	"overlap":        "scheduler.Overlap(%s)",
	"cron":           "scheduler.Cron(%s)",
	"every":          "scheduler.Every(%s)",
	"after":          "scheduler.After(%s)",
	"zone":           "scheduler.Zone(%s)",
	"attempts":       "scheduler.Backoff{Attempts: %s}",
	"backoff":        "scheduler.Backoff{Initial: %s}",
	"max_backoff":    "scheduler.Backoff{Max: %s}",
	"catch_up":       "scheduler.CatchUp{Policy: %s}",
	"catch_up_age":   "scheduler.CatchUp{MaxAge: %s}",
	"catch_up_count": "scheduler.CatchUp{MaxCount: %s}",
	"catch_up_pace":  "scheduler.CatchUp{Pace: %s}",
}

// goConstants maps a schedule field and its value, such as "timeout none", to the
// Go constant for that value.
var goConstants = map[string]string{
	"timeout none": "scheduler.NoTimeout", "attempts unlimited": "scheduler.Unlimited", "overlap skip": "scheduler.OverlapSkip",
	"catch_up latest": "scheduler.CatchUpLatest", "catch_up none": "scheduler.CatchUpNone", "catch_up all": "scheduler.CatchUpAll",
}

// declarationHints formats changed schedule fields as Go options and as schedule
// file entries, for the user to copy.
func declarationHints(set map[string]json.RawMessage) []Fact {
	var code, file []string
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if string(set[name]) == "null" {
			code, file = append(code, "no "+name), append(file, "no "+name)
			continue
		}
		entry := name + ": " + string(set[name])
		file = append(file, entry)
		if format, known := goOptions[name]; known {
			code = append(code, fmt.Sprintf(format, goValue(name, set[name])))
		} else {
			code = append(code, "the option for "+entry)
		}
	}
	return []Fact{{"also update the code", strings.Join(code, ", ")}, {"or the schedule file", strings.Join(file, ", ")}}
}

func goValue(name string, value json.RawMessage) string {
	var text string
	if json.Unmarshal(value, &text) != nil {
		return string(value) // a number
	}
	if d, err := time.ParseDuration(text); err == nil {
		return goDuration(d)
	}
	if n, queue := strings.CutPrefix(text, "queue("); queue {
		return "scheduler.OverlapQueue(" + n
	}
	return cmp.Or(goConstants[name+" "+text], strconv.Quote(text))
}

func goDuration(d time.Duration) string {
	for _, unit := range []struct {
		name string
		of   time.Duration
	}{{"Hour", time.Hour}, {"Minute", time.Minute}, {"Second", time.Second}, {"Millisecond", time.Millisecond}} {
		if d%unit.of == 0 {
			return fmt.Sprintf("%d * time.%s", d/unit.of, unit.name)
		}
	}
	return fmt.Sprintf("%d * time.Nanosecond", d)
}
