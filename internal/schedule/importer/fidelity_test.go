package importer_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/schedule/importer"
)

// summary imports a file and describes the result: the state of each job, then the
// error, the issues and the generated files.
func summary(t *testing.T, name, text, format string) string {
	t.Helper()
	im := &importer.Importer{Zone: "UTC", User: "shop"}
	if err := im.Add(t.Context(), name, text, format); err != nil {
		return "refused: " + err.Error()
	}
	var states []string
	for _, job := range im.Jobs {
		states = append(states, map[bool]string{false: "active", true: "paused"}[job.Paused])
	}
	schedules, _ := im.ScheduleFile()
	code, err := im.GoFile("main")
	if len(im.Jobs) > 0 && err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%v %v\n%s%s", states, im.Issues, schedules, code)
}

func wantMatch(t *testing.T, got, pattern string) {
	t.Helper()
	if !regexp.MustCompile("(?s)" + pattern).MatchString(got) {
		t.Errorf("want a match for %s, got\n%.2000s", pattern, got)
	}
}

const exact = `^\[active\] \[\]`

func TestImport_CrontabEntryBehavesAsBeforeOrIsPaused(t *testing.T) {
	for line, want := range map[string]string{
		"@daily cd /srv && ./report":                         exact + `.*at_most_once: true`,
		"@daily find /tmp -delete":                           exact,
		"@daily ./a >/dev/null 2>&1 && ./b &>log":            exact,
		"@daily ./fetch 'https://example.com/?a=1&b=2'":      exact,
		"@daily ./a & ./b & wait":                            exact,
		"@daily grep nohup /var/log/syslog":                  exact,
		"@daily /etc/init.d/web reload":                      exact,
		"@daily docker ps --format '{{.ID}}'":                exact,
		"0 9 * * Friday-Sunday ./report":                     exact,
		"@daily ./server &":                                  `^\[paused\].*& leaves a process`,
		"@daily pgrep relay || nohup ./relay":                `^\[paused\].*nohup leaves`,
		"@daily sudo /usr/bin/setsid ./relay":                `^\[paused\].*setsid leaves`,
		"@daily screen -dmS relay ./relay":                   `^\[paused\].*screen leaves`,
		"@daily /etc/init.d/web restart":                     `^\[paused\].*init.d/web leaves`,
		`@daily flock -n a.lock bash -c "./relay &"`:         `^\[paused\].*& leaves`,
		"@daily tar -cf /b/$(date +%F).tar /srv":             `^\[paused\].*--format busybox`,
		"@daily echo 'open":                                  `^\[paused\].*not valid shell code`,
		"0 20-4 * * * ./index":                               `^\[paused\].*range 20-4`,
		"0 0 1 nov-feb * ./index":                            `^\[paused\].*range nov-feb`,
		"@daily ./report {{ customer }}":                     `^\[paused\].*placeholder`,
		"TO={{ customer }}\n@daily ./report":                 `^\[paused\].*placeholder`,
		"@daily <%= @user %> ./report":                       `^\[\].*skipped this is a template`,
		"0 30 8 * * Mon-Fri ./remind":                        `^\[\].*skipped expected a command, got "Mon-Fri"`,
		"7 25 books.weekly nice run-parts /opt/weekly":       `^\[\].*"7 25 books.weekly nice run-parts /opt/weekly" looks like an anacron`,
		"@monthly 45 books.monthly ./close":                  `^\[\].*anacron`,
		"@reboot daemon relay\n@daily ./report":              `^\[active active\]`,
		"{TIME} ./report":                                    `^\[\].*crontab:1 skipped expected NAME=value`,
		"@daily billing /opt/invoice":                        `^refused.*"billing" looks like a user name`,
		"@daily billing /opt/invoice\n@daily /opt/reconcile": `^\[active active\] \[\]`,
	} {
		t.Run(line, func(t *testing.T) { wantMatch(t, summary(t, "crontab", line, importer.Auto), want) })
	}
}

func TestImport_BusyBoxKeepsPercentSigns(t *testing.T) {
	wantMatch(t, summary(t, "crontab", "@daily ./dump $(date +%F)", importer.BusyBox), exact+`.*"./dump \$\(date \+%F\)"`)
}

