package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"html"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"
)

// dist has the console's page, script and style, made by go generate from what is in ui.
//
//go:embed dist
var dist embed.FS

// A file is one of dist. Its address has the hash of what is in it, so a browser may keep it for ever.
type file struct {
	plain, zipped []byte
	hash          string
}

// files reads dist once for all consoles of a process. It compresses there and then: a tenth of a second for one process is
// less than a second copy of each file in the repository.
var files = sync.OnceValue(func() map[string]*file {
	all := make(map[string]*file)
	err := fs.WalkDir(dist, "dist", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := dist.ReadFile(name)
		if err != nil {
			return err
		}
		var zipped bytes.Buffer
		zip, _ := gzip.NewWriterLevel(&zipped, gzip.BestCompression) // the level is one that there is
		_, _ = zip.Write(data)                                       // a buffer takes everything
		_ = zip.Close()
		sum := sha256.Sum256(data)
		all[strings.TrimPrefix(name, "dist/")] = &file{plain: data, zipped: zipped.Bytes(), hash: hex.EncodeToString(sum[:6])}
		return nil
	})
	if err != nil {
		panic("console: " + err.Error()) // it is embedded: it can be read, or the program would not have been built
	}
	return all
})

const mountMark = "/__mount__/" // stands in index.html where the mount path belongs

// page answers a request for a file, or for a page of the console: all of them are index.html, which looks at the address.
func (a *api) page(w http.ResponseWriter, r *http.Request) {
	if err := a.authorize(r, Read, Target{}); err != nil {
		a.refused(anonymousRequest(r), err) //nolint:contextcheck // the request carries the context
		refuse(w, err)
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "method not allowed; the API is under api/v1", http.StatusMethodNotAllowed)
		return
	}

	name := strings.TrimPrefix(path.Clean(r.URL.Path), "/")
	f := files()[name]
	if f == nil || name == "index.html" {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Cache-Control", "private, no-cache")
		_, _ = w.Write(index(mounted(r))) // who does not read the answer any more gets none
		return
	}

	h := w.Header()
	h.Set("Content-Type", mime.TypeByExtension(path.Ext(name)))
	h.Set("Vary", "Accept-Encoding")
	h.Set("Cache-Control", "private, no-cache")
	if r.URL.Query().Get("v") == f.hash {
		h.Set("Cache-Control", "private, max-age=31536000, immutable")
	}
	tag := `"` + f.hash + `"` // a script that another one loads is asked for without its hash
	h.Set("ETag", tag)
	if strings.Contains(r.Header.Get("If-None-Match"), tag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	data := f.plain
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		data = f.zipped
	}
	_, _ = w.Write(data)
}

// index returns the page for a console that is mounted at a path.
func index(mount string) []byte {
	page := string(files()["index.html"].plain)
	for name, f := range files() {
		page = strings.ReplaceAll(page, mountMark+name+`"`, mountMark+name+"?v="+f.hash+`"`)
	}
	return []byte(strings.ReplaceAll(page, mountMark, html.EscapeString(mount)))
}

// refuse answers a person who may not see the console.
func refuse(w http.ResponseWriter, err error) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(http.StatusForbidden)
	_, _ = w.Write([]byte("This console is not open to you: " + err.Error() + ".\n\n" +
		"Whoever runs this application decides who is: console.Config{Authorize: …}.\n" +
		"See https://pkg.go.dev/github.com/escapement-go/scheduler/console#Config\n"))
}
