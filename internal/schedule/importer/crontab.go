package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler/internal/commandfile"
)

var (
	assignmentLine = regexp.MustCompile(`^([A-Za-z_][\w.-]*)\s*=\s*(.*)$`)
	entryLine      = regexp.MustCompile(`^-?(@\w+|[\d*~]\S*(?:\s+\S+){4})\s+(.+)$`) // a leading "-" only disables syslog
	anacronLine    = regexp.MustCompile(`^(\d+|@\w+)\s+\d+\s+[A-Za-z][\w.-]*\s+\S`) // period, delay, name and command
	leadingUser    = regexp.MustCompile(`^([A-Za-z_][\w.-]*)\s+(.+)$`)
	logOptions     = regexp.MustCompile(`^(-[nq]\s+)+`) // control only mail and syslog
	notCommand     = regexp.MustCompile(`^(-|([\d*?][\d*/,-]*|(\d+[hms])+|(?i:(sun|mon|tue|wed|thu|fri|sat)([,#/-]\w+)*))(\s|$))`)
	unicodeSpace   = regexp.MustCompile(`[^\P{Zs} ]`)
)

// Names of files in cron.d. Debian's cron reads only some of those that cronie reads.
var (
	ignoredByEveryCron = regexp.MustCompile(`^[.#]|(~|\.rpmsave|\.rpmorig|\.rpmnew)$`)
	readByEveryCron    = regexp.MustCompile(`^[\w-]+$`)
)

const atBoot = "@reboot"

// maxRunning limits the overlapping runs of a job. Cron has no limit, so this one is
// high enough for a slow job, and stops only one that hangs.
const maxRunning = 10

// systemUsers are common user names, used to recognize a system crontab.
var systemUsers = []string{"root", "www-data", "nobody", "daemon", "apache"}

// A crontabReader converts one file in the syntax of Vixie cron and its
// descendants. Settings apply to the lines that follow them.
type crontabReader struct {
	*Importer
	format       string
	fromPath     bool // the file's path chose the format
	mayBeIgnored bool // Debian's cron does not read the file
	env          map[string]string
	variables    variableSharer
	mailTo       commandfile.Recipients
	comment      commentBlock
	placeholder  string // in any variable so far
	zone, jitter string
}

func inCronD(name string) bool {
	abs, _ := filepath.Abs(name)
	return filepath.Base(filepath.Dir(abs)) == "cron.d"
}

func (im *Importer) addCrontab(ctx context.Context, name, text, format string) error {
	if err := checkLineLengths(name, text); err != nil {
		return err
	}

	r := &crontabReader{Importer: im, format: format, zone: im.Zone, env: map[string]string{"SHELL": "/bin/sh"}}
	if abs, _ := filepath.Abs(name); format == Auto && (inCronD(name) || strings.HasSuffix(filepath.ToSlash(abs), "/etc/crontab")) {
		r.format, r.fromPath = SystemCrontab, true
	}
	r.variables = variableSharer{file: name, names: &im.setNames, all: im.Readable, setOf: make(map[string]*variableSet)}
	r.mayBeIgnored = inCronD(name) && !readByEveryCron.MatchString(filepath.Base(name))
	firstJob, number := len(im.Jobs), 0

	for line := range strings.Lines(text) {
		if number, line = number+1, strings.TrimSpace(line); line == "" || line[0] == '#' {
			r.comment.add(line)
			continue
		}
		source := fmt.Sprintf("%s:%d", name, number)
		r.addLine(source, line)
		r.comment.reset()
		if err := im.checkLimits(ctx, source); err != nil {
			return err
		}
	}

	jobs := im.Jobs[firstJob:]
	evidence := slices.DeleteFunc(slices.Clone(jobs), (*ImportedJob).AtBoot) // "@reboot daemon ..." names a program
	if len(evidence) == 0 {
		evidence = jobs
	}
	if err := r.checkFormat(name, evidence); err != nil {
		return err
	}
	r.reportAssumptions(name, jobs)
	return nil
}

