package service_test

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/service"
)

var Report = scheduler.NewJob[string]("report", scheduler.Timeout(time.Minute))

func report(ctx context.Context, kind string) error {
	scheduler.Current(ctx).Logger().Info("report sent", "kind", kind)
	return nil
}

func ExampleMain() { //nolint:testableexamples // it runs until a signal arrives
	service.Main(context.Background(), service.App{
		Name:     "billing",
		Handlers: []scheduler.Option{scheduler.WithEdition(2027), scheduler.WithFunc(Report, report)},
		Declarations: []scheduler.Option{
			scheduler.WithSchedule("nightly", scheduler.Cron("0 2 * * *"), Report.With("sales")),
		},
	})
}

func ExampleProcess() { //nolint:testableexamples // it runs until a signal arrives
	app := service.App{Name: "billing", Handlers: []scheduler.Option{scheduler.WithEdition(2027), scheduler.WithFunc(Report, report)}}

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
