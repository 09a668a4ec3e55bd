package docs_test

import (
	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func _(site *scheduler.Scheduler) (err error) {
	err = console.GrantHub(site, console.HubOperate, console.Config{})
	return err
}