func (r *crontabReader) addLine(source, line string) {
	if space := unicodeSpace.FindString(line); space != "" {
		r.reportf(source, Note, "the line has the non-ASCII space %+q, which does not separate fields or arguments", space)
	}
	if m := assignmentLine.FindStringSubmatch(line); m != nil {
		r.assign(source, m[1], unquote(m[2]))
		return
	}

	switch err := r.addEntry(source, line); {
	case err == nil:
	case anacronLine.MatchString(line):
		r.reportf(source, Skipped, "%.80q looks like an anacron entry, which has no time of day; write a schedule for it", line)
	default:
		r.reportf(source, Skipped, "%v", err)
	}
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
	r.env[name], r.placeholder = value, cmp.Or(r.placeholder, findPlaceholder(value))
	secret := commandfile.IsSecret(name, value)
	r.variables.assign(name, value, secret)
	switch name {
	case "CRON_TZ":
		r.zone = cmp.Or(value, r.Zone)
		if r.zone != r.Zone {
			r.reportf(source, Note, "CRON_TZ sets the time zone of the jobs below it, as in cronie; Debian's cron ignores it, so if the crontab ran there, delete this line and import it again")
		}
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
		r.setRecipients(source, value)
	case "MAILFROM":
		r.reportf(source, Note, "MAILFROM has no effect; pass --mail-from to serve")
	case "MLS_LEVEL", "XDG_SESSION_CLASS":
		r.reportf(source, Note, "%s has no effect", name)
	default:
		if secret {
			r.reportf(source, Note, "%s is written once, as a secret; to keep it out of commands.conf, replace its value with a file", name)
		}
	}
}

// setRecipients applies MAILTO. Mail for a local user goes to the default recipients,
// because an SMTP server needs a domain.
func (r *crontabReader) setRecipients(source, list string) {
	addresses, others := commandfile.ParseRecipients(list)
	if r.mailTo = addresses; len(others) == 0 {
		return
	}
	if len(addresses) == 0 {
		r.mailTo = nil
	}
	r.reportf(source, Note, "%.80q in MAILTO is not an email address and was left out; set mail_to in commands.conf, or pass --mail-to to serve", strings.Join(others, ","))
}

func (r *crontabReader) addEntry(source, line string) error {
	expr, user, command, err := r.splitEntry(line)
	if err != nil {
		return err
	}
	whole, stdin := command, ""
	if r.format != BusyBox {
		command, stdin = splitInput(command)
	}
	if expr == atBoot && stdin != "" {
		return errors.New(`an @reboot job cannot have standard input; use a pipe, or write \% if the % belongs to the command`)
	}
	for name, value := range r.env {
		r.reserve(len(name) + len(value))
	}

	// Cron never starts a job again, not even one that a restart interrupted.
	job := &ImportedJob{
		Cron: crontabExpression(expr), Zone: r.zone, Jitter: r.jitter, Source: source,
		Overlap: "allow", CatchUp: "none", AtMostOnce: true, Attempts: 1, Timeout: "none",
		program:     commandSpec{path: r.env["SHELL"], args: []string{"-c", command}, env: maps.Clone(r.env), shared: r.variables.snapshot(), user: user},
		description: r.comment.text(), mailTo: r.mailTo, maxRunning: maxRunning, atBoot: expr == atBoot,
	}
	name := commandName(command)
	if r.Readable {
		name = readableName(command, job.description)

		// A schedule's options would override later edits of the commands file.
		job.taskOptions, job.AtMostOnce, job.Attempts, job.Timeout = true, false, 0, ""
	} else {
		job.vagueName = isGenericProgram(name) || r.ids[name] > 0
	}
	if job.atBoot {
		// No other name has a dot, so these jobs do not affect the numbering of the others.
		job.Cron, job.Zone, name = atBoot, "", "reboot."+name
	}
	if err := r.addJob(job, name); err != nil {
		return err
	}

	if stdin != "" {
		job.Input = map[string]quotedYAMLString{"stdin": quotedYAMLString(stdin)}
		r.reportf(source, Note, `as in cron, the text after %% is standard input, which callers of the task can replace; write \%% if it belongs to the command`)
	}
	if r.mayBeIgnored {
		r.pausef(job, "Debian's cron ignores files whose names have characters other than letters, digits, _ and -; resume the schedule if the job was active")
	}
	if reversed := findReversedRange(job.Cron); reversed != "" {
		r.pausef(job, "in cron, the range %s matches nothing, but here it wraps around; check the times", reversed)
	}
	if found := cmp.Or(findPlaceholder(whole), r.placeholder); found != "" {
		r.pausef(job, "%.80s looks like the placeholder of a template; render the file first", found)
	}
	r.checkCommand(job, command, stdin != "")
	if job.atBoot && job.Paused {
		r.reportf(source, Note, "to enable this job, add at_boot: true to its command in commands.conf")
	} else if job.atBoot {
		r.reportf(source, Note, "serve runs this job at its first start after each boot, including the current one, and stops it at shutdown")
	}
	return nil
}

