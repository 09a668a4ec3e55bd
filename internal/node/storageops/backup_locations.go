package storageops

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/escapement-go/scheduler/internal/disk"
)

// BackupLocationsFile lists where a data directory was last backed up, so that a
// recovery can check those locations for newer data.
const BackupLocationsFile = "backup-locations"

// recordBackupLocations saves the node's backup locations. Without any, it keeps the old
// list, because those backups may still be newer than this directory.
func (c *Config) recordBackupLocations() error {
	var locations []string
	if c.Backups.Dir != "" {
		dir, err := filepath.Abs(c.Backups.Dir)
		if err != nil {
			return err
		}
		locations = append(locations, dir)
	}
	if c.Offsite != nil {
		locations = append(locations, c.Offsite.String())
	}
	if c.Dir == "" || len(locations) == 0 {
		return nil
	}

	path := filepath.Join(c.Dir, BackupLocationsFile)
	data, err := json.Marshal(locations)
	if old, _ := os.ReadFile(path); err != nil || bytes.Equal(old, data) {
		return err
	}
	return disk.Replace(path, data)
}

// BackupLocations returns the paths and URLs to which a data directory was last backed up.
func BackupLocations(dir string) (locations []string, err error) {
	data, err := os.ReadFile(filepath.Join(dir, BackupLocationsFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &locations)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", BackupLocationsFile, err)
	}
	return locations, nil
}
