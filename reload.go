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

// withHandlerFeed makes a node or remote worker take handlers from feed. It must precede
// those registered in code, which replace the feed's handlers for the same tasks.
func withHandlerFeed(feed *node.HandlerFeed) Option {
	return optionFunc(func(c *schedulerConfig) {
		c.Feed = feed
		c.FeedTasks = make(map[string]bool)
		initial := feed.Installed().Source.(*schedulerConfig)
		for task, h := range initial.Handlers {
			c.FeedTasks[task] = true
			c.Handlers[task], c.taskDefaults[task], c.inputs[task] = h, initial.taskDefaults[task], initial.inputs[task]
		}
	})
}

// hasAuthoritativeFiles reports whether files define all jobs; see reconcile.Config.
func (c *schedulerConfig) hasAuthoritativeFiles() bool {
	return c.Feed != nil && !c.Feed.Supplemental && len(c.schedules) == 0
}

// handlerSource returns the configuration that holds the current handler of task.
func (c *schedulerConfig) handlerSource(task string) *schedulerConfig {
	inCode := c.taskDefaults[task] != nil && !c.FeedTasks[task] // a dry run has no Handlers
	if inCode || !c.FromFeed(task) {
		return c
	}
	return c.Feed.Installed().Source.(*schedulerConfig)
}