// splitEntry splits a line into its time fields, user and command.
func (r *crontabReader) splitEntry(line string) (expr, user, command string, _ error) {
	if templateTag.MatchString(line) {
		return "", "", "", errTemplate
	}
	m := entryLine.FindStringSubmatch(line)
	if m == nil {
		return "", "", "", errors.New("expected NAME=value, or five time fields and a command")
	}
	expr, user, command = m[1], r.User, m[2]

	if r.format == SystemCrontab && !notCommand.MatchString(command) {
		if m = leadingUser.FindStringSubmatch(command); m == nil {
			return "", "", "", errors.New("expected a user name and a command after the time fields" + r.formatHint())
		}
		user, command = m[1], m[2]
	} else if r.format == SystemCrontab {
		return "", "", "", fmt.Errorf("expected a user name, got %q; extra time fields are not supported", strings.Fields(command)[0])
	}
	if command = logOptions.ReplaceAllString(command, ""); notCommand.MatchString(command) {
		return "", "", "", fmt.Errorf("expected a command, got %q; extra time fields and options are not supported", strings.Fields(command)[0])
	}
	if strings.HasSuffix(command, `\`) {
		return "", "", "", errors.New("cron does not support line continuations; join the lines")
	}
	return expr, user, command, nil
}

func (r *crontabReader) formatHint() string {
	if !r.fromPath {
		return ""
	}
	return "; the file's path made it a system crontab, so pass --format " + Crontab + " if it has no user names"
}

// checkCommand pauses a job whose command would not work as it did under cron.
func (r *crontabReader) checkCommand(job *ImportedJob, command string, cutAtPercent bool) {
	background, err := findBackground(command, 0)
	switch {
	case err != nil && cutAtPercent:
		r.pausef(job, `the command is incomplete where %% ends it; write \%%, or pass --format %s if the crontab is for BusyBox or Supercronic`, BusyBox)
	case err != nil && isShell(job.program.path):
		r.pausef(job, "the command is not valid shell code: %v", err)
	case background != "":
		r.pausef(job, "%s leaves a process running, which cron allows but the scheduler kills when the command exits; start it through a service manager", background)
	}
}

// checkFormat returns an error if the format was not specified, and the jobs suggest
// that the wrong one was assumed. If they are ambiguous, it adds a note.
func (r *crontabReader) checkFormat(name string, jobs []*ImportedJob) error {
	if r.fromPath {
		for _, job := range jobs {
			if isKnownProgram(job.User) {
				return fmt.Errorf("%s: %q looks like a command, not a user name%s, or --format %s if it has", job.Source, job.User, r.formatHint(), SystemCrontab)
			}
		}
	}
	if r.format != Auto || len(jobs) == 0 {
		return nil
	}

	allMayBeUsers := true
	var likely *ImportedJob // starts with a word and an absolute path
	for _, job := range jobs {
		m := leadingUser.FindStringSubmatch(job.program.args[1])
		switch {
		case m == nil || isKnownProgram(m[1]):
			allMayBeUsers = false
		case slices.Contains(systemUsers, m[1]):
			return userOrCommandError(job)
		case m[2][0] == '/':
			likely = cmp.Or(likely, job)
		}
	}
	if allMayBeUsers && likely != nil {
		return userOrCommandError(likely)
	}
	if allMayBeUsers {
		r.reportf(name, Note, "read as a user crontab; if each command starts with a user name, pass --format %s", SystemCrontab)
	}
	return nil
}

func userOrCommandError(job *ImportedJob) error {
	word := strings.Fields(job.program.args[1])[0]
	return fmt.Errorf("%s: %q looks like a user name; pass --format %s if it is a user name, or --format %s if it is a command", job.Source, word, SystemCrontab, Crontab)
}

// reportAssumptions adds a note if the time zone or the user had to be guessed.
func (r *crontabReader) reportAssumptions(name string, jobs []*ImportedJob) {
	if slices.ContainsFunc(jobs, func(j *ImportedJob) bool { return j.Zone == "" && !j.atBoot }) {
		r.reportf(name, Note, "cron uses the machine's time zone, but schedules default to UTC; pass --zone if they differ")
	}
	if slices.ContainsFunc(jobs, func(j *ImportedJob) bool { return j.program.user == "" }) {
		r.reportf(name, Note, "commands run as the scheduler's user; pass --user if that is root or not the crontab's owner")
	}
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
