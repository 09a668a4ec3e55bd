package importer

import (
	"bytes"
	"fmt"
	"go/format"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/internal/schedule/yamllimit"
)

// ScheduleFile returns the jobs in the format of scheduler.WithScheduleFile.
func (im *Importer) ScheduleFile() ([]byte, error) {
	var out bytes.Buffer
	enc := yaml.NewEncoder(&out)
	enc.SetIndent(2)
	if err := enc.Encode(map[string]any{"schedules": im.Schedules()}); err != nil {
		return nil, err
	}
	if err := enc.Close(); err != nil {
		return nil, err
	}
	if out.Len() > schedfile.MaxBytes || yamllimit.CountEntries(out.Bytes(), false) > schedfile.MaxEntries {
		return nil, fmt.Errorf("the jobs do not fit in one schedule file of %d MiB and %d fields; import them in several parts", schedfile.MaxBytes>>20, schedfile.MaxEntries)
	}
	return out.Bytes(), nil
}

// A quotedYAMLString is written as a double-quoted YAML scalar. The encoder's default
// for several lines, a block scalar, cannot be read back if it starts with a tab.
type quotedYAMLString string

// MarshalYAML implements [yaml.Marshaler].
func (q quotedYAMLString) MarshalYAML() (any, error) {
	return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: string(q)}, nil
}

// GoFile generates a Go source file in package pkg for the imported jobs. For each job,
// the file declares a task that executes the job's program or container.
func (im *Importer) GoFile(pkg string) ([]byte, error) {
	var options, limits strings.Builder
	secrets := make(secretConstants)
	imports, helpers := make(map[string]bool), make(map[string]bool)
	for _, job := range im.Jobs {
		p := &job.program
		fmt.Fprintf(&options, "// From %q.\n", job.Source)
		if job.atBoot {
			options.WriteString("// This is an @reboot job; enqueue it when the machine starts.\n")
		}
		if job.maxRunning > 0 {
			fmt.Fprintf(&limits, "%q: make(chan struct{}, %d),\n", job.Task, job.maxRunning)
		}
		task := strconv.Quote(job.Task)
		if job.taskOptions {
			task += ", scheduler.AtMostOnce(), scheduler.Retry(scheduler.Backoff{Attempts: 1})"
		}
		task += ", scheduler.Timeout(scheduler.NoTimeout)"
		if p.image == "" {
			fmt.Fprintf(&options, "exec.WithCommand(exec.Command(%s), withLogin(%s)),\n", task, programLiteral(job, secrets))
			helpers[withLoginSource], imports["cmp"], imports["os"], imports["os/user"] = true, true, true, true
			continue
		}

		container := literalField("Image", p.image) + literalField("Network", p.network) + literalField("Volumes", p.volumes)
		program := programLiteral(job, secrets)
		if len(p.optionalSecrets) > 0 {
			program = fmt.Sprintf("withOptionalSecrets(%s, %s)", program, mapLiteral("map[string]string", "%q", p.optionalSecrets))
			helpers[optionalSecretsSource] = true
		}
		fmt.Fprintf(&options, "exec.WithContainer(exec.Command(%s), exec.Container{\n%s}, %s),\n", task, container, program)
		imports["time"] = true
		if len(p.secrets)+len(p.optionalSecrets) > 0 {
			helpers[secretFromEnvSource], imports["context"], imports["fmt"], imports["os"] = true, true, true, true
		}
	}

	locals := secrets.declarations()
	if limits.Len() > 0 {
		locals += fmt.Sprintf(runningSource, &limits)
		options.WriteString(limitRunningSource)
		imports["context"], imports["fmt"] = true, true
	}

	paths := strings.Join(slices.Sorted(maps.Keys(imports)), "\"\n\"")
	return format.Source(fmt.Appendf(nil, fileSource, pkg, paths, importedEdition, locals, &options, strings.Join(slices.Sorted(maps.Keys(helpers)), "")))
}

// secretConstants names a constant for each secret value, so that it is written once.
type secretConstants map[string]string

// expression returns Go code for the value of p's variable.
func (s secretConstants) expression(p *commandSpec, variable string) string {
	value := p.env[variable]
	set := p.shared[variable]
	if set == nil || set.Secrets[commandfile.Text(variable)].Value == "" {
		return strconv.Quote(value)
	}
	if s[value] == "" {
		s[value] = fmt.Sprintf("secret%d", len(s)+1)
	}
	return s[value]
}

