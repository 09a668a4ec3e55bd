package cli

import (
	"context"
	"log/slog"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/service"
)

// A commandHost applies the settings of a commands file that concern the whole process:
// max_running and at_boot.
type commandHost struct {
	options    []scheduler.Option
	background func(context.Context, scheduler.Client) // nil without boot jobs
}

// newCommandHost returns a host whose limits, unlike its boot jobs, follow edits of the file.
func newCommandHost(cfg *service.Config, commands *reload.Commands, log *slog.Logger) *commandHost {
	file := commands.File()
	slots := commands.Slots()
	limiter := commandfile.NewLimiter(commands.Slots)
	commands.OnChange(limiter.Set)
	h := &commandHost{options: []scheduler.Option{limiter.Option(), scheduler.WithConcurrency(slots)}}

	if boot := file.Boot(commandfile.BootID(), cfg.Labels()); boot != nil && slots != scheduler.NoWorkers {
		h.options = append(h.options, boot.Option())
		h.background = func(ctx context.Context, client scheduler.Client) { boot.Enqueue(ctx, client, log) }
	}
	return h
}
