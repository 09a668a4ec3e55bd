// Package scheduler only names the scheduler.
package scheduler

import "github.com/escapement-go/scheduler"

func Use(*scheduler.Scheduler) {}
