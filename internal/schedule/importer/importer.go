// Package importer converts crontabs and Kubernetes CronJobs to a schedule file and
// the Go declarations of its commands. It preserves the source's retry, overlap and
// catch-up behavior, and reports every setting that it cannot convert.
package importer

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// Source formats.
const (
	Auto          = "auto"
	Crontab       = "crontab"
	SystemCrontab = "system-crontab" // has a user name before each command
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

	Jobs   []*ImportedJob
	Issues []ConversionIssue

	ids map[string]bool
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
	Attempts     int64                       `yaml:"attempts" json:"-"`
	Backoff      string                      `yaml:"backoff,omitempty" json:"-"`
	MaxBackoff   string                      `yaml:"max_backoff,omitempty" json:"-"`
	Timeout      string                      `yaml:"timeout" json:"-"`
	TotalTimeout string                      `yaml:"total_timeout,omitempty" json:"-"`
	Source       string                      `yaml:"-" json:"source"` // file:line

	program commandSpec
}

// A commandSpec describes an imported job's program, run in a container if image is set.
type commandSpec struct {
	path, dir, user string
	args            []string
	env             map[string]string
	secrets         map[string]string // variable name → worker's environment variable with its value
	memory          int64
	cpu             float64
	graceSeconds    uint32

	image, network string
	volumes        []string
}

var manifestStart = regexp.MustCompile(`(?m)\A\s*[{\[]|^[ -]*["']?(apiVersion|kind)["']?\s*:`)

// Add converts a file's UTF-8 text to scheduled jobs in im.Jobs. Problems with single
// jobs go to im.Issues. An error means that the whole file is unusable.
func (im *Importer) Add(name, text, format string) (err error) {
	if strings.ContainsRune(text, 0) {
		return fmt.Errorf("%s: not a text file", name)
	}
	if err := textparse.CheckCodeFence([]byte(text)); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	if format == Auto && manifestStart.MatchString(text) {
		format = Kubernetes
	}

	switch format {
	case Kubernetes:
		return im.addManifests(name, text)
	case Auto, Crontab, SystemCrontab:
		return im.addCrontab(name, text, format)
	}
	return fmt.Errorf("format must be %s, %s, %s or %s, got %q", Auto, Crontab, SystemCrontab, Kubernetes, format)
}

func (im *Importer) reportf(source, effect, format string, args ...any) {
	im.Issues = append(im.Issues, ConversionIssue{source, effect, fmt.Sprintf(format, args...)})
}

// addJob validates a job's trigger, and adds the job under a unique ID.
func (im *Importer) addJob(job *ImportedJob, name string) error {
	job.ID = name
	for n := 2; im.ids[job.ID]; n++ {
		job.ID = fmt.Sprintf("%s-%d", name, n)
	}
	job.Task = job.ID

	expr, err := cron.Parse(job.Cron, cron.WithZone(job.Zone), cron.WithHashKey(job.ID))
	if err != nil {
		return err
	}
	if expr.Next(time.Unix(0, 0)).IsZero() {
		return fmt.Errorf("%q never fires", job.Cron)
	}
	for variable := range job.program.env {
		if strings.HasPrefix(variable, "ESCAPEMENT_") {
			return errors.New("variable names that start with ESCAPEMENT_ are reserved")
		}
	}

	if im.ids == nil {
		im.ids = make(map[string]bool)
	}
	im.ids[job.ID], im.Jobs = true, append(im.Jobs, job)
	return nil
}

var secretName = regexp.MustCompile(`(?i)PASS|_PWD|SECRET|TOKEN|_KEY$`)

// checkSecret warns if an environment variable's name suggests a secret, because its
// value is written to the generated Go file.
func (im *Importer) checkSecret(source, variable string) {
	if secretName.MatchString(variable) {
		im.reportf(source, Note, "the value of %s is in the Go file; if it is a secret, move it to Program.Secrets", variable)
	}
}
