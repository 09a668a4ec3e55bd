package main

import (
	"fmt"
	"os"
	"regexp"
)

const problemsFile = "../../internal/health/kinds.go"

// problemDefinition captures the ID of a health problem and of its message.
var problemDefinition = regexp.MustCompile(`define\("([^"]+)",.* message\.(\w+)\)`)

// detailDefinition captures the ID of a nested message in package message, and in health.
var detailDefinition = regexp.MustCompile(`message\.(\w+): +"([^"]+)"`)

func generateProblems() ([]byte, error) {
	source, err := os.ReadFile(problemsFile)
	if err != nil {
		return nil, err
	}
	out := []byte(`// Code generated from internal/health by go generate ./console. DO NOT EDIT.

import type { MessageID } from './messages_gen';

export const problemMessages: Record<string, MessageID | undefined> = {
`)
	for _, m := range problemDefinition.FindAllSubmatch(source, -1) {
		out = fmt.Appendf(out, "  '%s': '%s',\n", m[1], m[2])
	}
	for _, m := range detailDefinition.FindAllSubmatch(source, -1) {
		out = fmt.Appendf(out, "  '%s': '%s',\n", m[2], m[1])
	}
	return append(out, "};\n"...), nil
}
