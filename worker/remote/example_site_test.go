package remote_test

import (
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/worker/remote"
)

// Once this site is started, "escapement --site berlin schedules pause nightly" works at its hub.
func ExampleWithHub_operatedFromHub() {
	site, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir("data"),
		remote.WithHub(remote.Config{Addresses: []string{"hub.example.com:7443"}, Name: "berlin"}))
	if err == nil {
		err = console.GrantHub(site, console.HubOperate, console.Config{})
	}
	fmt.Println(err)
	// Output: <nil>
}
