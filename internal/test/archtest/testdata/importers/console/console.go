// Package console serves the console.
package console

import (
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func New(s *scheduler.Scheduler, c console.Config) http.Handler { return console.New(s, c) }
