package worker

// Health scores the process from 10 (overloaded) to 100 (healthy). It returns the lowest
// of the scores for goroutine scheduling latency since the previous call, for the live heap
// as a fraction of GOMEMLIMIT and, on Linux, for the CPU pressure and available memory of
// the cgroup or machine.
func (p *Pool) Health() int { return p.health.Report().Score }
