// Package forecast looks at all schedules together: how many start in which minute to come, and what is probably not meant. It
// is pure: the caller has gathered the schedules, what their triggers mean, and the time.
package forecast
