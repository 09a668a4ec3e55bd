package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/openai"
)

var agentRights = map[string]ai.Right{"read": ai.Read, "propose": ai.Propose, "act": ai.Act}

// settings holds the advisor's flags, each of which defaults to its environment variable.
type settings struct {
	flags *flag.FlagSet
	errs  []error

	model               openai.Config
	window, dailyTokens string
	interval, mcpRight  string
}

func newSettings() *settings {
	s := &settings{flags: new(flag.FlagSet), model: openai.Config{Key: getenv("MODEL_KEY")}}
	s.define(&s.interval, "advisor-interval", "10m", "`time` between the advisor's background cycles")
	s.define(&s.mcpRight, "mcp-right", "propose", "`right` of MCP agents: read, propose or act")
	s.define(&s.model.BaseURL, "model-url", "", "base `URL` of an OpenAI-compatible server, such as http://localhost:11434/v1")
	s.define(&s.model.Model, "model", "", "`name` of the model at --model-url")
	s.define(&s.model.ExtraBody, "model-extra-body", "{}", "JSON `object` with more fields for each request to the model")
	s.define(&s.window, "model-window", "8192", "the model's context size in `tokens`")
	s.define(&s.dailyTokens, "model-daily-tokens", "1000000", "`number` of tokens that the cluster may use per day")
	return s
}

func (s *settings) define(value *string, name, fallback, usage string) {
	s.flags.StringVar(value, name, fallback, usage)
	if text := getenv(name); text != "" {
		*value = text
	}
}

// load reports all invalid settings together. Call it once the flags are parsed.
func (s *settings) load() (ai.Config, error) {
	every, err := time.ParseDuration(s.interval)
	if err != nil || every < time.Second {
		s.reject("advisor-interval", "must be a duration of at least 1s, got %q", s.interval)
	}
	if _, ok := agentRights[s.mcpRight]; !ok {
		s.reject("mcp-right", "must be read, propose or act, got %q", s.mcpRight)
	}
	config := ai.Config{
		OnObserver: true,
		Every:      every,
		Window:     s.parseCount("model-window", s.window),
		Budget:     ai.Budget{Daily: s.parseCount("model-daily-tokens", s.dailyTokens)},
	}
	if s.model.BaseURL != "" || s.model.Model != "" {
		s.checkModel()
		config.Model = openai.New(s.model)
	}
	return config, errors.Join(s.errs...)
}

// checkModel requires an explicit URL, so that run logs never go to a server by default.
func (s *settings) checkModel() {
	u, err := url.Parse(s.model.BaseURL)
	switch {
	case err != nil, u.Host == "", u.Scheme != "http" && u.Scheme != "https":
		s.reject("model-url", "must be the http:// or https:// URL of the model's server")
	case u.User != nil:
		s.reject("model-url", "must not contain credentials; set ESCAPEMENT_MODEL_KEY")
	}
	if s.model.Model == "" {
		s.reject("model", "is required with --model-url")
	}
	if err := json.Unmarshal([]byte(s.model.ExtraBody), new(map[string]any)); err != nil {
		s.reject("model-extra-body", "must be a JSON object")
	}
}

func (s *settings) parseCount(name, text string) int {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		s.reject(name, "must be a positive integer, got %q", text)
	}
	return n
}

func (s *settings) reject(name, format string, args ...any) {
	s.errs = append(s.errs, fmt.Errorf("--%s (%s) %s: %w", name, variable(name), fmt.Sprintf(format, args...), scheduler.ErrInvalid))
}

func variable(name string) string {
	return "ESCAPEMENT_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

// getenv trims whitespace, because secrets created from files end in a newline.
func getenv(name string) string { return strings.TrimSpace(os.Getenv(variable(name))) }
