package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/reload"
)

// ruleHost is the lint rule for the requirements of a command on the machine that executes it.
const ruleHost cron.Rule = "host"

// rulePlainSecret is the lint rule for a password among a command's plain variables.
const rulePlainSecret cron.Rule = "plain-secret"

// lintCommandsFiles checks the commands files among args, and returns the other arguments.
// Schedules are then checked against the tasks of those files.
func (l *scheduleLinter) lintCommandsFiles(args []string) (rest []string) {
	valid := true
	for _, path := range args {
		text, ok := readCommandsFile(path)
		if !ok {
			rest = append(rest, path)
			continue
		}
		if err := l.lintCommands(path, text); err != nil {
			valid = false
			for line := range strings.SplitSeq(err.Error(), "\n") {
				l.Errors = append(l.Errors, path+": "+line)
			}
		}
	}
	if !valid { // the tasks are unknown, so do not blame their schedules
		l.tasks, l.handlers = nil, nil
	}
	return rest
}

// readCommandsFile returns the text at path if it is a commands file. It skips
// pipes, which could not be read again as schedule files.
func readCommandsFile(path string) (text []byte, ok bool) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || path == "-" {
		return nil, false
	}
	text, err := cmdline.ReadText(path, nil)
	return text, err == nil && commandfile.Detect(text)
}

func (l *scheduleLinter) lintCommands(path string, text []byte) error {
	file, err := commandfile.Parse(text)
	if err != nil {
		return err
	}
	opts, _, err := reload.Handlers(file, l.getenv)
	if err := errors.Join(err, file.CheckEdition(edition.None)); err != nil {
		return err
	}

	for i := range file.Commands {
		// Files for different machines may declare the same task.
		if task := string(file.Commands[i].Task); !slices.Contains(l.Commands, task) {
			l.Commands, l.handlers = append(l.Commands, task), append(l.handlers, opts[i])
		}
	}
	if len(file.Commands) == 0 {
		l.tasks = append(l.tasks, "(none)") // an empty list would allow every task
	}

	for _, v := range file.PlainSecrets() {
		f := scheduler.Finding{Where: fmt.Sprintf("%s:%d", path, v.Line)}
		f.Severity, f.Rule = scheduler.Note, rulePlainSecret // a name is only a hint
		f.Text = fmt.Sprintf("task %q has %s under env; if it is a secret, keep it out of this file and the output with secrets: {%[2]s: {file: PATH}}", v.Task, v.Name)
		l.Findings = append(l.Findings, f)
	}

	// These are notes, because files are often checked on another machine.
	for _, e := range file.CheckHost(false) {
		if errors.Is(e.Err, bridge.ErrUserRequired) {
			e.Err = bridge.ErrUserRequired
		}
		f := scheduler.Finding{Where: fmt.Sprintf("%s:%d", path, e.Line)}
		f.Severity, f.Rule, f.Text = scheduler.Note, ruleHost, fmt.Sprintf("task %q cannot run on this machine: %s", e.Task, reload.Reword(e.Err))
		l.Findings = append(l.Findings, f)
	}
	return nil
}
