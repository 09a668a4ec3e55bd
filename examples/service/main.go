// Command service is a production deployment of the tasks in tasks.go. It runs as a
// scheduler node or as a stateless worker; see --help and [docs/deployment.md].
//
// [docs/deployment.md]: https://github.com/escapement-go/scheduler/blob/main/docs/deployment.md
package main

import (
	"context"

	"github.com/escapement-go/scheduler/service"
)

func main() {
	app := service.App{Name: "service", Handlers: handlers(), Declarations: declarations(), Setup: allowLocalConsole}
	ctx := addOnceFlag(context.Background(), &app)
	service.Main(ctx, app)
}

// allowLocalConsole lets you try the example without a console password. An application
// should omit it, so that a missing password prevents startup.
func allowLocalConsole(_ context.Context, p *service.Process) error {
	p.Console.AllowLocal = true
	return nil
}
