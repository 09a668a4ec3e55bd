// Billing is an application of package service, as the guide of 3dd86e94 taught.
// It is compiled against each release; never adapt it to a new build.
package main

import (
	"context"
	"flag"
	"fmt"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/service"
)

var Report = scheduler.NewJob[string]("report")

func report(ctx context.Context, kind string) error {
	scheduler.Current(ctx).Logger().Info("reported " + kind)
	return nil
}

func main() {
	app := service.App{
		Name:     "billing",
		Handlers: []scheduler.Option{scheduler.WithFunc(Report, report)},
		Declarations: []scheduler.Option{
			scheduler.WithSchedule("yearly", scheduler.Cron("0 2 1 1 *"), Report.With("sales")),
		},
	}

	kind := flag.String("kind", "sales", "kind of report")
	app.Flags = flag.CommandLine
	app.Setup = func(_ context.Context, p *service.Process) error {
		p.Mux.HandleFunc("POST /reports", func(w http.ResponseWriter, r *http.Request) {
			run, err := Report.Enqueue(r.Context(), p.Client, *kind)
			if err != nil {
				http.Error(w, "try again later", http.StatusServiceUnavailable)
				return
			}
			fmt.Fprintln(w, run.ID())
		})
		return nil
	}
	service.Main(context.Background(), app)
}
