package triggereval

const MaxWorkers = maxWorkers

// Calls returns the number of in-flight and uncollected calls.
func (e *Evaluator) Calls() int {
	e.calls.mu.Lock()
	defer e.calls.mu.Unlock()
	return len(e.calls.running)
}