func (s secretConstants) declarations() string {
	var lines []string
	for value, name := range s {
		lines = append(lines, fmt.Sprintf("const %s = %q\n", name, value))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func programLiteral(job *ImportedJob, secrets secretConstants) string {
	p := &job.program
	hasBraces := strings.Contains(strings.Join(p.args, ""), "{")
	fields := literalField("Path", p.path) + literalField("Args", p.args) + literalField("LiteralArgs", hasBraces) +
		literalField("Dir", p.dir) + literalField("User", p.user) + literalField("Stdin", job.Input != nil)
	if p.graceSeconds > 0 {
		fields += fmt.Sprintf("Grace: %d * time.Second,\n", p.graceSeconds)
	}
	if limits := literalField("Memory", p.memory) + literalField("CPU", p.cpu); limits != "" {
		fields += "Limits: exec.Limits{\n" + limits + "},\n"
	}
	env := make(map[string]string, len(p.env))
	for _, name := range slices.Sorted(maps.Keys(p.env)) {
		env[name] = secrets.expression(p, name)
	}
	fields += mapField("Env: map[string]string", "%s", env) + mapField("Secrets: map[string]exec.Secret", "secretFromEnv(%q)", p.secrets)
	return "exec.Program{\n" + fields + "}"
}

func literalField(name string, value any) string {
	if reflect.ValueOf(value).IsZero() {
		return ""
	}
	return fmt.Sprintf("%s: %#v,\n", name, value)
}

func mapField(nameAndType, valueFormat string, m map[string]string) string {
	if len(m) == 0 {
		return ""
	}
	return mapLiteral(nameAndType, valueFormat, m) + ",\n"
}

func mapLiteral(mapType, valueFormat string, m map[string]string) string {
	var entries strings.Builder
	for _, key := range slices.Sorted(maps.Keys(m)) {
		fmt.Fprintf(&entries, "%q: "+valueFormat+",\n", key, m[key])
	}
	return mapType + "{\n" + entries.String() + "}"
}

const fileSource = `package %s

import (
"%s"

"github.com/escapement-go/scheduler"
"github.com/escapement-go/scheduler/worker/exec"
)

// ImportedOptions selects the edition, and declares the tasks of schedules.yaml. Pass the
// options to scheduler.New, along with scheduler.WithDataDir and
// scheduler.WithScheduleFile("schedules.yaml").
func ImportedOptions() []scheduler.Option {
return append(ImportedCommands(), scheduler.WithEdition(%d))
}

// ImportedCommands only declares the tasks, for a program that selects its own edition.
func ImportedCommands() []scheduler.Option {
%sreturn []scheduler.Option{
%s}
}
%s`

const runningSource = `
// The capacity limits a task's overlapping runs, so that a hung job cannot take every slot.
running := map[string]chan struct{}{
%s}
`

const limitRunningSource = `scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
if runs, ok := running[scheduler.Current(ctx).Task()]; ok {
select {
case runs <- struct{}{}:
defer func() { <-runs }()
default:
return fmt.Errorf("not started: %d earlier runs are still running", cap(runs))
}
}
return next(ctx)
}),
`

const withLoginSource = `
// withLogin sets the working directory and the variables that cron provides.
func withLogin(p exec.Program) exec.Program {
account, err := user.Current()
if p.User != "" {
account, err = user.Lookup(p.User)
}
if err == nil { // scheduler.New reports an unknown user
p.Env["HOME"] = cmp.Or(p.Env["HOME"], account.HomeDir)
p.Env["USER"] = cmp.Or(p.Env["USER"], account.Username)
p.Env["LOGNAME"] = account.Username
}
if _, err := os.Stat(p.Env["HOME"]); err == nil { // system accounts may have no home
p.Dir = p.Env["HOME"]
}
return p
}
`

const secretFromEnvSource = `
// secretFromEnv reads a secret from the worker's environment.
func secretFromEnv(name string) exec.Secret {
return func(context.Context) (string, error) {
value, ok := os.LookupEnv(name)
if !ok {
return "", fmt.Errorf("%s is not set", name)
}
return value, nil
}
}
`

const optionalSecretsSource = `
// withOptionalSecrets adds the secrets that are set in the worker's environment.
func withOptionalSecrets(p exec.Program, variables map[string]string) exec.Program {
if p.Secrets == nil {
p.Secrets = make(map[string]exec.Secret)
}
for name, variable := range variables {
if _, ok := os.LookupEnv(variable); ok {
p.Secrets[name] = secretFromEnv(variable)
}
}
return p
}
`
