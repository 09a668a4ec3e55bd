package textparse_test

import (
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/textparse"
)

func TestDuration_AcceptsCommonSpellings(t *testing.T) {
	for _, text := range []string{"90s", "+1.5m", " 90s\n", "1m 30s", "90\u00a0s", "PT1M30S", "P0DT0H1.5M"} {
		if got, err := textparse.Duration(text); err != nil || got != 90*time.Second {
			t.Errorf("Duration(%q) = %v, %v, want 90s", text, got, err)
		}
	}
}

func TestDuration_SuggestsCorrection(t *testing.T) {
	for want, texts := range map[string][]string{
		"write 24h":   {"1d", "1 day", "P1D"},
		"write 36h":   {"1.5d", "1d 12h", "P1DT12H"},
		"write 336h":  {"2w", "P2W"},
		"such as 90s": {"", "5", "-1s", "1 30s", "1m s", "5M", "P1M", "P", "PT", "1,5h", "1:30", "9999999d"},
	} {
		for _, text := range texts {
			if _, err := textparse.Duration(text); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Duration(%q) = %v, want %q", text, err, want)
			}
		}
	}
}

func TestTime_AcceptsCommonSpellings(t *testing.T) {
	want := time.Date(2031, 7, 8, 6, 0, 0, 0, time.UTC)
	for _, text := range []string{
		"2031-07-08T06:00:00Z", "2031-07-08T6:00:00,0Z", "2031-07-08t06:00z", " 2031-07-08 06:00:00.000 UTC ",
		"2031-07-08 08:00:00+02", "2031-07-08 11:30:00 +0530", "2031-07-07 23:00-07:00",
	} {
		if got, err := textparse.Time(text); err != nil || !got.Equal(want) {
			t.Errorf("Time(%q) = %v, %v, want %v", text, got, err, want)
		}
	}
}

func TestTime_SuggestsCorrection(t *testing.T) {
	for text, want := range map[string]string{
		"2031-07-08":           "write 2031-07-08T00:00:00Z",
		"2031-07-08 06:00":     "write 2031-07-08T06:00:00Z",
		"2031-02-30T06:00:00Z": "out of range",
		"2031-07-08 06:00 CST": "such as",
		"07/08/2031":           "such as",
	} {
		if _, err := textparse.Time(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Time(%q) = %v, want %q", text, err, want)
		}
	}
}

func TestUTF8_ConvertsOrLocatesError(t *testing.T) {
	for _, c := range []struct {
		data, want string
		ok         bool
	}{
		{"é\ufffd", "é\ufffd", true},
		{"\ufeffé", "é", true},
		{"\xff\xfe\xe9\x00\x3d\xd8\x00\xde", "é😀", true},
		{"\xfe\xff\x00\xe9\xd8\x3d\xde\x00", "é😀", true},
		{"caf\xe9", "caf", false},
		{"a\x00b\x00", "a", false},
		{"\xff\xfea\x00b", "a", false},
		{"\xff\xfea\x00\x3d\xd8", "a", false},
		{"\xff\xfe\x3d\xd8a\x00", "", false},
		{"\xff\xfe\x00\x00a\x00\x00\x00", "", false},
	} {
		if got, err := textparse.UTF8([]byte(c.data)); string(got) != c.want || (err == nil) != c.ok {
			t.Errorf("UTF8(%q) = %q, %v, want %q, success %v", c.data, got, err, c.want, c.ok)
		}
	}
}
