package reconcile_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

func readDir(t *testing.T, files map[string]string) (*reconcile.DeclaredSchedules, error) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return shop.ReadFiles(dir)
}

func dailyFile(id, fields string) string {
	return fmt.Sprintf("schedules: [{id: %s, task: t, cron: '@daily', %s}]", id, fields)
}

func TestReadFiles_EquivalentSpellingsHashEqually(t *testing.T) {
	hash := func(text string) uint64 {
		set, err := readDir(t, map[string]string{"a.yaml": text})
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		return store.Sum(&set.Definitions[0].Schedule, nil)
	}
	const fields = "timeout: 90s, start: 2031-07-08T06:00:00Z"
	want := hash(dailyFile("a", fields))
	for _, text := range []string{
		dailyFile("a", "timeout: PT1M30S, start: 2031-07-08 08:00+02"),
		dailyFile("a", "<<: {id: other, "+fields+"}"),
		dailyFile("a", fields+", max_runs: 0.0, zone: null, end: ~, attempts: null, input: null, steps: null, except: null"),
		"$schema: s.json\nowner: null\n" + dailyFile("a", fields),
	} {
		if got := hash(text); got != want {
			t.Errorf("%q: hash %x, want %x", text, got, want)
		}
	}
}

func TestReadFiles_SelectsFilesByName(t *testing.T) {
	set, err := readDir(t, map[string]string{
		"a.yaml": dailyFile("a", ""), ".local.yml": dailyFile("b", ""), "C.YML": dailyFile("c", ""),
		"._a.yaml": "\x00\x05\x16\x07", ".#a.yaml": "lock",
	})
	if err != nil || len(set.Definitions) != 2 || len(set.Warnings) != 1 || filepath.Base(set.Warnings[0].Pos.File) != "C.YML" {
		t.Errorf("got %+v, %v, want two schedules and a warning about C.YML", set, err)
	}
}

func TestReadFiles_SummarizesErrors(t *testing.T) {
	_, err := readDir(t, map[string]string{
		"a.yaml": "schedules:\n" + strings.Repeat("- {id: a}\n", 100),
		"b.yaml": dailyFile("b", "dst: never"),
	})
	if !errors.Is(err, store.ErrInvalid) || strings.Count(err.Error(), "\n") != 20 || !strings.HasSuffix(err.Error(), "and 81 more") {
		t.Errorf("got %v, want 20 of 101 errors, wrapping all", err)
	}
}

func TestReadFiles_SharesCalendarData(t *testing.T) {
	set, err := readDir(t, map[string]string{
		"a.yaml": dailyFile("a", "except: [ics: h.ics]"), "b.yaml": dailyFile("b", "except: [ics: h.ics]"),
		"h.ics": "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART;VALUE=DATE:20310101\nEND:VEVENT\nEND:VCALENDAR\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	data := func(i int) *byte { return &set.Definitions[i].Schedule.Trigger.Except[0].ICS[0] }
	if data(0) != data(1) {
		t.Error("each schedule has its own copy of the calendar")
	}
}

func TestReadFiles_ExplainsPastedCron(t *testing.T) {
	for expr, want := range map[string]string{
		"15 2 * * * /bin/rotate":      `keep only "15 2 * * *"`,
		"15 2 * * mon root rotate -f": `keep only "15 2 * * mon"`,
		"15\u00a02 * * *":             "U+00A0",
		"0 15 2 * * mon fri":          "cron: parse", // dropping fields would change the meaning
		"0 15 2 * * mno":              "cron: parse",
	} {
		_, err := readDir(t, map[string]string{"a.yaml": fmt.Sprintf("schedules: [{id: a, task: t, cron: %q}]", expr)})
		if !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want ErrInvalid with %q", expr, err, want)
		}
	}
}

func TestReadFiles_SuggestsZone(t *testing.T) {
	for zone, want := range map[string]string{"america/new york": "writing America/New_York", "Asia/Beijing": "writing Asia/Shanghai"} {
		_, err := readDir(t, map[string]string{"a.yaml": dailyFile("a", "zone: "+zone)})
		if !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want ErrInvalid with %q", zone, err, want)
		}
	}
}
