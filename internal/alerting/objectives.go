package alerting

// isReplaced reports whether a is a heuristic alert about runs that their task's objective covers.
//
// The other replaced alerts are never raised: Health reports such warnings as notices, and the
// findings about queues and signals omit those tasks.
func (in *Input) isReplaced(a *Alert) bool {
	task := a.Values.Task
	switch {
	case a.Values.Site != "": // a site's task names are unrelated to the hub's
		return false
	case a.Kind == "cause", a.Kind == "ticks", a.Kind == "job" && a.Values.Retrying == 0:
		return in.Objectives.CoversFailures(task)
	case a.Kind == "job", a.Kind == "no_worker", a.Kind == "queue", a.Kind == "health" && a.problem().Guessed():
		return in.Objectives.CoversDelays(task)
	}
	return false
}
