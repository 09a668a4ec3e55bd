package scheduler

import "github.com/escapement-go/scheduler/internal/node"

// newHandlerSet validates options that register handlers, as [New] would.
func newHandlerSet(handlers []Option) (*node.HandlerSet, error) {
	c, err := newSchedulerConfig(handlers)
	if err != nil {
		return nil, err
	}
	return &node.HandlerSet{Registry: c.nodeConfig(nil).Registry, Source: c}, nil
}

// withHandlerFeed makes a node or remote worker take all its handlers from feed. It also
// makes the schedule files authoritative; see reconcile.Config.
func withHandlerFeed(feed *node.HandlerFeed) Option {
	return optionFunc(func(c *schedulerConfig) {
		c.Feed = feed
		initial := c.handlerSource()
		for task, h := range initial.Handlers {
			c.Handlers[task], c.taskDefaults[task], c.inputs[task] = h, initial.taskDefaults[task], initial.inputs[task]
		}
	})
}

// handlerSource returns the configuration that holds the current handlers.
func (c *schedulerConfig) handlerSource() *schedulerConfig {
	if c.Feed == nil {
		return c
	}
	return c.Feed.Installed().Source.(*schedulerConfig)
}
