package cron_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

// Each block of the golden file is "expression | zone | policy", followed by the
// findings for 2024 and 2025.
func TestExpr_Lint(t *testing.T) {
	const file = "testdata/lint.txt"
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	policies := map[string]cron.DSTPolicy{"run-once": cron.RunOnce, "skip": cron.Skip, "shift": cron.Shift, "both": cron.Both}
	from, to := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var got strings.Builder
	for block := range strings.SplitSeq(strings.TrimSpace(string(data)), "\n\n") {
		head, _, _ := strings.Cut(block, "\n")
		parts := strings.Split(head, " | ")
		e, err := cron.Parse(parts[0], cron.WithDialect(describeDialect), cron.WithZone(parts[1]), cron.WithDST(policies[parts[2]]))
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(&got, head)
		for _, f := range e.Lint(from, to) {
			fmt.Fprintln(&got, f)
			if f.Text == "" || f.Rule == "" {
				t.Errorf("%s: incomplete finding %#v", head, f)
			}
		}
		fmt.Fprintln(&got)
	}
	golden.Check(t, file, got.String())
}

// 2 is Monday in Quartz and Tuesday in other dialects.
func TestLint_FlagsQuartzWeekdayNumbers(t *testing.T) {
	from, to := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		expr    string
		dialect cron.Dialect
		want    string // suggested replacement; "" for no finding
	}{
		{"0 0 9 ? * 2", cron.Quartz, "MON"},
		{"CRON_TZ=Asia/Tokyo 0 0 9 ? * 2-6", cron.Quartz | cron.ZonePrefix, "MON-FRI"},
		{"0 0 9 ? * MON,4", cron.Quartz, "MON,WED"},
		{"0 0 9 ? * 6#3", cron.Quartz, "FRI#3"},
		{"0 0 9 ? * 6L 2025", cron.Quartz, "FRI#L"},
		{"0 0 9 ? * MON#2", cron.Quartz, ""},
		{"0 0 9 ? * */2", cron.Quartz, ""},
		{"0 0 9 ? * H(2-6)", cron.Quartz | cron.Hashed, ""},
		{"0 0 9 2 * ?", cron.Quartz, ""},
		{"@daily", cron.Quartz, ""},
		{"0 9 * * 2", cron.Standard, ""},
	} {
		e, err := cron.Parse(c.expr, cron.WithDialect(c.dialect), cron.WithHashKey("k"))
		if err != nil {
			t.Errorf("%q: %v", c.expr, err)
			continue
		}
		var texts []string
		for _, f := range e.Lint(from, to) {
			if f.Rule == cron.RuleWeekday {
				texts = append(texts, f.Text)
			}
		}
		got := strings.Join(texts, "")
		if c.want == "" && got != "" || c.want != "" && !strings.HasSuffix(got, ": write "+c.want+" to avoid confusion") {
			t.Errorf("%q: got %q, want %q", c.expr, got, c.want)
		}
	}
}

func TestLint_WarnsOfStepAfterNameInQuartz(t *testing.T) {
	from := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		expr    string
		dialect cron.Dialect
		want    []cron.Field
	}{
		{"0 0 9 ? * MON/2", cron.Quartz, []cron.Field{cron.FieldDayOfWeek}},
		{"0 0 9 1 feb,jan/3 ? 2024", cron.Quartz, []cron.Field{cron.FieldMonth}},
		{"0 0 9 ? JAN-JUN/2 MON-FRI/2", cron.Quartz, []cron.Field{cron.FieldMonth, cron.FieldDayOfWeek}},
		{"0 0 9 ? */3 2-6/2", cron.Quartz, nil},
		{"0 0 9 ? JAN MON-FRI", cron.Quartz, nil},
		{"0 0 9 ? * H(2-6)/2", cron.Quartz | cron.Hashed, nil},
		{"0 9 * * MON-FRI/2", cron.Standard, nil},
	} {
		var got []cron.Field
		for _, f := range cron.MustParse(c.expr, cron.WithDialect(c.dialect), cron.WithHashKey("k")).Lint(from, from.AddDate(1, 0, 0)) {
			if f.Rule == cron.RuleNamedStep {
				got = append(got, f.Field)
			}
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%q: fields differ (-want +got):\n%s", c.expr, diff)
		}
	}
}

func TestLint_ReportsTransitionTimes(t *testing.T) {
	e := cron.MustParse("30 1 * * *", cron.WithZone("America/New_York"))
	from, to := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	found := e.Lint(from, to)
	if len(found) != 1 || found[0].Rule != cron.RuleOverlap {
		t.Fatalf("got %v, want one overlap", found)
	}
	want := []time.Time{time.Date(2024, 11, 3, 6, 0, 0, 0, time.UTC), time.Date(2025, 11, 2, 6, 0, 0, 0, time.UTC)}
	if diff := cmp.Diff(want, found[0].Times); diff != "" {
		t.Errorf("times differ (-want +got):\n%s", diff)
	}
}
