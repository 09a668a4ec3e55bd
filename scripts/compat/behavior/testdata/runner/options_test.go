package main

import (
	"time"

	"github.com/escapement-go/scheduler"
)

var priorities = map[string]scheduler.PriorityClass{
	"low": scheduler.Low, "normal": scheduler.Normal, "high": scheduler.High, "critical": scheduler.Critical,
}

func (r *release) task(name string) scheduler.Task[string, string] {
	return scheduler.NewTask[string, string](name, r.Tasks[name].list()...)
}

func (r *release) call(c call, input string) scheduler.Call {
	return r.task(c.Task).With(input, c.Options.list()...)
}

func (o options) list() (list []scheduler.RunOption) {
	add := func(set bool, option scheduler.RunOption) {
		if set {
			list = append(list, option)
		}
	}
	add(o.Queue != "", scheduler.InQueue(o.Queue))
	add(o.Key != "", scheduler.Key(o.Key))
	add(o.Tenant != "", scheduler.ForTenant(o.Tenant))
	add(o.Priority != "", scheduler.Priority(priorities[o.Priority]))
	add(o.Unique != "", scheduler.Unique(o.Unique))
	add(o.In != 0, scheduler.In(o.In))
	add(o.Debounce != 0, scheduler.Debounce("debounce", o.Debounce))
	add(o.Timeout != 0, scheduler.Timeout(o.Timeout))
	add(o.TotalTimeout != 0, scheduler.TotalTimeout(o.TotalTimeout))
	add(o.ExpireAfter != 0, scheduler.ExpireAfter(o.ExpireAfter))
	add(o.Backoff != 0, scheduler.Retry(scheduler.Backoff{
		Initial: o.Backoff, Max: 4 * o.Backoff, Jitter: scheduler.NoJitter, Attempts: o.Attempts,
	}))
	add(o.AtMostOnce, scheduler.AtMostOnce())
	add(o.Exclusive, scheduler.Exclusive())
	return list
}

func (q queue) settings() scheduler.Queue {
	settings := scheduler.Queue{
		Limit: q.Limit, KeyLimit: q.KeyLimit, MaxActive: q.MaxActive, KeyMaxActive: q.KeyMaxActive,
		MaxWaiting: q.MaxWaiting, Ordered: q.Ordered, Rate: perMinute(q.PerMinute), KeyRate: perMinute(q.KeyPerMinute),
	}
	if q.Breaker {
		settings.Breaker = scheduler.Breaker{Min: 4}
	}
	return settings
}

func perMinute(n int) scheduler.Rate {
	if n == 0 {
		return scheduler.Rate{}
	}
	return scheduler.Rate{N: n, Per: time.Minute}
}

func (sc schedule) trigger() scheduler.Trigger {
	if sc.Cron != "" {
		return scheduler.Cron(sc.Cron)
	}
	return scheduler.Every(sc.Every)
}

func (sc schedule) options() []scheduler.ScheduleOption {
	overlaps := map[string]scheduler.OverlapPolicy{
		"": scheduler.OverlapSkip, "allow": scheduler.OverlapAllow, "replace": scheduler.OverlapReplace, "queue": scheduler.OverlapQueue(2),
	}
	policies := map[string]scheduler.CatchUpPolicy{
		"": scheduler.CatchUpLatest, "none": scheduler.CatchUpNone, "all": scheduler.CatchUpAll,
	}
	return []scheduler.ScheduleOption{
		scheduler.Overlap(overlaps[sc.Overlap]),
		scheduler.CatchUp{Policy: policies[sc.CatchUp], MaxAge: sc.MaxAge, Pace: sc.Pace},
	}
}
