package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/service"
)

// credentialsHelp lists the settings of serve that have no flag.
func credentialsHelp() string {
	smtp := service.Variable{Name: "SMTP_PASSWORD", Usage: "password of the user in --smtp-url"}
	var help strings.Builder
	help.WriteString("Credentials are read only from the environment:")
	for _, v := range append(slices.Clone(service.Credentials), smtp) {
		fmt.Fprintf(&help, "\n  %-34s %s", service.Prefix+v.Name, v.Usage)
	}
	return help.String()
}
