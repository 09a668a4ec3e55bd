package service

import (
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler"
)

// capacityConfig describes which runs a node or worker can execute.
type capacityConfig struct {
	labels     map[string]string
	resources  map[string]int
	fixedSlots bool // CONCURRENCY is set
}

func loadCapacity(env *Env) capacityConfig {
	return capacityConfig{
		labels:     parseEnv(env, "WORKER_LABELS", nil, parseLabels),
		resources:  parseEnv(env, "WORKER_RESOURCES", nil, parseAmounts),
		fixedSlots: env.Get("CONCURRENCY") != "",
	}
}

func (c *capacityConfig) options() (opts []scheduler.Option) {
	for name, value := range c.labels {
		opts = append(opts, scheduler.WithLabel(name, value))
	}
	for name, n := range c.resources {
		opts = append(opts, scheduler.WithResource(name, n))
	}
	return opts
}

// check returns an error if the scheduler would reject c.
func (c *capacityConfig) check() error {
	if _, err := scheduler.New(c.options()...); err != nil {
		return fmt.Errorf("is invalid: %w", err)
	}
	return nil
}

// Labels returns the labels of the node or worker.
func (c *Config) Labels() map[string]string { return maps.Clone(c.capacity.labels) }

// Slots returns the default concurrency plus extra, or CONCURRENCY if it is set.
func (c *Config) Slots(extra int) int {
	if c.capacity.fixedSlots {
		return c.concurrency
	}
	return c.concurrency + extra
}

func parsePairs(text string) (map[string]string, error) {
	pairs := make(map[string]string)
	for _, item := range splitList(text) {
		name, value, _ := strings.Cut(item, "=")
		if name, value = strings.TrimSpace(name), strings.TrimSpace(value); name == "" || value == "" || pairs[name] != "" {
			return nil, errors.New("must be a comma-separated list of name=value with distinct names")
		}
		pairs[name] = value
	}
	return pairs, nil
}

func parseLabels(text string) (map[string]string, error) {
	labels, err := parsePairs(text)
	if err != nil {
		return nil, err
	}
	return labels, (&capacityConfig{labels: labels}).check()
}

func parseAmounts(text string) (map[string]int, error) {
	pairs, err := parsePairs(text)
	if err != nil {
		return nil, err
	}
	amounts := make(map[string]int, len(pairs))
	for name, value := range pairs {
		if amounts[name], _ = strconv.Atoi(value); amounts[name] < 1 {
			return nil, errors.New("must have amounts that are positive integers")
		}
	}
	return amounts, (&capacityConfig{resources: amounts}).check()
}
