package importer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	assignmentLine = regexp.MustCompile(`^([A-Za-z_][\w.-]*)\s*=\s*(.*)$`)
	entryLine      = regexp.MustCompile(`^-?(@\w+|[\d*~]\S*(?:\s+\S+){4})\s+(.+)$`) // a leading "-" only disables syslog
	leadingUser    = regexp.MustCompile(`^([A-Za-z_][\w.-]*)\s+(.+)$`)
	logOptions     = regexp.MustCompile(`^(-[nq]\s+)+`) // control only mail and syslog
	notCommand     = regexp.MustCompile(`^(-|([\d*?][\d*/,-]*|(\d+[hms])+)(\s|$))`)
	randomItem     = regexp.MustCompile(`^(\d*)~(\d*)$`)
	fullName       = regexp.MustCompile(`(?i)\b([a-z]{3})[a-z]+`) // of a month or weekday
	unicodeSpace   = regexp.MustCompile(`[^\P{Zs} ]`)
)

// systemUsers are common user names, used to recognize a system crontab.
var systemUsers = []string{"root", "www-data", "nobody", "daemon", "apache"}

// A crontabReader converts one file in the syntax of Vixie cron and its
// descendants. Settings apply to the lines that follow them.
type crontabReader struct {
	*Importer
	format       string
	env          map[string]string
	zone, jitter string
}

func (im *Importer) addCrontab(name, text, format string) error {
	if abs, _ := filepath.Abs(name); format == Auto && (filepath.Base(filepath.Dir(abs)) == "cron.d" || strings.HasSuffix(filepath.ToSlash(abs), "/etc/crontab")) {
		format = SystemCrontab
	}
	r := &crontabReader{Importer: im, format: format, zone: im.Zone, env: map[string]string{"SHELL": "/bin/sh"}}
	firstJob := len(im.Jobs)

	for i, line := range strings.Split(text, "\n") {
		source, line := fmt.Sprintf("%s:%d", name, i+1), strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if space := unicodeSpace.FindString(line); space != "" {
			r.reportf(source, Note, "the line has the non-ASCII space %+q, which does not separate fields or arguments", space)
		}
		if m := assignmentLine.FindStringSubmatch(line); m != nil {
			r.assign(source, m[1], unquote(m[2]))
		} else if err := r.addEntry(source, line); err != nil {
			im.reportf(source, Skipped, "%v", err)
		}
	}
	return r.checkAssumptions(name, im.Jobs[firstJob:])
}

func unquote(value string) string {
	if n := len(value); n >= 2 && value[0] == value[n-1] && (value[0] == '"' || value[0] == '\'') {
		return value[1 : n-1]
	}
	return value
}

// assign sets a crontab variable for the lines that follow. Every variable is added
// to the commands' environment, even a cron setting such as CRON_TZ.
func (r *crontabReader) assign(source, name, value string) {
	r.env[name] = value
	switch name {
	case "CRON_TZ":
		r.zone = cmp.Or(value, r.Zone)
	case "TZ":
		r.reportf(source, Note, "TZ is passed to the commands but does not set the schedules' time zone; use --zone for that")
	case "RANDOM_DELAY":
		r.jitter = ""
		if minutes, err := strconv.ParseUint(value, 10, 16); err != nil {
			r.reportf(source, Note, "RANDOM_DELAY must be a number of minutes and was ignored")
		} else if minutes > 0 {
			r.jitter = fmt.Sprintf("%dm", minutes)
		}
	case "MAILTO":
		if value != "" {
			r.reportf(source, Note, "no mail is sent to %s; output goes to the run log", value)
		}
	case "MLS_LEVEL", "XDG_SESSION_CLASS":
		r.reportf(source, Note, "%s has no effect", name)
	default:
		r.checkSecret(source, name)
	}
}

