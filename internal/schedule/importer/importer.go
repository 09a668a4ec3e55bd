// Package importer converts crontabs and Kubernetes CronJobs to a schedule file and
// the declarations of its commands. It preserves the source's retry, overlap and
// catch-up behavior, and reports every setting that it cannot convert.
package importer

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// Source formats.
const (
	Auto          = "auto"
	Crontab       = "crontab"
	SystemCrontab = "system-crontab" // has a user name before each command
	BusyBox       = "busybox"        // a user crontab in which % is plain text
	Kubernetes    = "kubernetes"
)

// These values specify what happened to a job that has a [ConversionIssue].
const (
	Note    = "note"    // the job was imported
	Paused  = "paused"  // the job was imported paused, because it needs manual changes
	Skipped = "skipped" // the job was not imported
)

// An Importer converts crontabs and Kubernetes CronJobs to schedules.
type Importer struct {
	Zone string // for jobs that do not specify one
	User string // owner of user crontabs

	// Readable names crontab jobs after their comments and arguments, and shares all
	// variables instead of only the secrets. It is optional because a job must keep its ID
	// when its crontab is imported again.
	Readable bool

	Jobs   []*ImportedJob
	Issues []ConversionIssue

	ids        nameAllocator
	setNames   nameAllocator
	secretVars nameAllocator
	secrets    map[secretRef]string // the worker's variable for each secret
	objects    map[objectRef]*ImportedJob
	expanded   int // bytes; see [maxExpandedBytes]
}

// A ConversionIssue is a part of a crontab or CronJob with no exact equivalent.
type ConversionIssue struct {
	Source string `json:"source"` // file:line
	Effect string `json:"effect"`
	Text   string `json:"text"`
}

// An ImportedJob is an entry of the schedule file, with the command that it runs.
type ImportedJob struct {
	ID           string                      `yaml:"id" json:"id"`
	Cron         string                      `yaml:"cron" json:"cron"`
	Zone         string                      `yaml:"zone,omitempty" json:"zone,omitempty"`
	Jitter       string                      `yaml:"jitter,omitempty" json:"-"`
	Task         string                      `yaml:"task" json:"-"`
	Input        map[string]quotedYAMLString `yaml:"input,omitempty" json:"-"`
	Paused       bool                        `yaml:"paused,omitempty" json:"paused,omitempty"`
	Overlap      string                      `yaml:"overlap" json:"-"`
	CatchUp      string                      `yaml:"catch_up,omitempty" json:"-"`
	CatchUpAge   string                      `yaml:"catch_up_age,omitempty" json:"-"`
	AtMostOnce   bool                        `yaml:"at_most_once,omitempty" json:"-"`
	Attempts     int64                       `yaml:"attempts,omitempty" json:"-"`
	Backoff      string                      `yaml:"backoff,omitempty" json:"-"`
	MaxBackoff   string                      `yaml:"max_backoff,omitempty" json:"-"`
	Timeout      string                      `yaml:"timeout,omitempty" json:"-"`
	TotalTimeout string                      `yaml:"total_timeout,omitempty" json:"-"`
	Source       string                      `yaml:"-" json:"source"` // file:line
	User         string                      `yaml:"-" json:"user,omitempty"`

	program     commandSpec
	description string
	mailTo      commandfile.Recipients
	maxRunning  int // 0 for no limit
	atBoot      bool
	taskOptions bool // its task, not its schedule, has cron's single attempt and no timeout
	vagueName   bool // [Importer.Readable] would choose a better one
}

// AtBoot reports whether j is an @reboot job, which has a command but no schedule.
func (j *ImportedJob) AtBoot() bool { return j.atBoot }

// A commandSpec describes an imported job's program, run in a container if image is set.
type commandSpec struct {
	path, dir, user string
	args            []string
	env             map[string]string
	shared          map[string]*variableSet // where to write a variable of env, if not with the command
	secrets         map[string]string       // variable name → worker's environment variable with its value
	optionalSecrets map[string]string       // the same, for variables that may be unset
	memory          int64
	cpu             float64
	graceSeconds    uint32

	image, network string
	volumes        []string
}

var manifestStart = regexp.MustCompile(`(?m)\A\s*(\{\s*(["'}]|\w+\s*:)|\[\s*[{\]\[])|^[ -]*["']?(apiVersion|kind)["']?\s*:`)

