package importer

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/commandfile"
)

var (
	loopHeader = regexp.MustCompile(`\b(for|while|until)\s[^;]*;\s*do\s`)
	subcommand = regexp.MustCompile(`^[a-z][a-z:_-]+$`)
	urlHost    = regexp.MustCompile(`^\w+://(?:[^/]*@)?(?:www\.)?([\w.-]+)`)
	slugWord   = regexp.MustCompile(`[a-z\d]+`)
)

// readableName names a job after its script and the first argument that tells it apart.
// If it runs only a general-purpose program, its comment is the better name.
func readableName(command, comment string) string {
	command = commandfile.Mask(command)
	body := loopHeader.ReplaceAllString(command, "")
	program := commandName(body)
	title, _, _ := strings.Cut(commandfile.Mask(comment), "\n")
	if name := slug(title); name != "" && isGenericProgram(program) {
		return name
	}

	words := strings.Fields(commandSeparator.ReplaceAllString(body, " ; "))
	at := slices.IndexFunc(words, func(word string) bool { return commandName(word) == program })
	subject := findSubject(words[at+1:], isGenericProgram(program))
	if subject == "" && body != command {
		subject = findSubject(strings.Fields(strings.ReplaceAll(loopHeader.FindString(command), ";", " ;"))[2:], true)
	}
	if subject = slug(subject); subject == "" {
		return program
	}
	return program + "-" + subject
}

// findSubject returns the first subcommand among a program's arguments or, for a generic
// program, the first path or host. It returns "" if there is none.
func findSubject(args []string, generic bool) string {
	for i, arg := range args {
		arg = strings.Trim(arg, `"'`)
		if arg == ";" || arg == "#" {
			break
		}
		if subcommand.MatchString(arg) && arg != "in" && (i == 0 || !strings.HasPrefix(args[i-1], "-")) {
			return arg
		}
		if m := urlHost.FindStringSubmatch(arg); generic && m != nil {
			return m[1]
		}
		if generic && strings.Contains(arg, "/") && !strings.Contains(arg, "/dev/") && !strings.ContainsAny(arg, "$=") {
			dir, _, _ := strings.Cut(arg, "*")
			return cmp.Or(slug(path.Base(dir)), "root")
		}
	}
	return ""
}

func isGenericProgram(name string) bool {
	return isKnownProgram(name) || slices.Contains([]string{"job", "for", "while", "until", "mysql", "psql", "true"}, name)
}

// Limits of a name that is made from text.
const (
	maxSlugWords = 5
	maxSlugBytes = 40
)

// slug joins the first ASCII words of text with hyphens. It returns "" if there are none,
// or if text is mostly in another script.
func slug(text string) (name string) {
	words := slugWord.FindAllString(strings.ToLower(foldAccents.Replace(text)), -1)
	if 2*len(strings.Join(words, "")) < len(strings.Join(strings.Fields(text), "")) {
		return ""
	}
	for _, word := range words[:min(len(words), maxSlugWords)] {
		if len(name)+len(word) >= maxSlugBytes {
			break
		}
		name += "-" + word
	}
	return strings.TrimPrefix(name, "-")
}

var foldAccents = strings.NewReplacer("'", "", "ä", "ae", "ö", "oe", "ü", "ue", "ß", "ss", "Ä", "ae", "Ö", "oe", "Ü", "ue",
	"á", "a", "à", "a", "ã", "a", "ç", "c", "é", "e", "è", "e", "ê", "e", "í", "i", "ñ", "n", "ó", "o", "ú", "u")
