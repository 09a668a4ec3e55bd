package serve

import (
	"context"
	"log/slog"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/service"
	"github.com/escapement-go/scheduler/internal/taskinfo"
)

// A commandHost applies the settings of a commands file that concern the whole process:
// max_running and at_boot. It also shows the commands in the console and in notifications.
type commandHost struct {
	options    []scheduler.Option
	background func(context.Context, scheduler.Client) // nil without boot jobs
}

// newCommandHost returns a host whose limits, unlike its boot jobs, follow edits of the file.
func newCommandHost(cfg *service.Config, commands *reload.Commands, catalog *taskinfo.Catalog, log *slog.Logger) *commandHost {
	file := commands.File()
	slots := commands.Slots()
	limiter := commandfile.NewLimiter(commands.Slots)
	commands.OnChange(limiter.Set)
	root := bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
	h := &commandHost{options: []scheduler.Option{root.Commands(catalog), limiter.Option(), scheduler.WithConcurrency(slots)}}

	if boot := file.Boot(commandfile.BootID(), cfg.Labels()); boot != nil && slots != scheduler.NoWorkers {
		h.options = append(h.options, boot.Option())
		h.background = func(ctx context.Context, client scheduler.Client) { boot.Enqueue(ctx, client, log) }
	}
	return h
}
