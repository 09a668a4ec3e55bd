package main

import (
	"io/fs"
	"regexp"
	"strings"
)

var advisorElements = map[string]*regexp.Regexp{
	"route":           regexp.MustCompile(`"((?:GET|POST|PUT|PATCH|DELETE) /[^" ]*)"`),
	"query parameter": regexp.MustCompile(`(?:FormValue\(|Query\(\)\.Get\(|query:)"(\w+)"`),
	"JSON key":        regexp.MustCompile("`json:\"(\\w+)"),
}

// advisorContract returns the routes, query parameters and JSON keys in the sources
// of package ai, whose HTTP API has no OpenAPI document. It does not track which type
// a key belongs to; compareGoAPI checks that for exported types.
func advisorContract(tree fs.FS) (apiContract, error) {
	files, err := fs.Glob(tree, "ai/*.go")
	if err != nil {
		return nil, err
	}

	c := apiContract{}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		source, err := fs.ReadFile(tree, file)
		if err != nil {
			return nil, err
		}
		for kind, pattern := range advisorElements {
			for _, match := range pattern.FindAllStringSubmatch(string(source), -1) {
				c[kind+" "+match[1]] = ""
			}
		}
	}
	return c, nil
}
