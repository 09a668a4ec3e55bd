package releasedata_test

// This file is also compiled into the fixture generators from 73b42ea4 on.

import (
	"time"

	"github.com/escapement-go/scheduler"
)

// statement is the task of the schedules in the fixture "customers", with the defaults
// that it had when they were set.
var statement = scheduler.NewTask[string, string]("statement", scheduler.Timeout(time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 3}))
