package cli

import (
	"cmp"
	"log/slog"
	"net/url"
	"os"
	"strings"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/notify/mail"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

const keyError = "error" // in log records

var mailVariables = []service.Variable{
	{Name: "SMTP_URL", Usage: "`URL` of the mail server for alerts, such as smtp://user@host:587; see SMTP_PASSWORD"},
	{Name: "MAIL_TO", Usage: "`addresses` that get alerts, unless a command has mail_to"},
	{Name: "MAIL_FROM", Usage: "sender's `address` (default escapement@ and the host name)"},
}

// reportingOptions returns the options that show commands in the console and in
// notifications, and that send mail. Update commands whenever their file is reloaded.
func (a *app) reportingOptions(cfg *service.Config, getenv func(string) string, commands *taskinfo.Catalog, log *slog.Logger) ([]scheduler.Option, error) {
	opts, err := a.mailOptions(cfg, getenv, commands, log)
	root := bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
	return append(opts, root.Commands(commands)), err
}

// mailOptions returns the options that make a node mail its alerts. getenv includes
// the flags. It warns of settings with which expected mail would not be sent.
func (a *app) mailOptions(cfg *service.Config, getenv func(string) string, commands *taskinfo.Catalog, log *slog.Logger) ([]scheduler.Option, error) {
	get := func(name string) string { return strings.TrimSpace(getenv(name)) }
	rawURL := get("SMTP_URL")
	hasRecipients := get("MAIL_TO") != ""
	for _, c := range commands.All() {
		hasRecipients = hasRecipients || len(c.MailTo) > 0
	}
	if cfg.Worker || rawURL == "" {
		switch {
		case cfg.Worker && (hasRecipients || rawURL != ""):
			log.Warn("a worker sends no mail; give its mail settings and commands file to the nodes")
		case hasRecipients:
			log.Warn("mail has recipients but no server, so none is sent; pass --smtp-url")
		}
		return nil, nil
	}

	isFlag := getenv("SMTP_URL") != a.Getenv("SMTP_URL")
	if u, err := url.Parse(rawURL); err == nil && isFlag {
		if _, set := u.User.Password(); set {
			return nil, exitErrorf(exitUsage, "--smtp-url must not contain a password, since any user can read the arguments of a process; set SMTP_PASSWORD")
		}
	}
	server, err := mail.ParseServer(rawURL, get("SMTP_PASSWORD"))
	switch {
	case err != nil && !isFlag && !hasRecipients: // the variable may be meant for the jobs
		log.Warn("SMTP_URL is invalid, so no mail is sent", keyError, err)
		return nil, nil
	case err != nil:
		return nil, exitErrorf(exitUsage, "SMTP_URL %w", err)
	}
	to, invalid := commandfile.ParseRecipients(get("MAIL_TO"))
	if len(invalid) > 0 {
		return nil, exitErrorf(exitUsage, "MAIL_TO must list addresses such as ops@example.com, got %q", invalid[0])
	}
	host, _ := os.Hostname() // empty on error
	sender := cmp.Or(get("MAIL_FROM"), "escapement@"+cmp.Or(host, "localhost"))
	if from, invalid := commandfile.ParseRecipients(sender); len(from) != 1 || len(invalid) > 0 {
		return nil, exitErrorf(exitUsage, "MAIL_FROM must be one address such as cron@example.com, got %q", sender)
	}
	if len(to) == 0 {
		log.Warn("only commands with mail_to get mail; pass --mail-to for all other alerts")
	}

	config := &mail.Config{Server: server, From: strings.Trim(sender, ", "), To: to, Commands: commands}
	return []scheduler.Option{notify.WithMail(notify.MailChannel{ConsoleURL: cfg.ConsoleURL, NewSender: config.NewSender}).(scheduler.Option)}, nil
}
