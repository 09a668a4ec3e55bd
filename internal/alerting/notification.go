package alerting

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/redact"
)

// A Notification is one message about an incident. It has the fields of console.Notification.
type Notification struct {
	ID         string
	Status     string // firing or resolved
	Source     string
	ConsoleURL string
	FiredAt    time.Time
	ResolvedAt time.Time
	Alert      Alert // as of FiredAt
	RunURL     string

	Command, Description, Output string // see [Notification.addRunDetails]

	Labels []notify.Labels // only for a receiver that keeps state
}

// FirstKey returns the key of the first message about n's incident.
func (n *Notification) FirstKey() string { return n.ID + "-firing" }

const (
	maxOutputLines = 40
	maxOutputBytes = 4 << 10
)

// addRunDetails adds the command and output of the alert's run to n. They are read at the
// time of sending, so that the replicated incident holds no output. A run that cannot be
// read, or is not a command, adds nothing: the alert must still be sent.
func (n *Notification) addRunDetails(ctx context.Context, s *scheduler.Scheduler, w Workload) {
	if n.Alert.Values.Site != "" {
		n.Output = siteOutput(s, &n.Alert)
		return
	}
	if n.Alert.Values.Run.IsZero() || internals.Node(s).Commands() == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, runDetailsTimeout)
	defer cancel()
	r, err := s.Get(ctx, n.Alert.Values.Run)
	if err != nil {
		return
	}
	if last := len(r.Attempts) - 1; last >= 0 && r.Attempts[last].Error != "" { // a retry may have started
		r.Attempt, r.Error = r.Attempts[last].Number, r.Attempts[last].Error
	}

	command, description := w.Command(ctx, &r)
	if command == "" {
		return
	}
	n.Command, n.Description = fmt.Sprintf("%.2000s", command), fmt.Sprintf("%.1000s", description)

	var lines []string
	for line, err := range s.Logs(ctx, r.ID, scheduler.LogFilter{Attempt: r.Attempt, Last: maxOutputLines}) {
		if err == nil && (line.Source == "stdout" || line.Source == "stderr") {
			lines = append(lines, line.Text)
		}
	}
	output := strings.Join(lines, "\n")
	if output == "" {
		_, output, _ = strings.Cut(r.Error, "\n\n") // the replicated end of stderr
	}
	output = redact.Text(internals.Node(s).Commands().MaskOutput(r.Task, Printable(output)))
	if cut := len(output) - maxOutputBytes; cut > 0 {
		output = "…" + strings.ToValidUTF8(output[cut:], "")
	}
	n.Output = output
}
