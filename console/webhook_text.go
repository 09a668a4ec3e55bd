package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify/webhook"
)

// newWebhookMessage returns the contents of sent for a webhook of any format.
func newWebhookMessage(sent *alerting.Notification) *webhook.Message {
	n := newNotification(sent)
	title := n.Alert.Title
	if n.Source != "" {
		title = n.Source + ": " + title
	}
	details, link, output := n.sections()
	return &webhook.Message{
		ID: n.ID, FiredAt: n.FiredAt, ResolvedAt: n.ResolvedAt, Labels: sent.Labels,
		Title: alerting.Printable(title), Details: details, Link: link, Output: output, JSON: n,
	}
}

// sections returns everything but n's title as plain text. The output comes last and is
// indented, so that it cannot pass for another part of the message.
func (n *Notification) sections() (details, link, output string) {
	labeled := func(label, text string) string {
		if text == "" {
			return ""
		}
		return label + strings.ReplaceAll(text, "\n", "\n    ")
	}
	details = printableLines(labeled("Sites: ", n.Alert.siteList()), n.Alert.Text, n.Alert.Proof, labeled("Command: ", n.Command), labeled("Description: ", n.Description))
	return details, printableLines(cmp.Or(n.RunURL, n.ConsoleURL)), printableLines(labeled("\nEnd of the output:\n    ", n.Output))
}

// printableLines joins the lines that are not empty, and removes control characters.
func printableLines(lines ...string) string {
	return alerting.Printable(strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n"))
}

// mailBody returns n as plain text, with the times that a chat would show automatically.
func (n *Notification) mailBody() string {
	const layout = "2006-01-02 15:04:05 MST"
	head := n.Alert.Title + "\nTime: " + cmp.Or(n.Alert.Since, n.FiredAt).UTC().Format(layout)
	if !n.ResolvedAt.IsZero() {
		head = "Resolved at " + n.ResolvedAt.UTC().Format(layout) + ". The alert was:\n\n" + head
	}
	return alerting.Printable(head) + "\n\n" + printableLines(n.sections())
}

// siteList names the first sites of an alert that has several.
func (n *Need) siteList() string {
	if n.Values.Sites == nil || len(*n.Values.Sites) < 2 {
		return ""
	}
	names := *n.Values.Sites
	if len(names) <= health.MaxListed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:health.MaxListed], ", "), n.Values.Count-health.MaxListed)
}