// Add converts a file's UTF-8 text to scheduled jobs in im.Jobs. Problems with single
// jobs go to im.Issues. An error means that the whole file is unusable, that a limit
// was exceeded, or that ctx is done.
func (im *Importer) Add(ctx context.Context, name, text, format string) error {
	if !slices.Contains([]string{Auto, Crontab, SystemCrontab, BusyBox, Kubernetes}, format) {
		return fmt.Errorf("format must be %s, %s, %s, %s or %s, got %q", Auto, Crontab, SystemCrontab, BusyBox, Kubernetes, format)
	}
	if format != Kubernetes && inCronD(name) && ignoredByEveryCron.MatchString(filepath.Base(name)) {
		im.reportf(name, Skipped, "cron ignores files with such a name, which editors and package managers leave behind")
		return nil
	}
	if strings.ContainsRune(text, 0) {
		return fmt.Errorf("%s: not a text file", name)
	}
	if err := textparse.CheckCodeFence([]byte(text)); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}

	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	if format == Kubernetes || format == Auto && manifestStart.MatchString(text) {
		return im.addManifests(ctx, name, text)
	}
	return im.addCrontab(ctx, name, text, format)
}

func (im *Importer) reportf(source, effect, format string, args ...any) {
	if len(im.Issues) <= maxIssues { // see [Importer.checkLimits]
		im.Issues = append(im.Issues, ConversionIssue{source, effect, fmt.Sprintf(format, args...)})
	}
}

// pausef imports job as paused, and reports the reason.
func (im *Importer) pausef(job *ImportedJob, format string, args ...any) {
	job.Paused = true
	im.reportf(job.Source, Paused, format, args...)
}

// addJob validates a job's trigger, and adds the job under a unique ID.
func (im *Importer) addJob(job *ImportedJob, name string) error {
	if !job.AtBoot() {
		expr, err := cron.Parse(job.Cron, cron.WithZone(job.Zone), cron.WithHashKey(name))
		if err != nil {
			return err
		}
		if expr.Next(time.Unix(0, 0)).IsZero() {
			return fmt.Errorf("%q never fires", job.Cron)
		}
	}
	for variable := range job.program.env {
		if strings.HasPrefix(variable, "ESCAPEMENT_") {
			return errors.New("variable names that start with ESCAPEMENT_ are reserved")
		}
	}

	job.ID = im.ids.allocate(name, "-")
	job.Task, job.User = job.ID, job.program.user
	im.Jobs = append(im.Jobs, job)
	return nil
}

// A nameAllocator makes names unique by numbering them. It maps each name in use to the
// last number that was appended to it.
type nameAllocator map[string]int

func (a *nameAllocator) allocate(name, separator string) string {
	if *a == nil {
		*a = make(nameAllocator)
	}
	used, unique := *a, name
	for used[unique] > 0 {
		used[name]++
		unique = name + separator + strconv.Itoa(used[name])
	}
	used[unique] = 1
	return unique
}

// Schedules returns the jobs that have a schedule.
func (im *Importer) Schedules() []*ImportedJob {
	return slices.DeleteFunc(append([]*ImportedJob{}, im.Jobs...), (*ImportedJob).AtBoot)
}

// Notes returns the issues that apply to all crontab jobs, whichever file they are from.
func (im *Importer) Notes() (notes []ConversionIssue) {
	add := func(applies func(*ImportedJob) bool, text string) {
		if slices.ContainsFunc(im.Jobs, applies) {
			notes = append(notes, ConversionIssue{"all", Note, text})
		}
	}
	add(func(*ImportedJob) bool { return true },
		fmt.Sprintf(`commands.conf names edition %d, which requires timeouts; each command has "timeout: none", so a job without a deadline can still run forever`, importedEdition))
	add(func(j *ImportedJob) bool { return j.maxRunning > 0 },
		fmt.Sprintf("at most %d runs of a job overlap, and further ones fail; change max_running in commands.conf", maxRunning))
	add(func(j *ImportedJob) bool { return j.program.image == "" },
		"commands get the resource limits of the scheduler's process, not those of /etc/security/limits.conf")
	add(func(j *ImportedJob) bool { return j.program.image == "" && (j.mailTo == nil || len(j.mailTo) > 0) },
		"mail is sent for failures, not for output, and only if serve has --smtp-url; --mail-to sets the default recipients and --mail-from the sender")
	add(func(j *ImportedJob) bool { return j.vagueName },
		"for a first import, pass --readable to name jobs after their comments and arguments")
	return notes
}
