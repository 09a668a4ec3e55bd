package importer

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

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

// commonPrograms often start a crontab's command, and are not the names of accounts.
var commonPrograms = strings.Fields(`awk cat chmod chown cp curl date df docker du echo find grep gzip java kill killall logger logrotate ls
	make mkdir mv mysqldump npm pg_dump pgrep pkill printf rclone rm rsync run-parts scp screen sed service setsid ssh su systemctl tar tmux
	touch truncate wget zip`)

func isKnownProgram(word string) bool {
	return setupCommand.MatchString(word) || wrapperCommand.MatchString(word) || slices.Contains(commonPrograms, word)
}

func isShell(program string) bool {
	return slices.Contains([]string{"sh", "ash", "bash", "dash"}, path.Base(program))
}

// maxShellDepth limits how many levels of "sh -c" are searched.
const maxShellDepth = 3

// findBackground returns the part of a shell command that leaves a process running after
// the command exits, or "". It returns an error if the command is not valid shell code.
func findBackground(command string, depth int) (string, error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(command), "")
	if err != nil {
		return "", err
	}

	var detacher, ampersand string
	syntax.Walk(file, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Stmt:
			if n.Background {
				ampersand = "&"
			}
		case *syntax.CallExpr:
			args := make([]string, len(n.Args))
			for i, word := range n.Args {
				args[i] = literalText(word.Parts)
			}
			if len(args) > 0 && args[0] == "wait" {
				ampersand = ""
			}
			detacher = cmp.Or(detacher, findDetacher(args, depth))
		}
		return true
	})
	return cmp.Or(detacher, ampersand), nil
}

var detachFlag = regexp.MustCompile(`^-[a-zA-Z]*d`)

// findDetacher returns the program in a simple command that starts a daemon, or "".
func findDetacher(args []string, depth int) string {
	detaches := slices.ContainsFunc(args, detachFlag.MatchString)
	starts := slices.Contains(args, "start") || slices.Contains(args, "restart")
	for i, arg := range args {
		switch name := path.Base(arg); {
		case name == "nohup", name == "setsid", name == "daemonize", name == "start-stop-daemon",
			detaches && (name == "screen" || name == "tmux"),
			starts && (name == "service" || path.Base(path.Dir(arg)) == "init.d"):
			return arg
		case i > 0 && args[i-1] == "-c" && depth < maxShellDepth:
			if found, _ := findBackground(arg, depth+1); found != "" { // the argument may not be shell code
				return found
			}
		case i == 0 && !isShell(name) && name != "su" && name != "runuser" && !wrapperCommand.MatchString(name):
			return "" // the other words are only arguments
		}
	}
	return ""
}

// literalText returns a shell word without its quotes and expansions.
func literalText(parts []syntax.WordPart) string {
	var text strings.Builder
	for _, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit:
			text.WriteString(part.Value)
		case *syntax.SglQuoted:
			text.WriteString(part.Value)
		case *syntax.DblQuoted:
			text.WriteString(literalText(part.Parts))
		}
	}
	return text.String()
}
