// Invoices is an application with resources, its own front page and a schedule per
// customer, as the guides of 73b42ea4 taught. It is compiled against each release from
// that one on; never adapt it to a new build.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/service"
)

var Settle = scheduler.NewJob[string]("settle", scheduler.Timeout(time.Minute), scheduler.InQueue("bank"))

func main() {
	path := flag.String("ledger", "", "`file` of settled invoices")
	service.Main(context.Background(), service.App{
		Name:  "invoices",
		Flags: flag.CommandLine,
		Build: func(context.Context) (service.Parts, error) {
			ledger, err := os.OpenFile(*path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
			if err != nil {
				return service.Parts{}, err
			}
			return invoices(ledger), nil
		},
	})
}

func invoices(ledger *os.File) service.Parts {
	settle := func(_ context.Context, customer string) error {
		_, err := fmt.Fprintln(ledger, "settled", customer)
		return err
	}
	return service.Parts{
		Handlers: []scheduler.Option{scheduler.WithFunc(Settle, settle)},
		Setup: func(_ context.Context, p *service.Process) error {
			p.Console.Path = "/console"
			p.Mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "invoices") })
			p.Mux.HandleFunc("PUT /customers/{id}", func(w http.ResponseWriter, r *http.Request) {
				reply(w, signUp(r.Context(), p.Client, r.PathValue("id"), r.FormValue("zone")))
			})
			p.Mux.HandleFunc("DELETE /customers/{id}", func(w http.ResponseWriter, r *http.Request) {
				reply(w, closeAccount(r.Context(), p.Client, r.PathValue("id")))
			})
			return nil
		},
		Close: func() error {
			_, err := fmt.Fprintln(ledger, "closed")
			return errors.Join(err, ledger.Close())
		},
	}
}

func signUp(ctx context.Context, client scheduler.Client, id, zone string) error {
	when := scheduler.Cron("0 8 1 1 *", scheduler.Zone(zone))
	return scheduler.SchedulesOf(client).Set(ctx, "settle-"+id, when, Settle.With(id), scheduler.ForTenant(id))
}

func closeAccount(ctx context.Context, client scheduler.Client, id string) error {
	schedules := scheduler.SchedulesOf(client)
	for sc, err := range schedules.List(ctx, scheduler.ScheduleFilter{Tenants: []string{id}}) {
		if err == nil {
			err = schedules.Delete(ctx, sc.ID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// reply writes the names of the form's invalid fields.
func reply(w http.ResponseWriter, err error) {
	invalid := []string{}
	if _, ok := errors.AsType[*cron.ZoneError](err); ok {
		invalid = append(invalid, "zone")
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_ = json.NewEncoder(w).Encode(invalid) // fails only if the client has left
}
