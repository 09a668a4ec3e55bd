package scheduler

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// localZoneName returns the IANA name of the machine's time zone. It consults the same
// sources as [time.Local], which does not reveal the name.
func localZoneName() (string, error) {
	if runtime.GOOS == "windows" {
		return "", errors.New("time zones have no IANA names on Windows")
	}
	tz, set := os.LookupEnv("TZ")
	switch tz = strings.TrimPrefix(tz, ":"); {
	case !set:
		return zoneFileName("/etc/localtime")
	case tz == "":
		return "UTC", nil
	case filepath.IsAbs(tz):
		return zoneFileName(tz)
	}
	return tz, nil
}

// zoneFileName returns the name of the zone file that path is or links to.
func zoneFileName(path string) (string, error) {
	const maxLinks = 8

	// Links are followed one by one, because the database's own links lead to aliases
	// that differ between systems.
	for file, links := path, 0; links < maxLinks; links++ {
		if _, name, ok := strings.Cut(file, "/zoneinfo/"); ok {
			return strings.TrimPrefix(name, "posix/"), nil
		}
		target, err := os.Readlink(file)
		if errors.Is(err, fs.ErrNotExist) {
			return "UTC", nil // as for time.Local
		}
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(file), target)
		}
		file = target
	}
	return "", fmt.Errorf("%s is not a link into a zoneinfo directory", path)
}