func (r *crontabReader) addEntry(source, line string) error {
	m := entryLine.FindStringSubmatch(line)
	if m == nil {
		return errors.New("expected NAME=value, or five time fields and a command")
	}
	expr, command, user := m[1], m[2], r.User
	if expr == "@reboot" {
		return errors.New("@reboot has no equivalent; run the command when your program starts")
	}
	if r.format == SystemCrontab {
		if m = leadingUser.FindStringSubmatch(command); m == nil {
			return errors.New("expected a user name and a command after the time fields")
		}
		user, command = m[1], m[2]
	}
	if command = logOptions.ReplaceAllString(command, ""); notCommand.MatchString(command) {
		return fmt.Errorf("expected a command, got %q; extra time fields and options are not supported", strings.Fields(command)[0])
	}
	if strings.HasSuffix(command, `\`) {
		return errors.New("cron does not support line continuations; join the lines")
	}

	command, stdin := splitInput(command)
	job := &ImportedJob{
		Cron: crontabExpression(expr), Zone: r.zone, Jitter: r.jitter, Source: source,
		Overlap: "allow", CatchUp: "none", Attempts: 1, Timeout: "none",
		program: commandSpec{path: r.env["SHELL"], args: []string{"-c", command}, env: maps.Clone(r.env), user: user},
	}
	if err := r.addJob(job, commandName(command)); err != nil {
		return err
	}
	if stdin != "" {
		job.Input = map[string]quotedYAMLString{"stdin": quotedYAMLString(stdin)}
		r.reportf(source, Note, `as in cron, the text after %% is standard input, which callers of the task can replace; write \%% if it belongs to the command`)
	}
	return nil
}

// checkAssumptions adds a [Note] to the import report for each thing that had to be
// guessed: the crontab's format, time zone or user. It returns an error instead if the
// format was not specified and a command seems to start with a system user's name.
func (r *crontabReader) checkAssumptions(name string, jobs []*ImportedJob) error {
	mayHaveUsers := r.format == Auto && len(jobs) > 0
	for _, job := range jobs {
		m := leadingUser.FindStringSubmatch(job.program.args[1])
		if r.format == Auto && m != nil && slices.Contains(systemUsers, m[1]) {
			return fmt.Errorf("%s: %q looks like a user name; pass --format %s if it is a user name, or --format %s if it is a command", job.Source, m[1], SystemCrontab, Crontab)
		}
		mayHaveUsers = mayHaveUsers && m != nil
	}
	if mayHaveUsers {
		r.reportf(name, Note, "read as a user crontab; if each command starts with a user name, pass --format %s", SystemCrontab)
	}
	if slices.ContainsFunc(jobs, func(j *ImportedJob) bool { return j.Zone == "" }) {
		r.reportf(name, Note, "cron uses the machine's time zone, but schedules default to UTC; pass --zone if they differ")
	}
	if slices.ContainsFunc(jobs, func(j *ImportedJob) bool { return j.program.user == "" }) {
		r.reportf(name, Note, "commands run as the scheduler's user; pass --user if that is root or not the crontab's owner")
	}
	return nil
}

// crontabExpression converts a crontab's time fields to this scheduler's cron syntax.
func crontabExpression(expr string) string {
	fields := strings.Fields(expr)
	if len(fields) != 5 {
		return expr
	}
	for i, bounds := range [][2]string{{"0", "59"}, {"0", "23"}, {"1", "28"}, {"1", "12"}, {"0", "6"}} {
		fields[i] = fullName.ReplaceAllString(fields[i], "$1")
		if m := randomItem.FindStringSubmatch(fields[i]); m != nil {
			fields[i] = fmt.Sprintf("H(%s-%s)", cmp.Or(m[1], bounds[0]), cmp.Or(m[2], bounds[1]))
		}
	}
	// cron requires both day fields to match if either starts with "*", as in */2.
	if day, weekday := fields[2], fields[4]; day != "*" && weekday != "*" && (day[0] == '*' || weekday[0] == '*') {
		fields[4] = "+" + weekday
	}
	return strings.Join(fields, " ")
}

// splitInput applies cron's rule for percent signs: the first unescaped one starts
// the standard input, and later ones are line breaks.
func splitInput(text string) (command, stdin string) {
	command, stdin, _ = strings.Cut(strings.NewReplacer(`\\`, `\\`, `\%`, "%", "%", "\n").Replace(text), "\n")
	if stdin != "" && !strings.HasSuffix(stdin, "\n") {
		stdin += "\n"
	}
	return command, stdin
}

var (
	commandSeparator = regexp.MustCompile(`&&|[|;]`)
	setupCommand     = regexp.MustCompile(`^(cd|test|\[+|if|command|sleep|source|\.|export|umask|-e)$`)
	wrapperCommand   = regexp.MustCompile(`^(then|exec|env|sudo|(io)?nice|nohup|flock|timeout|chronic|(ba)?sh|php|python|perl|ruby|node)[\d.]*$|\.lock$`)
	programName      = regexp.MustCompile(`^([A-Za-z][\w-]{0,60})(\.\w+)*$`)
)

// commandName names a job after the main program of its shell command.
func commandName(command string) string {
	for _, part := range commandSeparator.Split(command, -1) {
		for word := range strings.FieldsSeq(part) {
			base := path.Base(strings.Trim(word, `"'`))
			if setupCommand.MatchString(word) {
				break
			}
			if m := programName.FindStringSubmatch(base); m != nil && !wrapperCommand.MatchString(base) && !strings.ContainsAny(word, "=<>") {
				return m[1]
			}
		}
	}
	return "job"
}
