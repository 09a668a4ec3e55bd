package exec

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

var _ = bridge.Register(bridge.Commands[scheduler.Task[Args, Exit], Program, scheduler.Option]{
	PerAttempt: withCommandPerAttempt,
	CheckHost: func(p Program) error {
		_, _, err := resolve(&p)
		return err
	},
})

func withCommandPerAttempt(task scheduler.Task[Args, Exit], program func() Program) scheduler.Option {
	declared, err := program().compile()
	if err != nil {
		return root.InvalidOption(invalid(task.Name(), err))
	}
	handler := scheduler.WithHandler(task, func(ctx context.Context, in Args) (Exit, error) {
		c, err := newCommandRunner(program())
		if err != nil {
			return Exit{}, fmt.Errorf("cannot start the command: %v", err) // a retry may find it
		}
		return c.run(ctx, in)
	})
	return declared.Params.register(task.Name(), handler)
}

func newCommandRunner(p Program) (*commandRunner, error) {
	declared, invalid := p.compile()
	path, box, err := resolve(&p)
	declared.Path = path
	return &commandRunner{declared, box}, errors.Join(err, invalid)
}

// resolve looks up what p needs from this machine.
func resolve(p *Program) (path string, box sandbox, err error) {
	path, err = findProgram(p.Path)
	box, boxErr := newSandbox(p)
	return path, box, errors.Join(err, boxErr)
}