func TestImport_PathDecidesAsCronDoes(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"cron.d/send_mail-2", "@daily root ./mail", exact},
		{"cron.d/mail.off", "@daily root ./mail", `^\[paused\].*Debian's cron ignores`},
		{"cron.d/mail~", "@daily root ./mail", `^\[\].*skipped cron ignores`},
		{"cron.d/mail.rpmnew", "@daily root ./mail", `^\[\].*skipped cron ignores`},
		{"cron.d/.mail.swp", "\x00", `^\[\].*skipped cron ignores`},
		{"jobs/mail.cron", "@daily ./mail", exact},
		{"project/etc/crontab", "@daily cd /srv && ./mail", `^refused.*"cd" looks like a command.*--format crontab`},
		{"project/etc/crontab", "@daily ./mail", `^\[\].*path made it a system crontab.*--format crontab`},
	} {
		t.Run(c.name, func(t *testing.T) { wantMatch(t, summary(t, c.name, c.text, importer.Auto), c.want) })
	}
}

// cronJob returns a manifest whose container has the given fields besides its image.
func cronJob(metadata, schedule, image, fields string) string {
	return fmt.Sprintf("---\nkind: CronJob\nmetadata: {%s}\nspec: {schedule: %q, jobTemplate: {spec: {template: {spec: {containers: [{image: %s, %s}]}}}}}\n",
		metadata, schedule, image, fields)
}

func secretJob(metadata, selector string) string {
	return cronJob(metadata, "@daily", "a:1", "env: [{name: V, valueFrom: {secretKeyRef: {"+selector+"}}}]")
}

func TestImport_CronJobBehavesAsBeforeOrIsPaused(t *testing.T) {
	const confined = "securityContext: {readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}"
	for name, c := range map[string]struct{ text, want string }{
		"exact":              {cronJob("name: a", "@daily", "'host:5000/a:1'", confined), exact},
		"annotation":         {cronJob("name: a, annotations: {b: '{{ include x }}'}", "@daily", "a:1", confined), exact},
		"untagged image":     {cronJob("name: a", "@daily", "'host:5000/a'", confined), `^\[active\].*pulled once`},
		"always pulled":      {cronJob("name: a", "@daily", "a:1", "imagePullPolicy: Always"), `^\[active\].*pulled once`},
		"capabilities":       {cronJob("name: a", "@daily", "a:1", ""), `^\[active\].*no capabilities`},
		"added capabilities": {cronJob("name: a", "@daily", "a:1", "securityContext: {capabilities: {add: [NET_RAW]}}"), `^\[paused\].*capabilities`},
		"star in a list":     {cronJob("name: a", "0 1 2,* * 5", "a:1", ""), `^\[active\].*cron: 0 1 \* \* 5`},
		"defined twice": {
			cronJob("name: a", "@daily", "a:1", "") + cronJob("name: a, namespace: default", "@hourly", "a:1", ""), `^\[paused active\].*only the last definition`,
		},
		"namespaces": {
			secretJob("name: a, namespace: live", "name: db, key: url") + secretJob("name: a, namespace: test", "name: db, key: url"),
			`^\[active active\].*namespace "live".*namespace "test".*"LIVE_DB_URL".*"TEST_DB_URL"`,
		},
		"similar secrets": {
			secretJob("name: a", "name: x-y, key: z") + secretJob("name: b", "name: x, key: y.z") + secretJob("name: c", "name: x-y, key: z"),
			`"X_Y_Z".*"X_Y_Z_2".*"X_Y_Z"`,
		},
		"worker's own secret": {secretJob("name: a", "name: aws, key: secret-access-key"), `"SECRET_AWS_SECRET_ACCESS_KEY"`},
		"optional secret":     {secretJob("name: a", "name: x, key: y, optional: true"), `withOptionalSecrets\(exec.Program.*"V": "X_Y"`},
		"Helm value":          {cronJob("name: a", "@daily", "'a:{{ .Values.v }}'", ""), `^\[\].*helm template`},
		"quoted placeholder":  {cronJob("name: a", "@daily", "a:1", "env: [{name: V, value: '{{ v }}'}]"), `^\[paused\].*placeholder`},
		"variable in image":   {cronJob("name: a", "@daily", "'a:${TAG}'", ""), `^\[paused\].*placeholder`},
		"bare placeholder":    {cronJob("name: a", "@daily", "{{ image }}", ""), `^\[\].*render it first`},
		"conditional":         {"{{ if .On }}\nkind: CronJob\ntemplate: {}\n{{ end }}", `^refused.*render it first`},
		"OpenShift":           {"kind: Template\nmetadata: {name: a}", `^\[\].*oc process`},
	} {
		t.Run(name, func(t *testing.T) { wantMatch(t, summary(t, "jobs.yaml", c.text, importer.Auto), c.want) })
	}
}

