package serve

import (
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/service"
)

// credentialsHelp lists the settings of serve that have no flag.
func credentialsHelp(svc *Service) string {
	var help strings.Builder
	help.WriteString("Credentials are read only from the environment:")
	for _, v := range append(slices.Clone(service.Credentials), smtpCredential) {
		fmt.Fprintf(&help, "\n  %-34s %s", service.Prefix+v.Name, v.Usage)
	}
	if svc.isServe() {
		help.WriteString("\n\nWithout a console password or token, a password is generated.")
	}
	return help.String()
}
