// Command ui builds the web console. It generates the message patterns and API
// types, then bundles src and css into ../dist, which package console embeds.
// Run it with "go generate ./console". The build is reproducible and does not
// need Node.js.
package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/evanw/esbuild/pkg/api"
)

const dist = "../dist"

// maxBytes limits the compressed size of all scripts and styles, so that the
// console loads within a second on a mobile connection.
const maxBytes = 175 << 10

var generators = map[string]func() ([]byte, error){
	"src/problems_gen.ts": generateProblems,
	"src/messages_gen.ts": generateMessages,
	"src/stored_gen.ts":   generateDisplayForms,
	"src/types.ts":        generateTypes,
}

func main() {
	log.SetFlags(0)
	if err := build(); err != nil {
		log.Fatal("build the console: ", err)
	}
}

func build() error {
	for path, generate := range generators {
		source, err := generate()
		if err != nil {
			return fmt.Errorf("generate %s: %w", path, err)
		}
		if err := os.WriteFile(path, source, 0o644); err != nil {
			return err
		}
	}

	result := api.Build(api.BuildOptions{
		EntryPoints: []string{"src/app.ts", "css/app.css"},
		Outdir:      dist,
		EntryNames:  "[name]",
		ChunkNames:  "[name]",
		Bundle:      true,
		Splitting:   true, // dynamic imports become separate files
		Format:      api.FormatESModule,
		Charset:     api.CharsetUTF8,
		Target:      api.ES2023,

		MinifyWhitespace:  true,
		MinifyIdentifiers: true,
		MinifySyntax:      true,
		LegalComments:     api.LegalCommentsNone,

		Alias: map[string]string{
			"preact":               "./third_party/preact/src/index.js",
			"preact/hooks":         "./third_party/preact/hooks/src/index.js",
			"@preact/signals":      "./third_party/signals/src/index.ts",
			"@preact/signals-core": "./third_party/signals-core/src/index.ts",
		},
		// Signals accesses Preact internals by the mangled names of Preact's own build.
		MangleProps: "^_[a-zA-Z]",
		MangleCache: map[string]any{
			"_vnode": "__v", "_component": "__c", "_parent": "__", "_dom": "__e", "_hook": "__h",
			"_diff": "__b", "_render": "__r", "_catchError": "__e", "_hasScuFromHooks": "__f",
		},
		Plugins:  []api.Plugin{{Name: "hash label keys", Setup: hashLabelKeys}, {Name: "shorten message IDs", Setup: shortenMessageIDs}},
		LogLevel: api.LogLevelInfo,
	})
	if len(result.Errors) > 0 {
		return errors.New("esbuild reported errors")
	}

	size := 0
	for _, f := range result.OutputFiles {
		if err := os.WriteFile(filepath.Join(dist, filepath.Base(f.Path)), f.Contents, 0o644); err != nil {
			return err
		}
		size += gzipSize(f.Contents)
	}
	for _, name := range []string{"index.html", "icon.svg"} {
		b, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dist, name), b, 0o644); err != nil {
			return err
		}
	}

	if size > maxBytes {
		return fmt.Errorf("compressed bundle is %d bytes, the limit is %d", size, maxBytes)
	}
	log.Printf("bundle size: %.1f KiB compressed", float64(size)/(1<<10))
	return nil
}

var labelKey = regexp.MustCompile(`(?m)^  (?:'((?:[^'\\]|\\.)*)'|(\w+)): '`)

// hashLabelKeys shrinks the Chinese translation bundle by replacing its keys, the
// English labels in zh.ts, with FNV-1a hashes. The chinese function in translate.ts
// must compute the same hash.
func hashLabelKeys(build api.PluginBuild) {
	build.OnLoad(api.OnLoadOptions{Filter: `/zh\.ts$`}, func(file api.OnLoadArgs) (api.OnLoadResult, error) {
		b, err := os.ReadFile(file.Path)
		if err != nil {
			return api.OnLoadResult{}, err
		}

		labels := make(map[string]string)
		hashed := labelKey.ReplaceAllStringFunc(string(b), func(line string) string {
			match := labelKey.FindStringSubmatch(line)
			text := strings.ReplaceAll(match[1]+match[2], `\'`, `'`)
			hash := uint32(0x811c9dc5)
			for _, unit := range utf16.Encode([]rune(text)) {
				hash = (hash ^ uint32(unit)) * 0x01000193
			}
			key := strconv.FormatUint(uint64(hash), 36)
			if other, collides := labels[key]; collides {
				err = fmt.Errorf("UI labels %q and %q hash to the same lookup key: reword one of them", text, other)
			}
			labels[key] = text
			return "  '" + key + "': '"
		})
		return api.OnLoadResult{Contents: &hashed, Loader: api.LoaderTS}, err
	})
}

func gzipSize(b []byte) int {
	var out bytes.Buffer
	w, _ := gzip.NewWriterLevel(&out, gzip.BestCompression) // the level is valid
	_, _ = w.Write(b)                                       // buffer writes cannot fail
	_ = w.Close()
	return out.Len()
}