func repeatf(n int, format string) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, format, i, i+1)
	}
	return text.String()
}

func TestLongImport_RefusesInputBeyondLimits(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"doubling variables": {
			cronJob("name: a", "@daily", "a:1", "env: [{name: V0, value: x}"+repeatf(80, ", {value: '$(V%[1]d)$(V%[1]d)', name: V%[2]d}")+"]"), "more than 16 MiB",
		},
		"copied variables": {repeatf(200, "V%d=%d"+strings.Repeat("x", 1000)+"\n") + strings.Repeat("@daily ./a\n", 200), "more than 16 MiB"},
		"long line":        {"@daily ./a " + strings.Repeat("(", 200_000), "longer than 128 KiB"},
		"items":            {"kind: List\nitems: [" + strings.Repeat("1,", 1_000_000) + "]", "more than 1000000 list items"},
		"fields":           {"kind: Pod\n" + repeatf(1000, "k%d: %d\n"), "more than 1000 fields"},
		"depth":            {"kind: List\nitems: " + strings.Repeat("[", 200) + strings.Repeat("]", 200), "128 levels"},
		"aliases":          {"kind: List\nv: &a0 x\n" + repeatf(40, "k%[1]d: &a%[2]d [*a%[1]d, *a%[1]d]\n"), "aliases expand"},
	} {
		t.Run(name, func(t *testing.T) { wantMatch(t, summary(t, "input", c.text, importer.Auto), "^refused.*"+c.want) })
	}
}

// Searching a value for secrets allocates for each word, so allocations measure that work.
func TestLongImport_DoesNotScanOversizedInput(t *testing.T) {
	tenfold := ", {value: '" + strings.Repeat("$(V%[1]d) ", 10) + "', name: V%[2]d}"
	for name, text := range map[string]string{
		"expansion": cronJob("name: a", "@daily", "a:1", "env: [{name: V0, value: word}"+repeatf(9, tenfold)+"]"),
		"long line": repeatf(5, "V%d=%d"+strings.Repeat(" word", 20_000)+"\n") + "@daily ./a " + strings.Repeat("x", 200_000),
	} {
		allocs := testing.AllocsPerRun(1, func() { wantMatch(t, summary(t, "input", text, importer.Auto), "^refused.*[MK]iB") })
		if allocs > 20_000 {
			t.Errorf("%s: got %.0f allocations, want at most 20,000", name, allocs)
		}
	}
}

func TestImport_NumbersRepeatedNames(t *testing.T) {
	im := new(importer.Importer)
	if err := im.Add(t.Context(), "crontab", "@daily ./a\n@daily ./a-2\n@daily ./a\n@daily ./a-2\n@daily ./a", importer.Auto); err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, job := range im.Jobs {
		ids = append(ids, job.ID)
	}
	if got, want := strings.Join(ids, " "), "a a-2 a-3 a-2-2 a-4"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestImport_StopsWhenCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, text := range []string{"@daily ./a\n@daily ./b", cronJob("name: a", "@daily", "a:1", "") + cronJob("name: b", "@daily", "a:1", "")} {
		im := new(importer.Importer)
		if err := im.Add(ctx, "input", text, importer.Auto); !errors.Is(err, context.Canceled) || len(im.Jobs) > 1 {
			t.Errorf("got error %v after %d jobs, want cancellation after one", err, len(im.Jobs))
		}
	}
}
