package triggereval

const MaxWorkers = maxWorkers

// Calls returns the number of in-flight and uncollected calls.
func (a *Evaluator) Calls() int {
	a.calls.mu.Lock()
	defer a.calls.mu.Unlock()
	return len(a.calls.running)
}
