package triggereval

const MaxAskers = maxAskers

// Calls returns the number of in-flight and uncollected calls.
func (a *Asker) Calls() int {
	a.calls.mu.Lock()
	defer a.calls.mu.Unlock()
	return len(a.calls.running)
}
