package commandfile

import (
	"os"
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler/worker/exec"
)

// systemVariableFiles are the files that Debian's cron reads with pam_env, in order.
var systemVariableFiles = []string{"/etc/environment", "/etc/default/locale"}

var (
	systemAssignment = regexp.MustCompile(`^\s*(?:export\s+)?(\w+)=([^#\x00]*)`)

	// cronVariable matches the variables that cron sets itself, and the reserved ones.
	cronVariable = regexp.MustCompile(`^(PATH|SHELL|HOME|USER|LOGNAME|ESCAPEMENT_.*)$`)
)

// addSystemVariables adds the variables of files that p does not set. As in pam_env, a
// file that cannot be read is ignored, # starts a comment, and nothing is expanded.
func addSystemVariables(p *exec.Program, files ...string) {
	system := make(map[string]string)
	for _, file := range files {
		data, _ := os.ReadFile(file)
		for line := range strings.Lines(strings.ReplaceAll(string(data), "\\\n", "")) {
			if m := systemAssignment.FindStringSubmatch(line); m != nil && !cronVariable.MatchString(m[1]) {
				value := strings.TrimSpace(m[2])
				if value != "" && (value[0] == '"' || value[0] == '\'') {
					value = strings.TrimSuffix(value[1:], value[:1])
				}
				system[m[1]] = value
			}
		}
	}

	for name, value := range system {
		if _, own := p.Env[name]; !own && p.Secrets[name] == nil {
			p.Env[name] = value
		}
	}
}
