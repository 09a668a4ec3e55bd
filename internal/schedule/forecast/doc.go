// Package forecast predicts ticks per minute and lints a set of schedules. It is
// pure: the caller supplies the schedules, their compiled triggers and the time.
package forecast
