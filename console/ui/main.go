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

	"github.com/evanw/esbuild/pkg/api"
)

const dist = "../dist"

// Limits of the compressed size, so that the console loads within a second on a mobile
// connection. The translation has its own, because only its readers load it.
const (
	maxBytes            = 175 << 10 // of the other scripts and styles
	maxTranslationBytes = 80 << 10
)

const translationFile = "chinese.js"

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
		LogLevel: api.LogLevelInfo,
	})
	if len(result.Errors) > 0 {
		return errors.New("esbuild reported errors")
	}

	for _, f := range result.OutputFiles {
		if err := os.WriteFile(filepath.Join(dist, filepath.Base(f.Path)), f.Contents, 0o644); err != nil {
			return err
		}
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
	return checkSizes(result.OutputFiles)
}

func checkSizes(files []api.OutputFile) error {
	var bundle, translation int
	for _, f := range files {
		if filepath.Base(f.Path) == translationFile {
			translation += gzipSize(f.Contents)
		} else {
			bundle += gzipSize(f.Contents)
		}
	}

	if bundle > maxBytes {
		return fmt.Errorf("compressed bundle is %d bytes, the limit is %d", bundle, maxBytes)
	}
	if translation > maxTranslationBytes {
		return fmt.Errorf("compressed translation is %d bytes, the limit is %d", translation, maxTranslationBytes)
	}
	log.Printf("compressed size: bundle %d KiB, translation %d KiB", bundle>>10, translation>>10)
	return nil
}

func gzipSize(b []byte) int {
	var out bytes.Buffer
	w, _ := gzip.NewWriterLevel(&out, gzip.BestCompression) // the level is valid
	_, _ = w.Write(b)                                       // buffer writes cannot fail
	_ = w.Close()
	return out.Len()
}
